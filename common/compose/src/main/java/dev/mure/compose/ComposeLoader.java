package dev.mure.compose;

import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.YamlReader;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.compose.yaml.YamlWriter;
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
    private static final String VOLUMES = "volumes";
    private static final List<String> SECTIONS = List.of(SERVICES, "networks", VOLUMES, "secrets", "configs");
    private static final KeyTable INCLUDE =
            new KeyTable().key("path", CommonSyntaxes.STRING_LIST).key("project_directory", CommonSyntaxes.STRING)
                    .key("env_file", CommonSyntaxes.STRING_LIST);

    static final KeyTable KEYS = new KeyTable()
            .key("version", (version, _) -> version.withNull())
            .key("name", CommonSyntaxes.STRING)
            .key("include", CommonSyntaxes.list((include, context) -> INCLUDE.read(include.toMapping("path"), context)))
            // Services are read individually later, because they can extend each other.
            .key(SERVICES, CommonSyntaxes.ANY.withMerge(CommonSyntaxes.mappingOf(ServiceKeys.SYNTAX)::merge))
            .key("networks", StackNamespace.sectionSyntax(NetworkKeys.DECLARATION))
            .key(VOLUMES, StackNamespace.sectionSyntax(MountKeys.DECLARATION))
            .key("secrets", StackNamespace.sectionSyntax(SecretAndConfigKeys.SECRET))
            .key("configs", StackNamespace.sectionSyntax(SecretAndConfigKeys.CONFIG))
            .ignore("it is for docker compose", "models");

    private final Map<Path, List<YamlValue>> documentCache = new HashMap<>();
    /** The files currently being included and the services currently being extended, for cycle detection. */
    private final Set<Object> resolving = new HashSet<>();
    /** The context of each included file, by file name. Included files have their own variables. */
    private final Map<String, ReadContext> includeContexts = new HashMap<>();

    private final FlagKeys serviceKeys;
    private final FlagKeyMerger merger;
    private final ErrorCollector errors;

    /**
     * @param errors collects the errors in services; the invalid keys are omitted from those services
     */
    ComposeLoader(FlagKeys serviceKeys, ErrorCollector errors) {
        this.serviceKeys = serviceKeys;
        this.merger = new FlagKeyMerger(serviceKeys);
        this.errors = errors;
    }

    /**
     * Returns the context with the variables of the given env files added, or those of {@code .env} if no files are
     * given. Existing variables take precedence.
     */
    static ReadContext withEnvFiles(ReadContext context, List<YamlValue> files) {
        boolean useDotEnv = files.isEmpty() && Files.isRegularFile(context.directory().resolve(".env"));
        Map<String, DotEnv.Variable> variables = new HashMap<>();
        for (YamlValue file : useDotEnv ? List.of(YamlValue.of(".env")) : files) {
            Path path = context.resolvePath(file);
            DotEnv.read(context.fileSystem().displayName(path), context.fileSystem().readText(path, file.location()),
                    context, variables);
        }
        return DotEnv.asDefaults(variables, context);
    }

    /** Returns the context in which a part of the document was read. */
    ReadContext contextOf(YamlValue value, ReadContext main) {
        return includeContexts.getOrDefault(value.location().file(), main);
    }

    /** Returns the YAML documents of a file, before interpolation and normalization. */
    List<YamlValue> readDocuments(YamlValue file, ReadContext context) {
        if (file.text().matches("(?s)([a-z]+://|git@).*")) {
            throw file.error("only local files are supported: download it first");
        }
        return documentCache.computeIfAbsent(context.resolvePath(file),
                path -> YamlReader.read(context.fileSystem().displayName(path),
                        context.fileSystem().readText(path, file.location()),
                        context.budget()));
    }

    YamlValue merge(List<YamlValue> documents, ReadContext context) {
        YamlValue merged = YamlValue.of(Map.of());
        for (YamlValue raw : documents) {
            // Top-level errors abort reading: without the declarations, every service would appear to be invalid.
            ErrorCollector topLevelErrors = new ErrorCollector();
            YamlValue document =
                    topLevelErrors.attempt(() -> KEYS.read(interpolate(raw.without(SERVICES), context), context))
                            .orElse(YamlValue.NULL);
            YamlValue services = topLevelErrors.attempt(() -> raw.get(SERVICES)).orElse(YamlValue.NULL);
            YamlValue current = topLevelErrors.attempt(() -> services.mapEntries(
                    (name, service) -> CommonSyntaxes.isReset(service)
                            ? service
                            : readService(name, services, context)))
                    .orElse(YamlValue.NULL);
            topLevelErrors.throwIfAny();
            YamlValue included = loadIncludes(document.get("include"), context);
            YamlValue later = KEYS.merge(
                    included.withUnlessEmpty(SERVICES, included.get(SERVICES)
                            .mapEntries((name, service) -> prepareMerge(service, current.get(name), context))),
                    document.without("include").with(SERVICES, current));
            YamlValue earlier =
                    merged.get(SERVICES)
                            .mapEntries((name, service) -> prepareMerge(service, current.get(name), context));
            current.entries().keySet().stream().filter(earlier::has).map(earlier::get)
                    .forEach(context.budget()::charge);
            context.budget().charge(raw.location(),
                    merged.children().stream().mapToInt(section -> section.children().size()).sum(), 0);
            merged = KEYS.merge(merged.with(SERVICES, earlier), later);
        }
        return completeDeclarations(CommonSyntaxes.withoutResets(merged), context);
    }

    /** Applies the rules that concern several keys of a declaration, which may come from different files. */
    private static YamlValue completeDeclarations(YamlValue document, ReadContext context) {
        return document.mapEntries((section, value) -> switch (section) {
            case VOLUMES -> value.mapEntries((_, volume) -> MountKeys.resolveDevice(volume, context));
            case SecretAndConfigKeys.SECRETS, SecretAndConfigKeys.CONFIGS ->
                    value.mapEntries((_, file) -> SecretAndConfigKeys.withoutOverriddenSource(file));
            default -> value;
        });
    }

    /** Returns the earlier service without the settings that the later one writes differently. */
    private YamlValue prepareMerge(YamlValue earlier, YamlValue later, ReadContext context) {
        PortKeys.warnAboutReplacedAddresses(earlier.get("ports"), later.get("ports"), context.warnings());
        return merger.removeOverridden(earlier, later);
    }

    private YamlValue readService(String name, YamlValue siblings, ReadContext context) {
        YamlValue raw = siblings.get(name);
        Map<String, YamlValue> keys = new LinkedHashMap<>();
        errors.attempt(raw::entries).orElse(Map.of()).forEach((key, value) -> errors.run(() -> {
            if (serviceKeys.isKey(key)) {
                throw value.error("unknown key: it belongs under " + MureExtension.KEY);
            }
            keys.putAll(ServiceKeys.SYNTAX.read(interpolate(raw.withContent(Map.of(key, value)), context), context)
                    .entries());
        }));
        YamlValue service = raw.withContent(keys);
        return service.has("extends")
                ? errors.attempt(() -> resolveExtends(name, service, siblings, context))
                        .orElse(service.without("extends"))
                : service;
    }

    private YamlValue resolveExtends(String current, YamlValue service, YamlValue siblings, ReadContext context) {
        YamlValue reference = ServiceKeys.EXTENDS.read(service.get("extends").toMapping("service"), context);
        YamlValue file = reference.get("file");
        YamlValue candidates = file.isPresent()
                ? readDocuments(file, context).stream().findFirst().orElse(YamlValue.NULL).get(SERVICES)
                : siblings;
        String name = reference.getRequired("service").text();
        if (!candidates.has(name)) {
            throw reference.error("there is no service " + InputQuoting.quote(name) + ": "
                    + InputQuoting.suggest(name,
                            (file.isPresent() ? candidates : candidates.without(current)).entries().keySet(),
                            "specify its location with file"));
        }
        YamlValue base = candidates.get(name);
        context.budget().charge(base);
        YamlValue extended = withCycleCheck(base.location(), reference,
                () -> CommonSyntaxes.withoutResets(
                        readService(name, candidates,
                                file.isPresent() ? context.withDirectoryOf(context.resolvePath(file)) : context)));
        return ServiceKeys.SYNTAX.merge(prepareMerge(extended, service, context), service.without("extends"));
    }

    private YamlValue loadIncludes(YamlValue includes, ReadContext context) {
        List<YamlValue> projects = includes.items().stream().map(include -> loadInclude(include, context)).toList();
        YamlValue all = YamlValue.NULL;
        for (String section : SECTIONS) {
            Map<String, YamlValue> entries = new LinkedHashMap<>();
            projects.forEach(project -> project.get(section).entries().forEach((name, value) -> {
                YamlValue first = entries.putIfAbsent(name, value);
                if (first != null && !YamlWriter.write(first).equals(YamlWriter.write(value))) {
                    throw value.error(
                            "is also in " + first.location().fileAndLine() + ", and differs: rename one of the two");
                }
            }));
            all = all.withUnlessEmpty(section, YamlValue.of(entries));
        }
        return all;
    }

    private YamlValue loadInclude(YamlValue include, ReadContext outer) {
        List<YamlValue> files = include.get("path").items();
        if (files.isEmpty()) {
            throw include.error("name a file with path");
        }
        Path first = outer.resolvePath(files.getFirst());
        ReadContext context = withEnvFiles(
                include.has("project_directory")
                        ? outer.withDirectory(outer.resolvePath(include.get("project_directory")))
                        : outer.withDirectoryOf(first),
                include.get("env_file").mapItems(file -> CommonSyntaxes.PATH.read(file, outer)).items());
        List<YamlValue> documents = files.stream().flatMap(file -> readDocuments(file, outer).stream()).toList();
        for (YamlValue document : documents) {
            context.budget().charge(document);
            includeContexts.put(document.location().file(), context);
        }
        return withCycleCheck(first, include, () -> merge(documents, context));
    }

    private YamlValue withCycleCheck(Object target, YamlValue reference, Supplier<YamlValue> step) {
        if (!resolving.add(target)) {
            throw reference.error("is a circular reference: leave it out");
        }
        try {
            ExpansionBudget.checkDepth(reference.location(), resolving.size());
            return step.get();
        } finally {
            resolving.remove(target);
        }
    }

    static YamlValue interpolate(YamlValue raw, ReadContext context) {
        return context.interpolates() ? Interpolation.interpolate(raw, context) : raw;
    }
}
