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

/** Merges compose files into one long-form document, resolving {@code include} and {@code extends}. */
final class ComposeLoader {
    private static final String SERVICES = "services";
    private static final List<String> SECTIONS = List.of(SERVICES, "networks", "volumes", "secrets", "configs");
    private static final KeyTable INCLUDE =
            new KeyTable().key("path", CommonSyntaxes.TEXTS).key("project_directory", CommonSyntaxes.TEXT).key("env_file", CommonSyntaxes.TEXTS);

    static final KeyTable KEYS = new KeyTable()
            .key("version", (version, _) -> version.emptied())
            .key("name", CommonSyntaxes.TEXT)
            .key("include", CommonSyntaxes.list((include, source) -> INCLUDE.read(include.orUnder("path"), source)))
            // Services are read individually later, because they can extend each other.
            .key(SERVICES, CommonSyntaxes.ANY.merged(CommonSyntaxes.named(ServiceKeys.FORM)::merge))
            .key("networks", StackNamespace.declarations(NetworkKeys.DECLARATION))
            .key("volumes", StackNamespace.declarations(MountKeys.DECLARATION))
            .key("secrets", StackNamespace.declarations(SecretAndConfigKeys.SECRET))
            .key("configs", StackNamespace.declarations(SecretAndConfigKeys.CONFIG))
            .idle("it is for docker compose", "models");

    private final Map<Path, List<YamlValue>> parsed = new HashMap<>();
    /** The files currently being included and the services currently being extended, for cycle detection. */
    private final Set<Object> open = new HashSet<>();
    /** The context of each included file, by file name. Included files have their own variables. */
    private final Map<String, ReadContext> included = new HashMap<>();

    private final ErrorCollector errors;

    /**
     * @param errors collects the errors in services; the invalid keys are omitted from those services
     */
    ComposeLoader(ErrorCollector errors) {
        this.errors = errors;
    }

    /**
     * Returns the context with the variables of the given env files added, or those of {@code .env} if no files are
     * given. Existing variables take precedence.
     */
    static ReadContext withVariables(ReadContext source, List<YamlValue> files) {
        boolean usual = files.isEmpty() && Files.isRegularFile(source.directory().resolve(".env"));
        Map<String, String> values = new HashMap<>();
        for (YamlValue file : usual ? List.of(YamlValue.of(".env")) : files) {
            Path path = source.path(file);
            DotEnv.read(source.disk().name(path), source.disk().text(path, file.place()), source, values);
        }
        return source.withDefaults(values);
    }

    /** Returns the context in which a part of the document was read. */
    ReadContext sourceOf(YamlValue value, ReadContext main) {
        return included.getOrDefault(value.place().file(), main);
    }

    /** Returns the YAML documents of a file, before interpolation and normalization. */
    List<YamlValue> documents(YamlValue file, ReadContext source) {
        if (file.text().matches("(?s)([a-z]+://|git@).*")) {
            throw file.fault("only files of this machine are read: fetch it first");
        }
        return parsed.computeIfAbsent(source.path(file),
                path -> YamlReader.read(source.disk().name(path), source.disk().text(path, file.place()),
                        source.budget()));
    }

    YamlValue merge(List<YamlValue> documents, ReadContext source) {
        YamlValue merged = YamlValue.of(Map.of());
        for (YamlValue written : documents) {
            // Top-level errors abort reading: without the declarations, every service would appear to be invalid.
            ErrorCollector topLevel = new ErrorCollector();
            YamlValue document = topLevel.attempt(() -> KEYS.read(interpolated(written.without(SERVICES), source), source))
                    .orElse(YamlValue.NOTHING);
            YamlValue services = topLevel.attempt(() -> written.get(SERVICES)).orElse(YamlValue.NOTHING);
            YamlValue own = topLevel.attempt(() -> services.mapEntries(
                    (name, service) -> CommonSyntaxes.isReset(service) ? service : service(name, services, source)))
                    .orElse(YamlValue.NOTHING);
            topLevel.throwIfAny();
            YamlValue later = KEYS.merge(includes(document.get("include"), source),
                    document.without("include").with(SERVICES, own));
            YamlValue earlier = merged.get(SERVICES)
                    .mapEntries((name, service) -> EnvironmentKeys.yielding(service, own.get(name), source));
            own.entries().keySet().stream().filter(earlier::has).map(earlier::get).forEach(source.budget()::spend);
            source.budget().spend(written.place(),
                    merged.parts().stream().mapToInt(section -> section.parts().size()).sum(), 0);
            merged = KEYS.merge(merged.with(SERVICES, earlier), later);
        }
        return CommonSyntaxes.withoutResets(merged);
    }

