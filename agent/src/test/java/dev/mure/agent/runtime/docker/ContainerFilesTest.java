package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.files.SampleFiles;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccessContract;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TaskSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how secrets and configs appear inside a container, and what remains of them on the host. */
@Tag("long")
@Tag("runtimes")
class ContainerFilesTest {

    private static final NodeScope SCOPE = new NodeScope("cluster", "node");
    private static final List<TaskFile> FILES = List.of(
            SampleFiles.secret("db", "db", "1000", 0400, "planted-secret"),
            SampleFiles.secret("root", "root", "0", 0400, "planted-root"),
            SampleFiles.secret("key", "/etc/app/key", "1000", 0400, "planted-key"),
            SampleFiles.config("site", "site.conf", "planted-config"),
            SampleFiles.config("deep", "/run/secrets/deep/down", "planted-deep"));

    private static PrivateEngine engine;

    @TempDir
    Path directory;
    private Path root;
    private DockerRuntime runtime;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            engine.stop();
        }
    }

    @BeforeEach
    void open() throws IOException {
        root = directory.resolve("files");
        runtime = new DockerRuntime(engine.address(), DockerFiles.in(root, directory.resolve("programs")));
    }

    @AfterEach
    void close() throws Exception {
        for (var existing : runtime.listContainers(SCOPE)) {
            runtime.remove(existing.container());
        }
        runtime.close();
        assertThat(root).doesNotExist();
    }

    private static ContainerRequest request(String id, String script, List<TaskFile> files) {
        ContainerSpec container = ContainerSpec.newBuilder()
                .setImage(PrivateEngine.IMAGE)
                .setUser("1000:1000")
                .setReadOnly(true)
                .addAllCommand(List.of("sh", "-c", script))
                .build();
        return new ContainerRequest(id, "s", "web", 1, 1, TaskSpec.newBuilder().setContainer(container).build(),
                Optional.empty(), files, Optional.empty(), List.of(), NetworkAttachments.NONE);
    }

    private List<String> runAndGetOutput(ContainerRequest request) throws Exception {
        ContainerRef container = runtime.prepare(SCOPE, request).container();
        runtime.start(container, request.files(), NetworkAttachments.NONE);
        runtime.await(container);
        return runtime.logs(container, 20);
    }

    @Test
    void aNonRootUserCanReadOnlyItsOwnFilesAndWriteNone() throws Exception {
        String script = """
                for f in /run/secrets/db /etc/app/key /site.conf /run/secrets/deep/down; do
                    read -r line <$f; echo $line
                    [ -w $f ] && echo writable
                done
                [ -r /run/secrets/root ] && echo readable
                (echo x >/run/secrets/new) 2>/dev/null && echo made
                exit 0""";
        assertThat(runAndGetOutput(request("t1", script, FILES)))
                .containsExactly("planted-secret", "planted-key", "planted-config", "planted-deep");
    }

    @Test
    void appliesAnOwnerAboveTheSignedRange() throws Exception {
        List<TaskFile> files = List.of(SampleFiles.secret("db", "db", "4000000000", 0400, "planted-secret"));

        runtime.prepare(SCOPE, request("t1", "exit 0", files));

        assertThat(Files.readAttributes(root.resolve("t1/secrets/db"), "unix:uid,gid").values())
                .extracting(id -> Integer.toUnsignedString((Integer) id))
                .containsExactly("4000000000", "4000000000");
    }

    @Test
    void aSecretVariableReachesTheProcessButNotTheEngine() throws Exception {
        List<TaskFile> files = List.of(SampleFiles.envSecret("token", "TOKEN", "planted-token\n"),
                SampleFiles.envSecret("other", "OTHER", "planted other"));
        ContainerRequest request = request("t1", "echo \"$TOKEN+$OTHER+$HOME\"; sleep 1000", files);
        ContainerRef container = runtime.prepare(SCOPE, request).container();
        runtime.start(container, files, NetworkAttachments.NONE);
        await().atMost(Duration.ofSeconds(20)).untilAsserted(
                () -> assertThat(runtime.logs(container, 1)).containsExactly("planted-token+planted other+/"));
        assertThat(inspect(container)).doesNotContain("planted");
        runtime.remove(container);
        assertThat(findFilesContaining(engineDirectory(), "planted-token")).isEmpty();
    }

    @Test
    void execGetsTheSecretVariablesFromARestartedAgentButNotThroughTheEngine() throws Exception {
        List<TaskFile> files = List.of(SampleFiles.envSecret("token", "TOKEN", "planted-exec\n"),
                SampleFiles.envSecret("other", "OTHER", "planted other"));
        ContainerRef container = runtime.prepare(SCOPE, request("t1", "sleep 1000", files)).container();
        runtime.start(container, files, NetworkAttachments.NONE);
        runtime.close();
        open();
        runtime.listContainers(SCOPE);

        assertThat(TaskAccessContract.outputOf(runtime, container, "echo $TOKEN+$OTHER+$OWN", "OTHER=mine", "OWN=1"))
                .isEqualTo("planted-exec+mine+1\n");

        TaskCommand waiting =
                TaskCommand.newBuilder().addAllCommand(List.of("sh", "-c", "echo started; sleep 1000")).build();
        try (RunningCommand command = runtime.access().exec(container, waiting)) {
            assertThat(command.read().getData().toStringUtf8()).isEqualTo("started\n");
            assertThat(ProcessHandle.allProcesses().flatMap(process -> process.info().commandLine().stream()))
                    .anyMatch(line -> line.contains("sleep 1000")).noneMatch(line -> line.contains("planted-exec"));
            assertThat(findFilesContaining(engineDirectory(), "planted-exec")).isEmpty();
        }
        try (RunningCommand command =
                runtime.access().exec(container, TaskCommand.newBuilder().addCommand("no-such-program").build())) {
            TaskOutput output = command.read();
            while (!output.hasExitCode()) {
                output = command.read();
            }
            assertThat(output.getExitCode()).isEqualTo(127);
        }
    }

    @Test
    void theLauncherResolvesTheCommandFromSpecAndImage() throws Exception {
        ProcessConfig image =
                ProcessConfig.of(JsonViews.of("{'Entrypoint': ['serve'], 'Cmd': ['all']}"));
        ContainerSpec.Builder spec = ContainerSpec.newBuilder();
        assertThat(SecretEnvLauncher.command(spec.build(), image)).containsExactly("serve", "all");
        assertThat(SecretEnvLauncher.command(spec.addArgs("one").build(), image)).containsExactly("serve", "one");
        assertThat(SecretEnvLauncher.command(spec.addCommand("other").build(), image)).containsExactly("other", "one");
        assertThat(SecretEnvLauncher.command(spec.clearArgs().build(), image)).containsExactly("other");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> SecretEnvLauncher.command(ContainerSpec.getDefaultInstance(),
                        ProcessConfig.of(JsonView.EMPTY)))
                .withMessage("No command specified");
    }

    @Test
    void filesAreInMemoryAndRemovedWithTheContainer() throws Exception {
        ContainerRequest request = request("t1", "sleep 1000", FILES);
        ContainerRef container = runtime.prepare(SCOPE, request).container();
        runtime.start(container, FILES, NetworkAttachments.NONE);
        assertThat(Files.getFileStore(root).type()).isEqualTo("tmpfs");
        assertThat(Files.getPosixFilePermissions(root)).hasSize(3);
        assertThat(inspect(container)).doesNotContain("planted");
        assertThat(findFilesContaining(engineDirectory(), "planted-")).isEmpty();
        runtime.remove(container);
        assertThat(root.resolve("t1")).doesNotExist();
    }

    private String inspect(ContainerRef container) throws Exception {
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            return connection.call("inspect", Duration.ofSeconds(20),
                    docker -> docker.inspectContainerCmd(container.id()).exec().toString());
        }
    }

    private static Path engineDirectory() {
        return Path.of(engine.address().substring("unix://".length())).resolveSibling("data");
    }

    /** Returns the files under the directory that contain the text. */
    private static List<Path> findFilesContaining(Path directory, String text)
            throws IOException, InterruptedException {
        Process grep = new ProcessBuilder("grep", "-rlF", text, directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD).start();
        String found = new String(grep.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
        grep.waitFor();
        return found.lines().map(Path::of).toList();
    }

    /** A reboot loses the tmpfs content, but not the container. */
    @Test
    void aPreparedContainerStartsAfterAReboot() throws Exception {
        ContainerRequest request = request("t1", "read -r line </run/secrets/db; echo $line", FILES);
        ContainerRef container = runtime.prepare(SCOPE, request).container();
        assertThat(new ProcessBuilder("umount", root.toString()).start().waitFor()).isZero();
        try (DockerRuntime restarted =
                new DockerRuntime(engine.address(), DockerFiles.in(root, directory.resolve("programs")))) {
            restarted.start(container, FILES, NetworkAttachments.NONE);
        }
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(runtime.logs(container, 1)).containsExactly("planted-secret"));
    }

    @Test
    void sweepsCrashLeftoversAndKeepsFilesOfExistingContainers() throws Exception {
        runtime.prepare(SCOPE, request("held", "exit 0", FILES));
        Files.createDirectories(root.resolve("lost/secrets"));
        Files.createDirectories(root.resolve(".half"));
        try (DockerRuntime restarted =
                new DockerRuntime(engine.address(), DockerFiles.in(root, directory.resolve("programs")))) {
            restarted.listContainers(SCOPE);
        }
        assertThat(root).isDirectoryContaining("glob:**/held");
        assertThat(root.toFile().list()).containsExactly("held");
    }

    @Test
    void rejectsFilesByNameWithoutAFileDirectory() throws Exception {
        try (DockerRuntime other = new DockerRuntime(engine.address())) {
            assertThat(other.describe().support().unsupported()).contains("container.secrets", "container.configs");
            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> other.prepare(SCOPE, request("t1", "exit 0", FILES)))
                    .withMessageStartingWith("secret db: ");
        }
        assertThat(runtime.describe().support().unsupported()).doesNotContain("container.secrets");
    }
}
