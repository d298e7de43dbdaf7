package dev.mure.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Makes one document in long form of several files, with what they include and extend. */
final class Loader {
    private static final String SERVICES = "services";
    private static final List<String> SECTIONS = List.of(SERVICES, "networks", "volumes", "secrets", "configs");
    private static final Keys INCLUDE =
            new Keys().key("path", Forms.TEXTS).key("project_directory", Forms.TEXT).key("env_file", Forms.TEXTS);

    static final Keys KEYS = new Keys()
            .key("version", (version, _) -> version.emptied())
            .key("name", Forms.TEXT)
            .key("include", Forms.list((include, source) -> INCLUDE.read(include.orUnder("path"), source)))
            // Read one by one, as they extend each other.
            .key(SERVICES, Forms.ANY.merged(Forms.named(ServiceKeys.FORM)::merge))
            .key("networks", Namespace.declarations(Networks.DECLARATION))
            .key("volumes", Namespace.declarations(Mounts.DECLARATION))
            .key("secrets", Namespace.declarations(TaskFiles.SECRET))
            .key("configs", Namespace.declarations(TaskFiles.CONFIG))
            .idle("it is for docker compose", "models");

    private final Map<Path, List<Value>> parsed = new HashMap<>();
    /** The files that are being included and the services that are being extended. */
    private final Set<Object> open = new HashSet<>();
    /** By the names of included files, which have variables of their own. */
    private final Map<String, Source> included = new HashMap<>();

    private final Errors errors;

    /** @param errors gets the errors of services, which then lack the keys that have them */
    Loader(Errors errors) {
        this.errors = errors;
    }

    /** With the variables of these files, or without any those of {@code .env}, behind the ones it has. */
    static Source withVariables(Source source, List<Value> files) {
        boolean usual = files.isEmpty() && Files.isRegularFile(source.folder().resolve(".env"));
        Map<String, String> values = new HashMap<>();
        for (Value file : usual ? List.of(Value.of(".env")) : files) {
            Path path = source.path(file);
            DotEnv.read(source.disk().name(path), source.disk().text(path, file.place()), source, values);
        }
        return source.withDefaults(values);
    }

    /** What a part of the document was read against. */
    Source sourceOf(Value value, Source main) {
        return included.getOrDefault(value.place().file(), main);
    }

    /** The documents of a file, as they are written. */
    List<Value> documents(Value file, Source source) {
        if (file.text().matches("(?s)([a-z]+://|git@).*")) {
            throw file.fault("only files of this machine are read: fetch it first");
        }
        return parsed.computeIfAbsent(source.path(file),
                path -> YamlReader.read(source.disk().name(path), source.disk().text(path, file.place()),
                        source.budget()));
    }

    Value merge(List<Value> documents, Source source) {
        Value merged = Value.of(Map.of());
        for (Value written : documents) {
            // Without its declarations, every service would seem to be wrong: such errors end the reading.
            Errors topLevel = new Errors();
            Value document = topLevel.attempt(() -> KEYS.read(interpolated(written.without(SERVICES), source), source))
                    .orElse(Value.NOTHING);
            Value services = topLevel.attempt(() -> written.get(SERVICES)).orElse(Value.NOTHING);
            Value own = topLevel.attempt(() -> services.mapEntries(
                    (name, service) -> Forms.isReset(service) ? service : service(name, services, source)))
                    .orElse(Value.NOTHING);
            topLevel.throwIfAny();
            Value later = KEYS.merge(includes(document.get("include"), source),
                    document.without("include").with(SERVICES, own));
            Value earlier = merged.get(SERVICES)
                    .mapEntries((name, service) -> Environment.yielding(service, own.get(name), source));
            own.entries().keySet().stream().filter(earlier::has).map(earlier::get).forEach(source.budget()::spend);
            source.budget().spend(written.place(),
                    merged.parts().stream().mapToInt(section -> section.parts().size()).sum(), 0);
            merged = KEYS.merge(merged.with(SERVICES, earlier), later);
        }
        return Forms.withoutResets(merged);
    }

    private Value service(String name, Value neighbours, Source source) {
        Value written = neighbours.get(name);
        Map<String, Value> keys = new LinkedHashMap<>();
        errors.attempt(written::entries).orElse(Map.of()).forEach((key, value) -> errors.run(() -> keys
                .putAll(ServiceKeys.FORM.read(interpolated(written.as(Map.of(key, value)), source), source)
                        .entries())));
        Value service = written.as(keys);
        return service.has("extends")
                ? errors.attempt(() -> extended(name, service, neighbours, source)).orElse(service.without("extends"))
                : service;
    }

    private Value extended(String own, Value service, Value neighbours, Source source) {
        Value reference = ServiceKeys.EXTENDS.read(service.get("extends").orUnder("service"), source);
        Value file = reference.get("file");
        Value others = file.isGiven()
                ? documents(file, source).stream().findFirst().orElse(Value.NOTHING).get(SERVICES)
                : neighbours;
        String name = reference.required("service").text();
        if (!others.has(name)) {
            throw reference.fault("there is no service " + Wording.quoted(name) + ": "
                    + Wording.advice(name, (file.isGiven() ? others : others.without(own)).entries().keySet(),
                            "say with file where it is"));
        }
        Value base = others.get(name);
        source.budget().spend(base);
        return ServiceKeys.FORM.merge(within(base.place(), reference,
                () -> Forms.withoutResets(
                        service(name, others, file.isGiven() ? source.beside(source.path(file)) : source))),
                service.without("extends"));
    }

    private Value includes(Value includes, Source source) {
        List<Value> projects = includes.items().stream().map(include -> include(include, source)).toList();
        Value all = Value.NOTHING;
        for (String section : SECTIONS) {
            Map<String, Value> entries = new LinkedHashMap<>();
            projects.forEach(project -> project.get(section).entries().forEach((name, value) -> {
                Value first = entries.putIfAbsent(name, value);
                if (first != null && !YamlWriter.write(first).equals(YamlWriter.write(value))) {
                    throw value.fault(
                            "is also in " + first.place().fileAndLine() + ", and differs: rename one of the two");
                }
            }));
            all = all.withAny(section, Value.of(entries));
        }
        return all;
    }

    private Value include(Value include, Source outer) {
        List<Value> files = include.get("path").items();
        if (files.isEmpty()) {
            throw include.fault("name a file with path");
        }
        Path first = outer.path(files.getFirst());
        Source source = withVariables(
                include.has("project_directory")
                        ? outer.in(outer.path(include.get("project_directory")))
                        : outer.beside(first),
                include.get("env_file").mapItems(file -> Forms.PATH.read(file, outer)).items());
        List<Value> documents = files.stream().flatMap(file -> documents(file, outer).stream()).toList();
        for (Value document : documents) {
            source.budget().spend(document);
            included.put(document.place().file(), source);
        }
        return within(first, include, () -> merge(documents, source));
    }

    private Value within(Object target, Value reference, Supplier<Value> reading) {
        if (!open.add(target)) {
            throw reference.fault("leads back to itself: leave it out");
        }
        try {
            Budget.checkDepth(reference.place(), open.size());
            return reading.get();
        } finally {
            open.remove(target);
        }
    }

    private static Value interpolated(Value written, Source source) {
        return source.interpolates() ? Interpolation.of(written, source) : written;
    }
}
