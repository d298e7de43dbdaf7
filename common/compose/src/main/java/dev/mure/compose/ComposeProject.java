package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compose files, read, merged and checked. All that is wrong with them is a {@link ComposeException}. */
public final class ComposeProject {
    private static final String STANDARD_INPUT = "-";
    private static final String SERVICES = "services";

    /**
     * What to read.
     *
     * @param files one or more, as they were typed; {@code -} is the standard input. Later ones are laid over earlier ones
     * @param environment the shell's variables
     * @param envFiles read in place of the {@code .env} beside the first file
     * @param profiles those that are turned on; with none, the variable {@code COMPOSE_PROFILES} says
     * @param interpolate if not, variables stay as they are, which is good for {@link #config} only
     */
    public record Input(List<String> files, InputStream standardInput, Map<String, String> environment,
            Path workingFolder,
            List<String> envFiles, List<String> profiles, boolean interpolate) {}

    private final Loader loader = new Loader();
    private final Source source;
    private final Value document;
    /** With the services of all profiles. */
    private final Value whole;

    private ComposeProject(Input input) {
        Path folder = input.workingFolder().toAbsolutePath().normalize();
        Source shell =
                new Source(folder, name -> Optional.ofNullable(input.environment().get(name)), input.interpolate(),
                        new Disk(folder, new Budget()), new Warnings());
        List<Value> documents = input.files().stream().flatMap(file -> documents(file, input, shell).stream()).toList();
        String first = input.files().getFirst();
        // What a shell makes of <(command) has no folder to speak of.
        boolean piped = first.equals(STANDARD_INPUT) || !Files.isRegularFile(shell.path(Value.of(first)));
        source = Loader.withVariables(piped ? shell : shell.beside(shell.path(Value.of(first))),
                input.envFiles().stream().map(file -> Value.of(shell.path(Value.of(file)).toString())).toList());
        Value merged = loader.merge(documents, source);
        if (merged.get(SERVICES).entries().isEmpty()) {
            throw new Place(shown(first), 0).fault("has no services: list them under the top-level key services");
        }
        Loader.KEYS.warn(merged, source.warnings());
        whole = merged;
        document = merged.with(SERVICES, services(merged.get(SERVICES), input.profiles()));
    }

    /** Reads and checks all but the content of secrets and configs. */
    public static ComposeProject load(Input input) {
        ComposeProject project = new ComposeProject(input);
        if (input.interpolate()) {
            // For its faults and warnings, which are the same under any name.
            project.stack("STACK", _ -> ByteString.EMPTY);
        }
        return project;
    }

    /** The top-level {@code name}. */
    public Optional<String> name() {
        return Optional.of(document.get("name").text()).filter(name -> !name.isEmpty());
    }

    /** All files as one, in long form, which means the same in any folder. The content of secrets is not in it. */
    public String config() {
        Value services = document.get(SERVICES).mapEntries((_, service) -> ServiceKeys.KEYS
                .ordered(service.withAny("depends_on", Forms.listedIfBare(service.get("depends_on")))));
        Value all = Loader.KEYS.ordered(document.with(SERVICES, services));
        return YamlWriter.write(source.interpolates() ? Interpolation.escaped(all) : withOpenKeys(all));
    }

    private static Value withOpenKeys(Value value) {
        return value.isMapping()
                ? value.mapEntries((key, part) -> withOpenKeys(
                        key.equals("labels") || key.equals("environment") ? Forms.listedIfOpen(part) : part))
                : value;
    }

    /** What the files say, as a stack of that name, with the content of its secrets and configs. */
    public StackSpec stack(String name) {
        return stack(name, file -> TaskFiles.content(file, loader.sourceOf(file, source)));
    }

    /** The whole names of the services that are in no active profile. */
    public List<String> inactiveServices(String stack) {
        Namespace namespace = new Namespace(stack, whole, source.warnings());
        return whole.get(SERVICES).entries().keySet().stream().filter(key -> !document.get(SERVICES).has(key))
                .map(namespace::serviceName).toList();
    }

    /** One line each, which begins with file and line. */
    public List<String> warnings() {
        return source.warnings().lines();
    }

    /** Where a service is written, as {@code compose.yml:12}; by its whole name in that stack. */
    public Optional<String> placeOf(String stack, String service) {
        Namespace namespace = new Namespace(stack, document, source.warnings());
        return document.get(SERVICES).entries().entrySet().stream()
                .filter(entry -> namespace.serviceName(entry.getKey()).equals(service))
                .map(entry -> Wording.oneLine(entry.getValue().place().fileAndLine())).findFirst();
    }

    private List<Value> documents(String file, Input input, Source shell) {
        return file.equals(STANDARD_INPUT)
                ? YamlReader.read(shown(file), shell.disk().text(input.standardInput(), shown(file), Place.NONE),
                        shell.budget())
                : loader.documents(Value.of(file), shell);
    }

    private static String shown(String file) {
        return file.equals(STANDARD_INPUT) ? "standard input" : file;
    }

    private Value services(Value all, List<String> given) {
        Set<String> known = all.parts().stream().flatMap(service -> service.get("profiles").texts().stream())
                .collect(Collectors.toCollection(TreeSet::new));
        for (String profile : given) {
            if (!known.contains(profile) && !profile.equals("*")) {
                source.warnings().add(all.place(), "none has the profile " + Wording.quoted(profile) + ": "
                        + Wording.advice(profile, known, "leave it out"));
            }
        }
        List<String> profiles = given.isEmpty()
                ? Stream.of(source.variable("COMPOSE_PROFILES").orElse("").split(",")).map(String::strip).toList()
                : given;
        Value active = Dependencies.active(all, Set.copyOf(profiles), source);
        if (active.entries().isEmpty()) {
            throw all.fault("all are turned off: add --profile " + known.iterator().next());
        }
        return source.interpolates()
                ? active.mapEntries((_, service) -> Environment.resolved(service, loader.sourceOf(service, source)))
                : active;
    }

    private StackSpec stack(String name, Function<Value, ByteString> contents) {
        Namespace namespace = new Namespace(name, document, source.warnings());
        Stream.of("networks", "volumes", "secrets", "configs").forEach(namespace::warnOfExternals);
        Set<String> awaited = Dependencies.awaited(document.get(SERVICES));
        StackSpec.Builder stack = StackSpec.newBuilder().setName(name);
        document.get(SERVICES).entries().forEach((key, service) -> stack.addServices(StackService.newBuilder()
                .setSpec(new ServiceReader(service, namespace).read(key, awaited.contains(key)))
                .addAllDependsOn(Dependencies.of(service, namespace))));
        return stack.addAllNetworks(Networks.own(stack.getServicesList(), namespace))
                .addAllSecrets(TaskFiles.own(TaskFiles.SECRETS, namespace, contents))
                .addAllConfigs(TaskFiles.own(TaskFiles.CONFIGS, namespace, contents))
                .build();
    }
}
