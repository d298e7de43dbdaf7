package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.YamlReader;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.compose.yaml.YamlWriter;
import dev.mure.testing.ThirdPartyTools;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Uses the real Compose as an oracle. Its {@code config} has merged, interpolated and named everything, and must give
 * the same stack as the project's own files. Each project has its number as its seed.
 */
@Tag("long")
@Tag("docker-api")
class ComposeCompatibilityTest {
    private static final int PROJECTS = Integer.getInteger("mure.compose.projects", 60);
    private static final Path MANUAL = Path.of("../../docs/reference/details/compose-keys.md");
    private static final Map<String, String> SHELL = Map.of("TAG", "1.2", "HOME", "/home/ada");
    /** The other lists are sets. */
    private static final Set<String> ORDERED_LISTS = Set.of("command", "args", "test", "pre_stop");

    private final Path directory;
    private final Path scratch;

    ComposeCompatibilityTest(@TempDir Path directory, @TempDir Path scratch) {
        this.directory = directory;
        this.scratch = scratch;
    }

    static IntStream runs() {
        return IntStream.range(0, PROJECTS);
    }

    @ParameterizedTest
    @MethodSource("runs")
    void readsAProjectAsComposeDoes(int run) throws Exception {
        Map<String, String> files = new RandomProject(new Random(run)).files();
        write(files);
        Set<String> mure = readWithMure(RandomProject.COMPOSE_FILES);
        Set<String> compose = readWithCompose(RandomProject.COMPOSE_FILES);

        assertThat(mure).withFailMessage(() -> "only Mure: %s%nonly Compose: %s%nin %s"
                .formatted(without(mure, compose), without(compose, mure), files)).isEqualTo(compose);
    }

    private static List<String> without(Set<String> values, Set<String> others) {
        return values.stream().filter(value -> !others.contains(value)).toList();
    }

    @Test
    void generatesEverySupportedKey() throws IOException {
        List<String> keys = Pattern.compile("`([a-z_]+)[`:]").matcher(String.join("\n", tableRows("Supported keys")))
                .results().map(key -> key.group(1)).toList();

        assertThat(keys).hasSizeGreaterThan(80);
        assertThat(Files.readString(RandomProject.LINES) + new RandomProject(new Random(0)).files())
                .contains(keys);
    }

