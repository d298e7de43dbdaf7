package dev.mure.compose;

import dev.mure.spec.SpecProblem;
import dev.mure.spec.SpecProblem.Kind;
import dev.mure.spec.SpecProblem.Location;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the key and line in compose files from which a field of a spec was read. */
final class ProblemPlaces {
    private static final String CONTAINER = "task.container.";
    /** The keys for fields that {@link Keys} does not fill by itself. */
    private static final Map<String, List<String>> KEYS_OF_FIELDS = Map.ofEntries(
            Map.entry("depends_on", List.of("depends_on")),
            Map.entry(CONTAINER + "env", List.of("environment")),
            Map.entry(CONTAINER + "mounts", List.of("volumes", "tmpfs", "shm_size")),
            Map.entry(CONTAINER + "secrets", List.of("secrets")),
            Map.entry(CONTAINER + "configs", List.of("configs")),
            Map.entry(CONTAINER + "hosts", List.of("extra_hosts")),
            Map.entry(CONTAINER + "ulimits", List.of("ulimits")),
            Map.entry("task.ports", List.of("ports")),
            Map.entry("endpoint.ports", List.of("ports")),
            Map.entry("task.networks", List.of("networks", "network_mode")),
            Map.entry("task.placement.preferences", List.of("deploy.placement.preferences")),
            Map.entry("task.resources.swap_bytes", List.of("memswap_limit")),
            Map.entry("replicated_job.total_completions", List.of("deploy.replicas", "scale")),
            Map.entry("network.subnet", List.of("ipam.config")));
    /** The keys that identify an entry of a list; the first one that the entry has counts. */
    private static final List<String> IDENTITIES = List.of("published", "target", "source");

    private final Value document;
    /** By kind and whole name. */
    private final Map<Kind, Map<String, Value>> objects = new EnumMap<>(Kind.class);

    ProblemPlaces(Namespace namespace) {
        document = namespace.document();
        for (Kind kind : List.of(Kind.SERVICE, Kind.NETWORK, Kind.SECRET, Kind.CONFIG)) {
            Map<String, Value> named = new HashMap<>();
            document.get(kind.name().toLowerCase(Locale.ROOT) + 's').entries().forEach((key, value) -> named
                    .put(kind == Kind.SERVICE ? namespace.serviceName(key) : namespace.name(key, value), value));
            objects.put(kind, named);
        }
    }

    /** Returns the place that is nearest to a location; none for an object that no file declares. */
    Place of(Location location) {
        Value object = location.kind() == Kind.STACK
                ? document
                : objects.getOrDefault(location.kind(), Map.of()).getOrDefault(location.name(), Value.NOTHING);
        if (location.kind() == Kind.STACK) {
            // The name may come from the command line.
            return location.field().equals("services") ? object.get("services").place() : Place.NONE;
        }
        List<Value> keys = location.field().isEmpty() ? List.of() : keys(object, location);
        return keys.stream().flatMap(key -> entry(key, location.entry()).stream()).findFirst()
                .or(() -> keys.stream().findFirst()).orElse(object).place();
    }

    /** Returns the text without the flag that the place replaces. A subject that quotes an entry stays. */
    static String text(SpecProblem problem) {
        return problem.subject().contains("\"") ? problem.message() : problem.text();
    }

    /** {@code x-mure} comes first, since it is laid over the other keys. */
    private static List<Value> keys(Value object, Location location) {
        String field = location.field();
        Keys table = switch (location.kind()) {
            case SERVICE, STACK -> ServiceKeys.KEYS;
            case NETWORK -> Networks.DECLARATION;
            case SECRET, CONFIG -> TaskFiles.CONFIG;
        };
        List<Value> keys = new ArrayList<>();
        below(object, Extension.KEY + '.' + field).ifPresent(keys::add);
        KEYS_OF_FIELDS.getOrDefault(field, List.of()).forEach(path -> below(object, path).ifPresent(keys::add));
        keys.addAll(table.sourcesOf(object, List.of(field.split("\\."))));
        return keys;
    }

    private static Optional<Value> below(Value mapping, String path) {
        Optional<Value> value = Optional.of(mapping);
        for (String key : path.split("\\.", -1)) {
            value = value.filter(Value::isMapping).map(parent -> parent.get(key)).filter(Value::isGiven);
        }
        return value;
    }

    /** Of duplicates, the last one is the wrong one. */
    private static Optional<Value> entry(Value list, String wanted) {
        Stream<Value> matching = list.isMapping()
                ? list.entries().entrySet().stream()
                        .filter(entry -> means(entry.getKey(), wanted)
                                || (!entry.getValue().isText() && identifies(entry.getValue(), wanted)))
                        .map(Map.Entry::getValue)
                : list.parts().stream().filter(item -> identifies(item, wanted));
        return wanted.isEmpty() ? Optional.empty() : matching.reduce((_, later) -> later);
    }

    private static boolean identifies(Value item, String wanted) {
        if (item.isText()) {
            return means(item.text(), wanted);
        }
        return IDENTITIES.stream().filter(key -> item.isMapping() && item.has(key)).findFirst()
                .map(key -> identifies(item.get(key), wanted))
                .orElseGet(() -> item.parts().stream().anyMatch(part -> identifies(part, wanted)));
    }

    /** Specs have a prefix where files need none: the stack's name, or {@code CAP_}. */
    private static boolean means(String written, String inSpec) {
        return ('_' + inSpec).toLowerCase(Locale.ROOT).endsWith('_' + written.toLowerCase(Locale.ROOT));
    }
}
