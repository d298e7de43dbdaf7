package dev.mure.compose;

import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.YamlValue;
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
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Finds the key and line in compose files from which a field of a spec was read. */
final class ProblemLocator {
    private static final String CONTAINER = "task.container.";
    /** The compose keys of the fields that {@link KeyTable} does not fill by itself. */
    private static final Map<String, List<String>> KEYS_BY_FIELD = Map.ofEntries(
            Map.entry("depends_on", List.of("depends_on")),
            Map.entry(CONTAINER + "env", List.of("environment")),
            Map.entry(CONTAINER + "mounts", List.of("volumes", "tmpfs", "shm_size")),
            Map.entry(CONTAINER + "secrets", List.of("secrets")),
            Map.entry(CONTAINER + "configs", List.of("configs")),
            Map.entry(CONTAINER + "hosts", List.of("extra_hosts")),
            Map.entry(CONTAINER + "ulimits", List.of("ulimits")),
            Map.entry(CONTAINER + "device_requests", List.of("deploy.resources.reservations.devices", "gpus")),
            Map.entry("task.pre_stop", List.of(HookKeys.PRE_STOP)),
            Map.entry("task.ports", List.of("ports")),
            Map.entry("endpoint.ports", List.of("ports")),
            Map.entry("task.networks", List.of("networks", "network_mode")),
            Map.entry("task.placement.preferences", List.of("deploy.placement.preferences")),
            Map.entry("task.resources.swap_bytes", List.of("memswap_limit")),
            Map.entry("replicated_job.total_completions", List.of("deploy.replicas", "scale")),
            Map.entry("network.subnet", List.of("ipam.config")));
    /** The keys that identify a list entry; the first one present in the entry is used. */
    private static final List<String> IDENTIFYING_KEYS = List.of("published", "target", "source");

    private final YamlValue document;
    private final Map<String, FlagKeys> flagKeys;
    /** The declared objects by kind and full name. */
    private final Map<Kind, Map<String, YamlValue>> objects = new EnumMap<>(Kind.class);

    ProblemLocator(StackNamespace namespace, Map<String, FlagKeys> flagKeys) {
        this.flagKeys = flagKeys;
        document = namespace.document();
        for (Kind kind : List.of(Kind.SERVICE, Kind.NETWORK, Kind.SECRET, Kind.CONFIG)) {
            Map<String, YamlValue> byName = new HashMap<>();
            document.get(sectionOf(kind)).entries().forEach((key, value) -> byName
                    .put(kind == Kind.SERVICE ? namespace.serviceName(key) : namespace.fullName(key, value), value));
            objects.put(kind, byName);
        }
    }

    private static String sectionOf(Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT) + 's';
    }

    /** Returns the Compose key of a service that sets a field. */
    static Optional<String> serviceKeyOf(String field) {
        return KEYS_BY_FIELD.getOrDefault(field, List.of()).stream().findFirst()
                .or(() -> ServiceKeys.KEYS.keyOf(List.of(field.split("\\."))));
    }

    /**
     * Returns the source location closest to a spec location; {@link SourceLocation#NONE} for an object that no file
     * declares.
     */
    SourceLocation locate(Location location) {
        YamlValue object = location.kind() == Kind.STACK
                ? document
                : objects.getOrDefault(location.kind(), Map.of()).getOrDefault(location.name(), YamlValue.NULL);
        if (location.kind() == Kind.STACK) {
            // The stack name may come from the command line, so it has no source location.
            return location.field().equals("services") ? object.get("services").location() : SourceLocation.NONE;
        }
        List<YamlValue> keys = location.field().isEmpty() ? List.of() : candidateValues(object, location);
        BiFunction<YamlValue, String, Optional<YamlValue>> finder =
                location.field().equals(DomainKeys.FIELD) ? DomainKeys::findEntry : ProblemLocator::findEntry;
        return keys.stream().flatMap(key -> finder.apply(key, location.entry()).stream()).findFirst()
                .or(() -> keys.stream().findFirst()).orElse(object).location();
    }

    /**
     * Returns the problem's text without the flag name, which the source location replaces. A subject that quotes an
     * entry is kept.
     */
    static String text(SpecProblem problem) {
        return problem.subject().contains("\"") ? problem.message() : problem.text();
    }

    /**
     * Returns the values that may have set the field. {@code x-mure} comes first, because it overrides the other keys.
     */
    private List<YamlValue> candidateValues(YamlValue object, Location location) {
        String field = location.field();
        KeyTable table = switch (location.kind()) {
            case SERVICE, STACK -> ServiceKeys.KEYS;
            case NETWORK -> NetworkKeys.DECLARATION;
            case SECRET, CONFIG -> SecretAndConfigKeys.CONFIG;
        };
        List<YamlValue> keys = new ArrayList<>();
        valueAt(object, MureExtension.KEY + '.' + field).ifPresent(keys::add);
        valueAt(object, MureExtension.KEY).ifPresent(
                extension -> keys
                        .addAll(FlagKeys.of(flagKeys, sectionOf(location.kind())).sourcesOf(extension, field)));
        KEYS_BY_FIELD.getOrDefault(field, List.of()).forEach(path -> valueAt(object, path).ifPresent(keys::add));
        keys.addAll(table.sourcesOf(object, List.of(field.split("\\."))));
        return keys;
    }

    static Optional<YamlValue> valueAt(YamlValue mapping, String path) {
        Optional<YamlValue> value = Optional.of(mapping);
        for (String key : path.split("\\.", -1)) {
            value = value.filter(YamlValue::isMapping).map(parent -> parent.get(key)).filter(YamlValue::isPresent);
        }
        return value;
    }

    /** Finds the list entry with the given id. Among duplicates, the last one is the offending entry. */
    private static Optional<YamlValue> findEntry(YamlValue list, String entryId) {
        Stream<YamlValue> matching = list.isMapping()
                ? list.entries().entrySet().stream()
                        .filter(entry -> matchesName(entry.getKey(), entryId)
                                || (!entry.getValue().isScalar() && matchesEntry(entry.getValue(), entryId)))
                        .map(Map.Entry::getValue)
                : list.children().stream().filter(item -> matchesEntry(item, entryId));
        return entryId.isEmpty() ? Optional.empty() : matching.reduce((_, later) -> later);
    }

    private static boolean matchesEntry(YamlValue item, String entryId) {
        if (item.isScalar()) {
            return matchesName(item.text(), entryId);
        }
        return IDENTIFYING_KEYS.stream().filter(key -> item.isMapping() && item.has(key)).findFirst()
                .map(key -> matchesEntry(item.get(key), entryId))
                .orElseGet(() -> item.children().stream().anyMatch(child -> matchesEntry(child, entryId)));
    }

    /**
     * True if the name in the file denotes the name in the spec, which may have a prefix that files omit: the stack
     * name, or {@code CAP_}.
     */
    private static boolean matchesName(String inFile, String inSpec) {
        return ('_' + inSpec).toLowerCase(Locale.ROOT).endsWith('_' + inFile.toLowerCase(Locale.ROOT));
    }
}