    /** Has an example of each row in the manual. The generator avoids them. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            # The row            | The first file                     | The second file           | .env
            A port               | ports: ["127.0.0.1:81:80"]         | ports: ["10.0.0.1:81:80"] | ``
            A port               | ports: ["81:80"]                   | ports: ["81:8080"]        | ``
            gpus                 | gpus: [count: 1]                   | gpus: [count: 2]          | ``
            depends_on           | depends_on: {db: {condition: service_completed_successfully}} | depends_on: [db] | ``
            links                | links: [db]                        | ``                        | ``
            A number             | environment: {A: 1.10}             | ``                        | ``
            A number             | scale: 010                         | ``                        | ``
            in a default         | user: ${A:-a$b}                    | ``                        | ``
            COMPOSE_PROJECT_NAME | user: $COMPOSE_PROJECT_NAME        | ``                        | COMPOSE_PROJECT_NAME=a
            label_file           | label_file: a.labels               | ``                        | ``
            device               | volumes: ["data:/data"]            | ``                        | ``
            """)
    void differsAsTheManualSays(String row, String first, String second, String dotEnv) throws Exception {
        String web = "services:\n  db: {image: db}\n  web:\n    image: web\n    ";
        write(Map.of("a.yml", web + first + "\nvolumes: {data: {driver_opts: {o: bind, device: ./data}}}",
                "b.yml", web + second, ".env", dotEnv, "a.labels", "a=$TAG"));
        List<String> files = List.of("a.yml", "b.yml");

        assertThat(tableRows("Differences from Compose")).anyMatch(line -> line.contains(row));
        assertThat(readWithMure(files)).isNotEqualTo(readWithCompose(files));
    }

    private static List<String> tableRows(String heading) throws IOException {
        return Files.readAllLines(MANUAL).stream().dropWhile(line -> !line.equals("## " + heading))
                .dropWhile(line -> !line.startsWith("|")).takeWhile(line -> line.startsWith("|")).toList();
    }

    private void write(Map<String, String> files) throws IOException {
        Files.createDirectories(directory.resolve("parts"));
        for (Map.Entry<String, String> file : files.entrySet()) {
            Files.writeString(directory.resolve(file.getKey()), file.getValue());
        }
    }

    private Set<String> readWithMure(List<String> files) {
        return values(ComposeProject.load(new ComposeProject.Input(Optional.of(SampleStack.STACK), files,
                InputStream.nullInputStream(), SHELL, directory, List.of(), List.of(), true)));
    }

    private Set<String> readWithCompose(List<String> files) throws Exception {
        Path output = scratch.resolve("output");
        Path errors = scratch.resolve("errors");
        ProcessBuilder command = new ProcessBuilder(ThirdPartyTools.program("docker-compose").toString(), "-p",
                SampleStack.STACK).directory(directory.toFile()).redirectOutput(output.toFile())
                .redirectError(errors.toFile());
        files.forEach(file -> command.command().addAll(List.of("-f", file)));
        command.command().add("config");
        command.environment().clear();
        command.environment().putAll(SHELL);
        command.environment().put("DOCKER_CONFIG", scratch.toString());
        Process process = command.start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
        } finally {
            process.destroyForcibly();
        }
        YamlValue config = YamlReader.read("config", Files.readString(output), new ExpansionBudget()).getFirst();
        // Compose has applied the profiles and label files. Links imply no dependency in Mure.
        YamlValue services =
                config.get("services").mapEntries((_, service) -> service.without("profiles").without("label_file")
                        .with("depends_on", service.get("depends_on").without("linked")));
        return values(SampleStack.fromStdin(YamlWriter.write(config.with("services", services)), scratch, SHELL));
    }

    /** Returns a line for each value of the stack and its builds. */
    private static Set<String> values(ComposeProject project) {
        StackSpec stack = project.stack(SampleStack.STACK, (_, _) -> {});
        Set<String> values = new TreeSet<>();
        stack.getServicesList().forEach(service -> addValues(service.getSpec().getName(), service, values));
        stack.getNetworksList().forEach(network -> addValues(network.getName(), network, values));
        // Compose omits the secrets and configs that no service uses.
        String references = values.toString();
        List.of(stack.getSecretsList(), stack.getConfigsList()).forEach(files -> files.stream()
                .filter(file -> references.contains("_name=" + file.getName()))
                .forEach(file -> addValues(file.getName(), file, values)));
        YamlReader.read("config", project.config(), new ExpansionBudget()).getFirst().get("services").entries()
                .forEach((name, service) -> addBuildValues(name + ".build", service.get("build"), values));
        return values;
    }

    private static void addValues(String path, Object value, Set<String> values) {
        if (!(value instanceof Message message)) {
            // Compose spells out the default target of a secret.
            values.add(path + '='
                    + (value instanceof ByteString bytes
                            ? bytes.toStringUtf8()
                            : value.toString().replace("/run/secrets/", "")));
            return;
        }
        message.getAllFields().forEach((field, content) -> {
            String fieldPath = path + '.' + field.getName();
            if (content instanceof List<?> items) {
                List<Set<String>> itemValues = new ArrayList<>();
                for (Object item : items) {
                    itemValues.add(new TreeSet<>());
                    addValues("", item, itemValues.getLast());
                }
                (ORDERED_LISTS.contains(field.getName()) ? List.of(itemValues) : itemValues)
                        .forEach(item -> values.add(fieldPath + item));
            } else {
                addValues(fieldPath, content, values);
            }
        });
    }

    private static void addBuildValues(String path, YamlValue value, Set<String> values) {
        if (value.isScalar()) {
            values.add(path + '=' + value.text());
        } else {
            value.entries().forEach((key, child) -> addBuildValues(path + '.' + key, child, values));
        }
    }
}
