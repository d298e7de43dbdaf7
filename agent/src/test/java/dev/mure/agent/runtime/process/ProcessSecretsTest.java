package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.files.SampleFiles;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.TaskAccessContract;
import dev.mure.node.SharedMemoryDirectory;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.TaskSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests secrets and configs with the process runtime. */
class ProcessSecretsTest {

    private static final NodeScope SCOPE = new NodeScope("cluster", "node");

    @TempDir
    Path directory;

    @Test
    void filesReachTheProcessWithoutBeingWrittenToDisk() throws Exception {
        List<TaskFile> files = List.of(SampleFiles.secret("db", "db", "0", 0400, "planted-secret"),
                SampleFiles.config("site", "etc/site", "planted-config"),
                SampleFiles.envSecret("token", "TOKEN", "planted-token\n"));
        TaskFileMounts mounts =
                TaskFileMounts.in(SharedMemoryDirectory.directory(UUID.randomUUID().toString()).orElseThrow());
        Files.createDirectories(directory.resolve("images/box/1"));
        Files.writeString(directory.resolve("images/box/1/image.json"), "{}");
        String script = "read -r a <$CREDENTIALS_DIRECTORY/db; read -r b <$CREDENTIALS_DIRECTORY/etc/site;"
                + " [ \"$a$b$TOKEN\" = planted-secretplanted-configplanted-token ] && echo found";
        ContainerRequest request = new ContainerRequest("t1", "s", "web", 1, 1, TaskSpec.newBuilder()
                .setContainer(ContainerSpec.newBuilder().setImage("box:1").addAllCommand(
                        List.of("/bin/sh", "-c", script)))
                .build(), Optional.empty(), files, Optional.empty(), List.of(), NetworkAttachments.NONE);
        try (ProcessRuntime runtime =
                new ProcessRuntime(directory.resolve("images"), directory.resolve("tasks"), "1", Optional.of(mounts))) {
            ContainerRef container = runtime.prepare(SCOPE, request).container();
            runtime.start(container, files, NetworkAttachments.NONE);
            runtime.await(container);
            assertThat(runtime.logs(container, 5)).containsExactly("found");
            assertThat(mounts.directoryOf("t1")).isDirectory();
            try (Stream<Path> written = Files.walk(directory)) {
                assertThat(written.filter(Files::isRegularFile).toList()).isNotEmpty()
                        .noneMatch(file -> contains(file, "planted-"));
            }
            runtime.remove(container);
            assertThat(mounts.directoryOf("t1")).doesNotExist();
        }
        assertThat(mounts.root()).doesNotExist();
    }

    /** The task discards its environment, as servers do that set their process title. */
    @Test
    void execGetsTheSecretVariablesFromARestartedAgent() throws Exception {
        List<TaskFile> files = List.of(SampleFiles.envSecret("token", "TOKEN", "planted-token\n"),
                SampleFiles.envSecret("other", "OTHER", "planted other"));
        Files.createDirectories(directory.resolve("images/box/1"));
        Files.writeString(directory.resolve("images/box/1/image.json"), "{}");
        ContainerSpec.Builder spec = ContainerSpec.newBuilder().setImage("box:1")
                .addAllCommand(List.of("/usr/bin/env", "-i", "/bin/sh", "-c", "echo ready; exec sleep 1000"));
        ContainerRequest request =
                new ContainerRequest("t1", "s", "web", 1, 1, TaskSpec.newBuilder().setContainer(spec).build(),
                        Optional.empty(), files, Optional.empty(), List.of(), NetworkAttachments.NONE);
        ContainerRef container;
        try (ProcessRuntime runtime = newRuntimeWithoutFiles()) {
            container = runtime.prepare(SCOPE, request).container();
            runtime.start(container, files, NetworkAttachments.NONE);
        }
        try (ProcessRuntime restarted = newRuntimeWithoutFiles()) {
            try {
                await().atMost(Duration.ofSeconds(20)).until(() -> restarted.logs(container, 1).contains("ready"));

                assertThat(TaskAccessContract.outputOf(restarted, container, "echo $TOKEN+$OTHER", "OTHER=mine"))
                        .isEqualTo("planted-token+mine\n");
            } finally {
                restarted.remove(container);
            }
        }
    }

    private ProcessRuntime newRuntimeWithoutFiles() throws Exception {
        return new ProcessRuntime(directory.resolve("images"), directory.resolve("tasks"), "1", Optional.empty());
    }

    private static boolean contains(Path file, String text) {
        try {
            return !file.endsWith("image.json")
                    && new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1)
                            .replace("planted-secretplanted-configplanted-token", "").contains(text);
        } catch (java.io.IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aVariableLosesOnlyItsTrailingLineBreaks() throws ContainerRuntimeException {
        String value = "\n".repeat(500_000) + "x";
        assertThat(ProcessSecrets.of(List.of(SampleFiles.envSecret("db", "DB", value + "\r\n\n"))).variables())
                .containsEntry("DB", value);
    }

    static Stream<Arguments> unsupportedFiles() {
        return Stream.of(
                Arguments.of(List.of(SampleFiles.secret("db", "/etc/db", "0", 0400, "x")),
                        "secret db: target /etc/db is not supported for a plain process"),
                Arguments.of(
                        List.of(SampleFiles.secret("db", "db", "0", 0400, "x"), SampleFiles.config("db", "db", "x")),
                        "config db: another file is called db"),
                Arguments.of(List.of(SampleFiles.envSecret("db", "DB", "a\0b")), "secret db is not text"));
    }

    @ParameterizedTest
    @MethodSource("unsupportedFiles")
    void rejectsUnsupportedFilesByName(List<TaskFile> files, String message) {
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> ProcessSecrets.of(files))
                .withMessageStartingWith(message);
    }
}
