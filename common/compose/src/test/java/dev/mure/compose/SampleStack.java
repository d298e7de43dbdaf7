package dev.mure.compose;

import com.google.protobuf.TextFormat;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A sample compose file under {@code stacks}. Directory {@code docker} has the files that Docker interprets the same
 * way, and {@code compose} has the others. Directives in a file's leading comments specify how to load it
 * ({@code then}, {@code profile}) and the expected result ({@code has}, {@code lacks}, {@code warns}).
 */
record SampleStack(Path root, String directoryName, String name) {
    static final Path ROOT = Path.of("src/test/resources/stacks").toAbsolutePath();
    static final String STACK = "shop";
    static final Map<String, String> SHELL = Map.of("TAG", "1.2", "BLANK", "", "HOME", "/home/ada");

    static List<SampleStack> all() throws IOException {
        return Stream.concat(in("docker").stream(), in("compose").stream()).toList();
    }

    static List<SampleStack> in(String directory) throws IOException {
        try (Stream<Path> files = Files.list(ROOT.resolve(directory))) {
            return files.map(file -> file.getFileName().toString()).filter(name -> name.endsWith(".yml")).sorted()
                    .map(name -> new SampleStack(ROOT, directory, name)).toList();
        }
    }

    /** Loads YAML as if it were piped to standard input. */
    static ComposeProject fromStdin(String yaml, Path directory, Map<String, String> shell) {
        return ComposeProject.load(
                new ComposeProject.Input(Optional.empty(), List.of("-"),
                        new ByteArrayInputStream(yaml.getBytes(StandardCharsets.UTF_8)),
                        shell, directory, List.of(), List.of(), true));
    }

    /**
     * Returns the specs sorted by name, and normalized so that specs that managers would store identically are equal.
     */
    static List<ServiceSpec> normalizedSpecs(StackSpec stack) {
        return stack.getServicesList().stream().map(service -> MinimalSpec.of(service.getSpec()))
                .sorted(Comparator.comparing(ServiceSpec::getName)).toList();
    }

    Path directory() {
        return root.resolve(directoryName);
    }

    String text() throws IOException {
        return Files.readString(ROOT.resolve(directoryName).resolve(name));
    }

    List<String> directives(String keyword) throws IOException {
        String prefix = "# " + keyword + ": ";
        return text().lines().filter(line -> line.startsWith(prefix)).map(line -> line.substring(prefix.length()))
                .toList();
    }

    List<String> files() throws IOException {
        return Stream.concat(Stream.of(name), directives("then").stream()).toList();
    }

    ComposeProject load(boolean interpolate) throws IOException {
        return ComposeProject.load(
                new ComposeProject.Input(Optional.empty(), files(), InputStream.nullInputStream(), SHELL, directory(),
                        List.of(), directives("profile"), interpolate));
    }

    StackSpec stack() throws IOException {
        return load(true).stack(STACK);
    }

    /** Returns the stack in protobuf text format, on one line and without quotes around strings. */
    String specText() throws IOException {
        return TextFormat.printer().escapingNonAscii(false).emittingSingleLine(true).printToString(stack())
                .replaceAll("(?<!\\\\)\"", "").replace("\t", "\\t").replace(root.toString(), "STACKS");
    }

    @Override
    public String toString() {
        return directoryName + '/' + name;
    }
}
