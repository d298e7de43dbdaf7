package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.FreePorts;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.ExtractOrder;
import dev.mure.v1.ListSnapshots;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests with the real restic, and rclone as an S3 server. */
abstract class ResticTestBase extends VolumeTestBase {

    static final BackupRepository LOCAL = BackupRepository.newBuilder().setPassword("local-password").build();

    final List<Process> processes = new ArrayList<>();

    @BeforeEach
    void requireRestic() {
        require(InstalledTool.restic(searchPath).problem());
    }

    @AfterEach
    void stopProcesses() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    VolumeOrder extract(BackupRepository repository, String snapshot) {
        return order()
                .setExtract(
                        ExtractOrder.newBuilder().setVolume(VOLUME).setRepository(repository).setSnapshotId(snapshot))
                .build();
    }

    static AgentResponse list(AgentNode node, BackupRepository repository) throws Exception {
        return node.query(AgentQuery.newBuilder()
                .setListSnapshots(ListSnapshots.newBuilder().setVolume(VOLUME).setRepository(repository)));
    }

    static VolumeSnapshot snapshot(VolumeResult result) {
        assertThat(result.getSnapshotsList()).extracting(SnapshotResult::getError).containsOnly("");
        return result.getSnapshots(0).getSnapshot();
    }

    /** Starts a restic that holds a lock. */
    Process holdLock(Path repository) throws Exception {
        return holdLock(repository, LOCAL.getPassword());
    }

    Process holdLock(Path repository, String password) throws Exception {
        Files.createDirectories(repository.resolve("locks"));
        ProcessBuilder builder =
                new ProcessBuilder("restic", "--no-cache", "-r", repository.toString(), "backup", "--stdin");
        builder.environment().put("RESTIC_PASSWORD", password);
        Process restic = builder.start();
        processes.add(restic);
        await().atMost(TIMEOUT).until(() -> sh(repository, "ls locks").matches("[0-9a-f]{64}\n"));
        return restic;
    }

    static BackupRepository s3(String address) {
        return BackupRepository.newBuilder().setS3(address).setAccessKeyId("key-id").setSecretAccessKey("key-secret")
                .setPassword("s3-password").build();
    }

    static Path tool(String name) {
        Path tool = Path.of(System.getenv().getOrDefault("MURE_TEST_TOOLS", "/var/tmp/mure-peers"), "bin", name);
        require(Files.exists(tool) ? "" : name + " is not installed: run integration-tests/install-tools");
        return tool;
    }

    BackupRepository startS3(String... options) throws Exception {
        Path rclone = tool("rclone");
        int port = FreePorts.next();
        Path log = directory.resolve("rclone.log");
        Files.createDirectories(directory.resolve("s3/bucket"));
        List<String> command = new ArrayList<>(List.of(rclone.toString(), "serve", "s3", "--config", "/dev/null",
                "--dir-cache-time", "100ms", "--addr", "127.0.0.1:" + port, "--auth-key", "key-id,key-secret",
                directory.resolve("s3").toString()));
        command.addAll(List.of(options));
        processes.add(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start());
        await().atMost(TIMEOUT).until(() -> Files.readString(log).contains(":" + port));
        return s3("http://127.0.0.1:" + port + "/bucket/prefix");
    }
}
