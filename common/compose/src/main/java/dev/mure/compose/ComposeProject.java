package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlReader;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.compose.yaml.YamlWriter;
import dev.mure.docker.ImageBuild;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.StackValidation;
import dev.mure.v1.EnvFileLine;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A set of compose files that have been read, merged and validated. All errors in them are reported as a
 * {@link ComposeException}.
 */
public final class ComposeProject {
    private static final String STANDARD_INPUT = "-";
    private static final String SERVICES = "services";
    /** Placeholder for the stack name when the files specify none. */
    private static final String PLACEHOLDER_NAME = "STACK";
    /** Stands in for omitted content during validation, which rejects an empty secret or config. */
    private static final ByteString PLACEHOLDER_CONTENT = ByteString.copyFromUtf8("(omitted content)");

    /**
     * The files to read and their environment.
     *
     * @param stack the name that the user has given the stack, if any
     * @param files paths as the user typed them, or none for the {@linkplain DefaultFiles default}; {@code -} is
     *     standard input. Later files override earlier ones
     * @param environment the shell's environment variables
     * @param envFiles files to read instead of the {@code .env} next to the first file
     * @param profiles the enabled profiles; if empty, the variable {@code COMPOSE_PROFILES} is used
     * @param interpolate if false, variables are left unresolved, which is useful only for {@link #config}
     */
    public record Input(Optional<String> stack, List<String> files, InputStream standardInput,
            Map<String, String> environment,
            Path workingDirectory,
            List<String> envFiles, List<String> profiles, boolean interpolate) {}

    /**
     * A stack, and the builds that create the images of its services.
     *
     * @param builds in an order in which they can run
     */
    public record StackWithBuilds(StackSpec stack, List<ImageBuild> builds) {}

    /** A stack, and the reader that holds its errors. */
    private record Reading(StackSpec stack, StackReader reader) {}

    /** Errors from reading the files; the invalid keys are omitted from the document. */
    private final ErrorCollector errors;
    private final ComposeLoader loader;
    private final Map<String, FlagKeys> flagKeys;
    /** Cached by stack name. */
    private final Map<String, ProblemLocator> locators = new HashMap<>();
    /** Cached by stack name, because each command needs them more than once. */
    private final Map<String, Reading> servicesByName = new HashMap<>();
    /** The variables from env files that differ from their raw lines, by the key of their service. */
    private final Map<String, List<DotEnv.Variable>> rewrittenVariables = new LinkedHashMap<>();
    private final Optional<String> name;
    private final ReadContext context;
    private final YamlValue document;
    /** The document including the services of inactive profiles. */
    private final YamlValue fullDocument;
    private boolean omitsFileContent;

    private ComposeProject(Input input, Map<String, FlagKeys> flagKeys, ErrorCollector errors,
            WarningCollector warnings) {
        this.errors = errors;
        this.flagKeys = flagKeys;
        loader = new ComposeLoader(FlagKeys.of(flagKeys, SERVICES), errors);
        Path directory = input.workingDirectory().toAbsolutePath().normalize();
        ReadContext shellContext =
                new ReadContext(directory, name -> Optional.ofNullable(input.environment().get(name)),
                        input.interpolate(),
                        new ComposeFileSystem(directory, new ExpansionBudget(), new HashSet<>()), warnings);
        ReadContext variables = ComposeLoader.withEnvFiles(inProjectDirectory(input.files(), shellContext),
                input.envFiles().stream()
                        .map(file -> YamlValue.of(shellContext.resolvePath(YamlValue.of(file)).toString())).toList());
        List<String> files = input.files().isEmpty() ? List.of(DefaultFiles.select(variables)) : input.files();
        List<YamlValue> documents =
                files.stream().flatMap(file -> readDocuments(file, input, shellContext).stream()).toList();
        name = input.stack().or(() -> declaredName(documents, variables));
        context = variables.withDefault("COMPOSE_PROJECT_NAME", name.orElseGet(() -> nameOf(variables.directory())));
        YamlValue merged = loader.merge(documents, context);
        if (merged.get(SERVICES).entries().isEmpty()) {
            throw new SourceLocation(displayName(files.getFirst()), 0)
                    .error("has no services: list them under the top-level key services");
        }
        ComposeLoader.KEYS.warnAboutIgnored(merged, context.warnings());
        fullDocument = merged;
        YamlValue active = merged.with(SERVICES, activeServices(merged.get(SERVICES), input.profiles()));
        document = context.interpolates()
                && active.get(SERVICES).children().size() < merged.get(SERVICES).children().size()
                        ? withoutInactiveFiles(active)
                        : active;
    }

