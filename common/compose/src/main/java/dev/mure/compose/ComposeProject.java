package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.spec.SpecProblem;
import dev.mure.spec.StackValidation;
import dev.mure.v1.StackSpec;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private static final String ANY_NAME = "STACK";
    /** Matches the prefix of a manager's message about a service and, optionally, one of its ports. */
    private static final Pattern ABOUT_A_SERVICE =
            Pattern.compile("service (?<name>\\S+): (?<port>publish: (?=(?:port (?<number>\\d+))?))?");

    /**
     * The files to read and their environment.
     *
     * @param files one or more paths as the user typed them; {@code -} is standard input. Later files override earlier
     *     ones
     * @param environment the shell's environment variables
     * @param envFiles files to read instead of the {@code .env} next to the first file
     * @param profiles the enabled profiles; if empty, the variable {@code COMPOSE_PROFILES} is used
     * @param interpolate if false, variables are left unresolved, which is useful only for {@link #config}
     */
    public record Input(List<String> files, InputStream standardInput, Map<String, String> environment,
            Path workingDirectory,
            List<String> envFiles, List<String> profiles, boolean interpolate) {}

    /** Errors from reading the files; the invalid keys are omitted from the document. */
    private final ErrorCollector errors;
    private final ComposeLoader loader;
    /** Cached by stack name. */
    private final Map<String, ProblemLocator> places = new HashMap<>();
    private final ReadContext source;
    private final YamlValue document;
    /** The document including the services of inactive profiles. */
    private final YamlValue whole;

    private ComposeProject(Input input, ErrorCollector errors) {
        this.errors = errors;
        loader = new ComposeLoader(errors);
        Path directory = input.workingDirectory().toAbsolutePath().normalize();
        ReadContext shell =
                new ReadContext(directory, name -> Optional.ofNullable(input.environment().get(name)), input.interpolate(),
                        new ComposeFileSystem(directory, new ExpansionBudget()), new WarningCollector());
        List<YamlValue> documents = input.files().stream().flatMap(file -> documents(file, input, shell).stream()).toList();
        String first = input.files().getFirst();
        // A shell's process substitution, <(command), has no meaningful directory.
        boolean piped = first.equals(STANDARD_INPUT) || !Files.isRegularFile(shell.path(YamlValue.of(first)));
        source = ComposeLoader.withVariables(piped ? shell : shell.beside(shell.path(YamlValue.of(first))),
                input.envFiles().stream().map(file -> YamlValue.of(shell.path(YamlValue.of(file)).toString())).toList());
        YamlValue merged = loader.merge(documents, source);
        if (merged.get(SERVICES).entries().isEmpty()) {
            throw new SourceLocation(shown(first), 0).fault("has no services: list them under the top-level key services");
        }
        ComposeLoader.KEYS.warn(merged, source.warnings());
        whole = merged;
        document = merged.with(SERVICES, services(merged.get(SERVICES), input.profiles()));
    }

    /**
     * Reads the files. Recoverable errors are deferred: the methods that use the result throw them together with their
     * own.
     */
    public static ComposeProject load(Input input) {
        ErrorCollector errors = new ErrorCollector();
        ComposeProject project;
        try {
            project = new ComposeProject(input, errors);
        } catch (ComposeException e) {
            throw errors.endingWith(e);
        }
        if (input.interpolate()) {
            // Run only to collect warnings, which do not depend on the stack name.
            StackSpec _ = project.reader(ANY_NAME, errors.copy()).read(_ -> ByteString.EMPTY);
        }
        return project;
    }

    /** Returns the top-level {@code name}. */
    public Optional<String> name() {
        return Optional.of(document.get("name").text()).filter(name -> !name.isEmpty());
    }

    /**
     * Returns all files merged into one long-form document that is independent of the working directory. The content of
     * secrets is not included.
     */
    public String config() {
        ErrorCollector found = errors.copy();
        if (source.interpolates()) {
            StackSpec _ = reader(ANY_NAME, found).read(_ -> ByteString.EMPTY);
        }
        found.throwIfAny();
        YamlValue services = document.get(SERVICES).mapEntries((_, service) -> ServiceKeys.KEYS
                .ordered(service.withAny("depends_on", CommonSyntaxes.listedIfBare(service.get("depends_on")))));
        YamlValue all = ComposeLoader.KEYS.ordered(document.with(SERVICES, services));
        return YamlWriter.write(source.interpolates() ? Interpolation.escaped(all) : withOpenKeys(all));
    }

    private static YamlValue withOpenKeys(YamlValue value) {
        return value.isMapping()
                ? value.mapEntries((key, part) -> withOpenKeys(
                        key.equals("labels") || key.equals("environment") ? CommonSyntaxes.listedIfOpen(part) : part))
                : value;
    }

    /**
     * Returns the spec of a stack with the given name, including the content of its secrets and configs. Validates like
     * {@link #check}.
     */
    public StackSpec stack(String name) {
        return stack(name, StackReader::check);
    }

    /** Returns the spec of the stack, validated by the given checks instead of the managers' rules. */
    StackSpec stack(String name, BiConsumer<StackReader, StackSpec> checks) {
        StackReader reader = reader(name, errors.copy());
        StackSpec stack = reader.read(file -> SecretAndConfigKeys.content(file, loader.sourceOf(file, source)));
        checks.accept(reader, stack);
        reader.errors().throwIfAny();
        return stack;
    }

    /** Runs every check that needs no cluster. Without interpolation, only the syntax can be checked. */
    public void check() {
        if (source.interpolates()) {
            StackSpec _ = stack(name().filter(StackValidation::isName).orElse(ANY_NAME));
        }
        errors.throwIfAny();
    }

    /** Returns the full names of the services that are in no active profile. */
    public List<String> inactiveServices(String stack) {
        StackNamespace namespace = new StackNamespace(stack, whole, source.warnings());
        return whole.get(SERVICES).entries().keySet().stream().filter(key -> !document.get(SERVICES).has(key))
                .map(namespace::serviceName).toList();
    }

    /** Returns the warnings, one line each, prefixed with file and line. */
    public List<String> warnings() {
        return source.warnings().lines();
    }

    /**
     * Adds the file and line to a manager's message about a service of the stack, and refers to ports by their compose
     * key.
     */
    public String placed(String stack, String message) {
        Matcher about = ABOUT_A_SERVICE.matcher(message);
        if (!about.lookingAt()) {
            return message;
        }
        boolean port = about.group("port") != null;
        SourceLocation place =
                places.computeIfAbsent(stack, _ -> new ProblemLocator(new StackNamespace(stack, document, new WarningCollector())))
                        .of(new SpecProblem.Location(SpecProblem.Kind.SERVICE, about.group("name"),
                                port ? "endpoint.ports" : "",
                                Objects.requireNonNullElse(about.group("number"), "")));
        if (place.equals(SourceLocation.NONE)) {
            return message;
        }
        return InputQuoting
                .oneLine(port ? place.says(message.substring(about.end())) : place.fileAndLine() + ": " + message);
    }

    private List<YamlValue> documents(String file, Input input, ReadContext shell) {
        return file.equals(STANDARD_INPUT)
                ? YamlReader.read(shown(file), shell.disk().text(input.standardInput(), shown(file), SourceLocation.NONE),
                        shell.budget())
                : loader.documents(YamlValue.of(file), shell);
    }

    private static String shown(String file) {
        return file.equals(STANDARD_INPUT) ? "standard input" : file;
    }

    private YamlValue services(YamlValue all, List<String> given) {
        Set<String> known = all.parts().stream().flatMap(service -> service.get("profiles").texts().stream())
                .collect(Collectors.toCollection(TreeSet::new));
        for (String profile : given) {
            if (!known.contains(profile) && !profile.equals("*")) {
                source.warnings().add(all.place(), "none has the profile " + InputQuoting.quoted(profile) + ": "
                        + InputQuoting.advice(profile, known, "leave it out"));
            }
        }
        List<String> profiles = given.isEmpty()
                ? Stream.of(source.variable("COMPOSE_PROFILES").orElse("").split(",")).map(String::strip).toList()
                : given;
        YamlValue active = ServiceDependencies.active(all, Set.copyOf(profiles), source, errors);
        if (active.entries().isEmpty()) {
            throw all.fault("all are turned off: add --profile " + known.iterator().next());
        }
        return source.interpolates()
                ? active.mapEntries((_, service) -> errors
                        .attempt(() -> EnvironmentKeys.resolved(service, loader.sourceOf(service, source))).orElse(service))
                : active;
    }

    private StackReader reader(String name, ErrorCollector found) {
        return new StackReader(new StackNamespace(name, document, source.warnings()), found);
    }
}
