package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.YamlReader;
import dev.mure.compose.yaml.YamlWriter;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Uses the Docker CLI as an oracle for how compose files are interpreted. Skipped unless version 23 or newer is
 * installed.
 */
@Tag("long")
@Tag("docker-api")
class DockerCliCompatibilityTest {
    private static final Optional<Path> CLIENT = Stream.of(System.getenv().getOrDefault("PATH", "").split(":"))
            .map(directory -> Path.of(directory, "docker")).filter(Files::isExecutable).findFirst();

    @BeforeAll
    static void requireDockerCli(@TempDir Path scratch) throws Exception {
        assumeTrue(CLIENT.isPresent(), "no docker");
        String version = docker(scratch, scratch, List.of("--version"));
        // The client 28 that install-tools provides was built without its version number.
        assumeTrue(version.matches("(?s)Docker version (2[3-9]|[3-9]\\d|unknown)[.-].*"), version);
    }

    static List<SampleStack> samples() throws IOException {
        return SampleStack.in("docker");
    }

    @ParameterizedTest
    @MethodSource("samples")
    void dockerDeploysTheSameSpecs(SampleStack sample, @TempDir Path scratch) throws Exception {
        assertThat(SampleStack.normalizedSpecs(sample.stack()))
                .isEqualTo(deployWithDocker(sample.files(), sample.directory(), scratch));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void dockerDeploysTheSameSpecsFromOurConfig(SampleStack sample, @TempDir Path scratch) throws Exception {
        Files.writeString(scratch.resolve("all.yml"), sample.load(true).config());

        assertThat(deployWithDocker(List.of("all.yml"), scratch, scratch))
                .isEqualTo(SampleStack.normalizedSpecs(sample.stack()));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void dockerPrintsAnEquivalentConfig(SampleStack sample, @TempDir Path scratch) throws Exception {
        String config = docker(sample.directory(), scratch, List.of("-H", "unix://" + scratch.resolve("none"), "stack",
                "config", "-c", String.join(",", sample.files())));
        // Docker does not escape dollar signs in its output, so it cannot be parsed again as is.
        String escaped =
                YamlWriter.write(
                        Interpolation.escape(YamlReader.read("config", config, new ExpansionBudget()).getFirst()));
        StackSpec fromDocker = SampleStack.fromStdin(escaped, sample.directory(), Map.of()).stack(SampleStack.STACK);

        assertThat(SampleStack.normalizedSpecs(sample.stack())).isEqualTo(SampleStack.normalizedSpecs(fromDocker));
        assertThat(sample.stack().toBuilder().clearServices().build())
                .isEqualTo(fromDocker.toBuilder().clearServices().build());
    }

    /** Where Docker and Compose disagree, Mure follows Compose. The changelog's line keeps Docker's meaning. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # The first file                    | The second file                    | With Docker's meaning
            user: a                             | env_file: app.env                  | env_file: [{path: app.env, format: raw}]
            environment: {LEVEL: debug}         | env_file: prod.env                 | env_file: prod.env, environment: {LEVEL: !reset null}
            secrets: [a]                        | secrets: [{source: a, target: b}]  | secrets: !override [{source: a, target: b}]
            networks: {default: {aliases: [a]}} | networks: {default: {aliases: [b]}} | networks: {default: {aliases: !override [b]}}
            """)
    void differsOnPurposeInAService(String first, String second, String likeDocker, @TempDir Path scratch)
            throws Exception {
        String file = "{services: {web: {image: web, %s}}, secrets: {a: {external: true}}}";
        Files.writeString(scratch.resolve("app.env"), "QUOTED=\"q\"\nCOMMENT=x # y\nDOLLAR=$TAG\n");
        Files.writeString(scratch.resolve("prod.env"), "LEVEL=error\n");

        assertDiffers(file.formatted(first), file.formatted(second), file.formatted(likeDocker), scratch);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{driver: local}", ""})
    void differsOnPurposeInADeclaration(String later, @TempDir Path scratch) throws Exception {
        String file = "services: {web: {image: web, volumes: ['data:/data']}}\nvolumes:\n  data: ";

        assertDiffers(file + "{name: pg17, labels: {stage: dev}}", file + later, file + "!override " + later, scratch);
    }

    private static void assertDiffers(String first, String second, String likeDocker, Path scratch) throws Exception {
        Files.writeString(scratch.resolve("first.yml"), first);
        Files.writeString(scratch.resolve("second.yml"), second);
        List<ServiceSpec> fromDocker = deployWithDocker(List.of("first.yml", "second.yml"), scratch, scratch);

        assertThat(readWithMure(first + "\n---\n" + second, scratch)).isNotEqualTo(fromDocker);
        assertThat(readWithMure(first + "\n---\n" + likeDocker, scratch)).isEqualTo(fromDocker);
    }

    private static List<ServiceSpec> readWithMure(String yaml, Path directory) {
        return SampleStack
                .normalizedSpecs(SampleStack.fromStdin(yaml, directory, SampleStack.SHELL).stack(SampleStack.STACK));
    }

    private static List<ServiceSpec> deployWithDocker(List<String> files, Path directory, Path scratch)
            throws Exception {
        try (RecordingSwarm swarm = new RecordingSwarm()) {
            docker(directory, scratch,
                    List.of("-H", swarm.address(), "stack", "deploy", "--resolve-image", "never", "-c",
                            String.join(",", files), SampleStack.STACK));
            StackSpec.Builder stack = swarm.received().toBuilder();
            for (StackService.Builder service : stack.getServicesBuilderList()) {
                // Managers treat an image with and without ":latest" as the same.
                ContainerSpec.Builder container = service.getSpecBuilder().getTaskBuilder().getContainerBuilder();
                container.setImage(container.getImage().replace(":latest", ""));
            }
            return SampleStack.normalizedSpecs(stack.build());
        }
    }

    private static String docker(Path directory, Path scratch, List<String> arguments) throws Exception {
        Path output = scratch.resolve("output");
        Path errors = scratch.resolve("errors");
        ProcessBuilder command = new ProcessBuilder(CLIENT.orElseThrow().toString(), "--config", scratch.toString())
                .directory(directory.toFile()).redirectOutput(output.toFile()).redirectError(errors.toFile());
        command.command().addAll(arguments);
        command.environment().clear();
        command.environment().putAll(SampleStack.SHELL);
        Process process = command.start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