    private static ReadContext inProjectDirectory(List<String> files, ReadContext shellContext) {
        // A shell's process substitution, <(command), has no meaningful directory.
        return files.stream().findFirst().filter(file -> !file.equals(STANDARD_INPUT))
                .map(file -> shellContext.resolvePath(YamlValue.of(file))).filter(Files::isRegularFile)
                .map(shellContext::withDirectoryOf).orElse(shellContext);
    }

    /** Reads the top-level {@code name} ahead of the other keys, which may refer to it. */
    private static Optional<String> declaredName(List<YamlValue> documents, ReadContext context) {
        return documents.stream().map(document -> document.get("name"))
                .filter(name -> name.isPresent() || name.mergeMode() != YamlValue.MergeMode.DEFAULT)
                .reduce((_, later) -> later).map(name -> ComposeLoader.interpolate(name, context).text())
                .filter(name -> !name.isEmpty());
    }

    /** Returns the name that Compose gives to a project without one. */
    private static String nameOf(Path directory) {
        return Objects.toString(directory.getFileName(), "").toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_-]", "")
                .replaceFirst("^[_-]+", "");
    }

    private YamlValue withoutInactiveFiles(YamlValue active) {
        StackNamespace namespace = new StackNamespace(name.orElse(PLACEHOLDER_NAME), active, new WarningCollector());
        return InactiveFiles.remove(namespace,
                new StackReader(namespace, flagKeys, errors.copy()).readServices(),
                fullDocument.get(SERVICES).children());
    }

    /** Reads files whose {@code x-mure} has only the nested form. */
    public static ComposeProject load(Input input) {
        return load(input, Map.of());
    }

    /**
     * Reads the files. Recoverable errors are deferred: the methods that use the result throw them together with their
     * own.
     *
     * @param flagKeys by top-level section
     */
    public static ComposeProject load(Input input, Map<String, FlagKeys> flagKeys) {
        return load(input, flagKeys, new WarningCollector());
    }

    /** @param warnings receives the project's warnings, so that they can explain an error that ends the reading */
    public static ComposeProject load(Input input, Map<String, FlagKeys> flagKeys, WarningCollector warnings) {
        ErrorCollector errors = new ErrorCollector();
        ComposeProject project;
        try {
            project = new ComposeProject(input, flagKeys, errors, warnings);
        } catch (ComposeException e) {
            throw errors.toFatal(e);
        }
        if (input.interpolate()) {
            // Run only to collect warnings, which do not depend on the stack name.
            Reading _ = project.readWithoutContent();
        }
        return project;
    }

    /**
     * Makes this project return stacks without the content of their secrets, and of the configs whose file or variable
     * does not exist. Builds still read their secrets.
     */
    public ComposeProject omitFileContent() {
        omitsFileContent = true;
        return this;
    }

    /** Returns the stack's name: the one that the user has given, or else the top-level {@code name}. */
    public Optional<String> name() {
        return name;
    }

    /**
     * Returns all files merged into one long-form document that is independent of the working directory. The content of
     * secrets is not included.
     */
    public String config() {
        (context.interpolates() ? readWithoutContent().reader().errors() : errors).throwIfAny();
        YamlValue services = document.get(SERVICES).mapEntries((_, service) -> ServiceKeys.KEYS
                .sortKeys(service.withUnlessEmpty("depends_on",
                        CommonSyntaxes.toKeyListIfNoValues(service.get("depends_on")))));
        YamlValue all = ComposeLoader.KEYS.sortKeys(document.with(SERVICES, services));
        return YamlWriter.write(context.interpolates() ? Interpolation.escape(all) : preserveUnresolvedKeys(all));
    }

    private static YamlValue preserveUnresolvedKeys(YamlValue value) {
        return value.isMapping()
                ? value.mapEntries((key, child) -> preserveUnresolvedKeys(
                        key.equals("labels") || key.equals("environment")
                                ? CommonSyntaxes.toListIfUnresolvedKeys(child)
                                : child))
                : value;
    }

    /**
     * Returns the spec of a stack with the given name, including the content of its secrets and configs. Validates like
     * {@link #check}, and requires that every service names an image.
     */
    public StackSpec stack(String name) {
        return stack(name, (reader, stack) -> {
            BuildKeys.reportUnbuilt(reader.namespace(), reader.errors());
            reader.check(stack);
        });
    }

    /**
     * Returns the stack for a deployment that builds its images. The secrets that only builds use are not part of the
     * stack, so that they stay on this host.
     */
    public StackWithBuilds stackWithBuilds(String name) {
        List<ImageBuild> builds = new ArrayList<>();
        StackSpec stack = stack(name, (reader, spec) -> {
            builds.addAll(
                    BuildKeys.read(reader.namespace(), value -> loader.contextOf(value, context), reader.errors()));
            reader.check(spec);
        });
        Set<String> buildOnly = BuildKeys.buildOnlySecrets(new StackNamespace(name, document, context.warnings()));
        List<StackFile> secrets = stack.getSecretsList().stream()
                .filter(secret -> !buildOnly.contains(secret.getName()) || stack.getServicesList().stream()
                        .anyMatch(service -> DomainKeys.usesSecret(service.getSpec(), secret.getName())))
                .toList();
        return new StackWithBuilds(stack.toBuilder().clearSecrets().addAllSecrets(secrets).build(), builds);
    }

    /** Returns the spec of the stack, validated by the given checks instead of the managers' rules. */
    StackSpec stack(String name, BiConsumer<StackReader, StackSpec> checks) {
        Reading reading = read(name, this::readContent);
        checks.accept(reading.reader(), reading.stack());
        reading.reader().errors().throwIfAny();
        return omitsFileContent ? withoutPlaceholders(reading.stack()) : reading.stack();
    }

    private Reading read(String name, BiFunction<String, YamlValue, ByteString> contentReader) {
        Reading services = servicesByName.computeIfAbsent(name, _ -> {
            StackReader reader = reader(name, errors.copy());
            return new Reading(reader.readServices(), reader);
        });
        StackReader reader = reader(name, services.reader().errors().copy());
        return new Reading(reader.withFiles(services.stack(), contentReader), reader);
    }

    private Reading readWithoutContent() {
        return read(nameForChecks(), (_, _) -> ByteString.EMPTY);
    }

    private String nameForChecks() {
        return name.filter(StackValidation::isValidName).orElse(PLACEHOLDER_NAME);
    }

    private ByteString readContent(String section, YamlValue declaration) {
        // Another file may have added to the declaration.
        ReadContext origin = loader.contextOf(declaration.get("environment"), context);
        boolean omitted = omitsFileContent && (section.equals(SecretAndConfigKeys.SECRETS)
                || !SecretAndConfigKeys.hasContent(declaration, origin));
        return omitted ? PLACEHOLDER_CONTENT : SecretAndConfigKeys.readContent(declaration, origin);
    }

    private static StackSpec withoutPlaceholders(StackSpec stack) {
        StackSpec.Builder builder = stack.toBuilder();
        Stream.concat(builder.getSecretsBuilderList().stream(), builder.getConfigsBuilderList().stream())
                .filter(file -> file.getData().equals(PLACEHOLDER_CONTENT)).forEach(StackFile.Builder::clearData);
        return builder.build();
    }

    /** Runs every check that needs no cluster. Without interpolation, only the syntax can be checked. */
    public void check() {
        if (context.interpolates()) {
            StackSpec _ = stack(nameForChecks(), StackReader::check);
        }
        errors.throwIfAny();
    }

    /** Returns the full names of the services that are in no active profile. */
    public List<String> inactiveServices(String stack) {
        StackNamespace namespace = new StackNamespace(stack, fullDocument, context.warnings());
        return fullDocument.get(SERVICES).entries().keySet().stream().filter(key -> !document.get(SERVICES).has(key))
                .map(namespace::serviceName).toList();
    }

    /** Returns the lines of env files that Docker's stacks would read differently. */
    public List<EnvFileLine> envFileLines(String stack) {
        StackNamespace namespace = new StackNamespace(stack, document, context.warnings());
        List<EnvFileLine> lines = new ArrayList<>();
        rewrittenVariables.forEach((key, variables) -> variables.forEach(variable -> lines.add(EnvFileLine.newBuilder()
                .setService(namespace.serviceName(key)).setFile(variable.value().location().file())
                .setText(variable.rawLine()).build())));
        return lines;
    }

    /**
     * Returns the mounts whose sources were written as relative paths.
     *
     * @param stack the result of {@link #stack}
     */
    public List<RelativeMount> relativeMounts(StackSpec stack) {
        StackNamespace namespace = new StackNamespace(stack.getName(), fullDocument, new WarningCollector());
        Set<String> usedKeys = fullDocument.get("configs").entries().keySet().stream()
                .map(key -> key.toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
        Map<String, String> configKeys = new HashMap<>();
        Map<String, List<String>> constraints = stack.getServicesList().stream().map(StackService::getSpec).collect(
                Collectors.toMap(ServiceSpec::getName, spec -> spec.getTask().getPlacement().getConstraintsList()));
        Set<String> written = stack.getServicesList().stream()
                .flatMap(service -> service.getSpec().getTask().getContainer().getMountsList().stream())
                .filter(mount -> !mount.getReadOnly()).map(MountKeys::requiredHostPath).collect(Collectors.toSet());
        List<RelativeMount> mounts = new ArrayList<>();
        document.get(SERVICES).entries().forEach((key, service) -> {
            for (YamlValue value : service.get("volumes").items()) {
                Mount mount = MountKeys.read(value, namespace);
                String source = MountKeys.requiredHostPath(mount);
                if (context.fileSystem().relativeSources().contains(source)) {
                    String configKey = mount.getType() != Mount.Type.BIND
                            ? ""
                            : configKeys.computeIfAbsent(source,
                                    _ -> RelativeMount.reserveConfigKey(Path.of(source), usedKeys));
                    mounts.add(new RelativeMount(value.location(), key,
                            constraints.getOrDefault(namespace.serviceName(key), List.of()), Path.of(source),
                            mount.getTarget(), loader.contextOf(service, context).directory(), configKey,
                            written.contains(source)));
                }
            }
        });
        return mounts;
    }

    /** Returns the lines of a compose file that replace these mounts with configs. */
    public static String asConfigs(List<RelativeMount> mounts) {
        return YamlWriter.write(Interpolation.escape(RelativeMount.toConfigs(mounts)));
    }

    /** Returns the warnings, one line each, prefixed with file and line. */
    public List<String> warnings() {
        return context.warnings().lines();
    }

    /**
     * Adds the file and line to a manager's message about a service of the stack, and refers to ports by their compose
     * key.
     */
    public String addLocation(String stack, String message) {
        ServiceMessage parts = ServiceMessage.parse(message).orElse(null);
        if (parts == null) {
            return message;
        }
        SourceLocation location =
                locators.computeIfAbsent(stack,
                        _ -> new ProblemLocator(new StackNamespace(stack, document, new WarningCollector()), flagKeys))
                        .locate(parts.location());
        if (location.equals(SourceLocation.NONE)) {
            return message;
        }
        return InputQuoting.sanitize(
                parts.isAboutPorts() ? location.format(parts.text()) : location.fileAndLine() + ": " + message);
    }

    private List<YamlValue> readDocuments(String file, Input input, ReadContext shellContext) {
        return file.equals(STANDARD_INPUT)
                ? YamlReader.read(displayName(file),
                        shellContext.fileSystem().readText(input.standardInput(), displayName(file),
                                SourceLocation.NONE),
                        shellContext.budget())
                : loader.readDocuments(YamlValue.of(file), shellContext);
    }

    private static String displayName(String file) {
        return file.equals(STANDARD_INPUT) ? "standard input" : file;
    }

    private YamlValue activeServices(YamlValue all, List<String> requestedProfiles) {
        Set<String> knownProfiles =
                all.children().stream().flatMap(service -> service.get("profiles").strings().stream())
                        .collect(Collectors.toCollection(TreeSet::new));
        for (String profile : requestedProfiles) {
            if (!knownProfiles.contains(profile) && !profile.equals("*")) {
                context.warnings().add(all.location(),
                        "no service has the profile " + InputQuoting.quote(profile) + ": "
                                + InputQuoting.suggest(profile, knownProfiles, "leave it out"));
            }
        }
        List<String> profiles = requestedProfiles.isEmpty()
                ? Stream.of(context.variable("COMPOSE_PROFILES").orElse("").split(",")).map(String::strip).toList()
                : requestedProfiles;
        YamlValue active = ServiceDependencies.activeServices(all, Set.copyOf(profiles), context, errors);
        if (active.entries().isEmpty()) {
            throw all.error("all are disabled: add --profile " + knownProfiles.iterator().next());
        }
        return context.interpolates()
                ? active.mapEntries((key, service) -> errors.attempt(() -> resolve(key, service)).orElse(service))
                : active;
    }

    /** Returns the service with the values that come from other files, variables and the project's directory. */
    private YamlValue resolve(String key, YamlValue service) {
        ReadContext own = loader.contextOf(service, context);
        EnvironmentKeys.Resolved resolved = EnvironmentKeys.resolve(service, own);
        rewrittenVariables.put(key, resolved.rewritten());
        return BuildKeys.resolve(HookKeys.resolve(resolved.service(), own),
                loader.contextOf(service.get(BuildKeys.BUILD), context));
    }

    private StackReader reader(String name, ErrorCollector allErrors) {
        return new StackReader(new StackNamespace(name, document, context.warnings()), flagKeys, allErrors);
    }
}