    private YamlValue service(String name, YamlValue neighbours, ReadContext source) {
        YamlValue written = neighbours.get(name);
        Map<String, YamlValue> keys = new LinkedHashMap<>();
        errors.attempt(written::entries).orElse(Map.of()).forEach((key, value) -> errors.run(() -> keys
                .putAll(ServiceKeys.FORM.read(interpolated(written.as(Map.of(key, value)), source), source)
                        .entries())));
        YamlValue service = written.as(keys);
        return service.has("extends")
                ? errors.attempt(() -> extended(name, service, neighbours, source)).orElse(service.without("extends"))
                : service;
    }

    private YamlValue extended(String own, YamlValue service, YamlValue neighbours, ReadContext source) {
        YamlValue reference = ServiceKeys.EXTENDS.read(service.get("extends").orUnder("service"), source);
        YamlValue file = reference.get("file");
        YamlValue others = file.isGiven()
                ? documents(file, source).stream().findFirst().orElse(YamlValue.NOTHING).get(SERVICES)
                : neighbours;
        String name = reference.required("service").text();
        if (!others.has(name)) {
            throw reference.fault("there is no service " + InputQuoting.quoted(name) + ": "
                    + InputQuoting.advice(name, (file.isGiven() ? others : others.without(own)).entries().keySet(),
                            "say with file where it is"));
        }
        YamlValue base = others.get(name);
        source.budget().spend(base);
        return ServiceKeys.FORM.merge(within(base.place(), reference,
                () -> CommonSyntaxes.withoutResets(
                        service(name, others, file.isGiven() ? source.beside(source.path(file)) : source))),
                service.without("extends"));
    }

    private YamlValue includes(YamlValue includes, ReadContext source) {
        List<YamlValue> projects = includes.items().stream().map(include -> include(include, source)).toList();
        YamlValue all = YamlValue.NOTHING;
        for (String section : SECTIONS) {
            Map<String, YamlValue> entries = new LinkedHashMap<>();
            projects.forEach(project -> project.get(section).entries().forEach((name, value) -> {
                YamlValue first = entries.putIfAbsent(name, value);
                if (first != null && !YamlWriter.write(first).equals(YamlWriter.write(value))) {
                    throw value.fault(
                            "is also in " + first.place().fileAndLine() + ", and differs: rename one of the two");
                }
            }));
            all = all.withAny(section, YamlValue.of(entries));
        }
        return all;
    }

    private YamlValue include(YamlValue include, ReadContext outer) {
        List<YamlValue> files = include.get("path").items();
        if (files.isEmpty()) {
            throw include.fault("name a file with path");
        }
        Path first = outer.path(files.getFirst());
        ReadContext source = withVariables(
                include.has("project_directory")
                        ? outer.in(outer.path(include.get("project_directory")))
                        : outer.beside(first),
                include.get("env_file").mapItems(file -> CommonSyntaxes.PATH.read(file, outer)).items());
        List<YamlValue> documents = files.stream().flatMap(file -> documents(file, outer).stream()).toList();
        for (YamlValue document : documents) {
            source.budget().spend(document);
            included.put(document.place().file(), source);
        }
        return within(first, include, () -> merge(documents, source));
    }

    private YamlValue within(Object target, YamlValue reference, Supplier<YamlValue> reading) {
        if (!open.add(target)) {
            throw reference.fault("leads back to itself: leave it out");
        }
        try {
            ExpansionBudget.checkDepth(reference.place(), open.size());
            return reading.get();
        } finally {
            open.remove(target);
        }
    }

    private static YamlValue interpolated(YamlValue written, ReadContext source) {
        return source.interpolates() ? Interpolation.of(written, source) : written;
    }
}
