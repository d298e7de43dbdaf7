package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.backup.BackupReader;
import dev.mure.backup.Passphrase;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.BackUpClusterResponse;
import dev.mure.v1.BackupHeader;
import dev.mure.v1.RecordClusterBackupResponse;
import dev.mure.v1.RecordRefusedBackupResponse;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SwarmBackupTest extends TestWithManager {

    private static final BackUpClusterResponse HEADER = BackUpClusterResponse.newBuilder().setHeader(BackupHeader
            .newBuilder().setClusterId("c1").setIndex(17).setNodes(3).setServices(2).setTasks(5)).build();

    private static BackUpClusterResponse chunk(String text) {
        return BackUpClusterResponse.newBuilder().setContent(ByteString.copyFromUtf8(text)).build();
    }

    @Test
    void savesTheWholeStreamInPlaintextOnRequest() throws IOException {
        manager.respond("RecordClusterBackup", RecordClusterBackupResponse.getDefaultInstance());
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("the "), chunk("state")), "{}"));
        Path file = directory.resolve("b");
        CliRun run = mure("swarm", "backup", "--plaintext", file.toString());
        assertThat(run).isEqualTo(new CliRun(ExitCode.OK,
                "Saved the state at index 17: 3 nodes, 2 services, 5 tasks.\n", ""));
        assertThat(content(file, Optional.empty())).isEqualTo("the state");
        assertThat(files()).containsExactly("b", "mure.sock");
    }

    @Test
    void encryptsWithThePassphraseFromAFile() throws IOException {
        manager.respond("RecordClusterBackup", RecordClusterBackupResponse.getDefaultInstance());
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("the state")), "{}"));
        Path passphraseFile = Files.writeString(directory.resolve("p"), "correct horse\n");
        Path file = directory.resolve("b");
        CliRun run = mure("swarm", "backup", "--passphrase-file", passphraseFile.toString(), file.toString());
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err()).isEmpty();
        assertThat(content(file, Optional.of(Passphrase.ofFile(passphraseFile)))).isEqualTo("the state");
    }

    @Test
    void withoutAPassphraseItWritesNothingAndTellsTheCluster() throws IOException {
        manager.respond("RecordRefusedBackup", StubHttpManager.ok(RecordRefusedBackupResponse.getDefaultInstance()));
        Path file = Files.writeString(directory.resolve("b"), "old");

        assertThat(mure("swarm", "backup", "--force", file.toString())).isEqualTo(new CliRun(ExitCode.FAILURE, "",
                "mure: no backup was taken, because it has no passphrase: add --passphrase-file FILE, use a terminal,"
                        + " or add --plaintext to store all secrets unencrypted\n"));

        assertThat(file).hasContent("old");
        assertThat(files()).containsExactly("b", "mure.sock");
        assertThat(manager.requests()).extracting(StubHttpManager.Request::method)
                .containsExactly("RecordRefusedBackup");
    }

    @Test
    void saysSoIfTheClusterCannotRecordTheRefusal() throws IOException {
        manager.respond("RecordRefusedBackup", StubHttpManager.error(400, "failed_precondition", "not now"));

        CliRun run = mure("swarm", "backup", directory.resolve("b").toString());

        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).contains("'mure explain' may not report the missing backup: not now",
                "no backup was taken");
        assertThat(files()).containsExactly("mure.sock");
    }

    @Test
    void restartsWhenTheStreamBreaks() throws IOException {
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("hal")), ""))
                .respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("the state")), "{}"));
        Path file = directory.resolve("b");
        assertThat(mure("swarm", "backup", "--plaintext", file.toString()).exitCode()).isEqualTo(ExitCode.OK);
        assertThat(content(file, Optional.empty())).isEqualTo("the state");
    }

    @Test
    void leavesNoFileIfNoStreamCompletes() throws IOException {
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("hal")), ""));
        CliRun run = mure("swarm", "backup", "--plaintext", directory.resolve("b").toString());
        assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(run.err()).startsWith("mure: no manager at ").contains("sent the complete state within 30 seconds")
                .hasLineCount(1);
        assertThat(files()).containsExactly("mure.sock");
    }

    @Test
    void reportsARejectionOrLostQuorumWithoutRetrying() throws IOException {
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(),
                "{\"error\":{\"code\":\"resource_exhausted\",\"message\":\"this manager is already serving 4"
                        + " backups\"}}"))
                .respond("BackUpCluster", StubHttpManager.stream(List.of(),
                        "{\"error\":{\"code\":\"unavailable\",\"message\":\"2 of 3 managers are unreachable\",\"details\":"
                                + "[{\"type\":\"mure.v1.QuorumLost\",\"value\":\"\"}]}}"));
        assertThat(mure("swarm", "backup", "--plaintext", directory.resolve("b").toString()))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: this manager is already serving 4 backups\n"));
        assertThat(mure("swarm", "backup", "--plaintext", directory.resolve("b").toString()))
                .isEqualTo(new CliRun(ExitCode.UNREACHABLE, "", "mure: 2 of 3 managers are unreachable\n"));
        assertThat(manager.requests()).hasSize(2);
    }

    @Test
    void doesNotReplaceAFileUnlessForced() throws IOException {
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("new")), "{}"));
        Path file = Files.writeString(directory.resolve("b"), "old");
        assertThat(mure("swarm", "backup", "--plaintext", file.toString()))
                .isEqualTo(
                        new CliRun(ExitCode.FAILURE, "", "mure: " + file + " already exists: --force overwrites it\n"));
        assertThat(file).hasContent("old");
        assertThat(mure("swarm", "backup", "--plaintext", "--force", file.toString()).exitCode())
                .isEqualTo(ExitCode.OK);
        assertThat(content(file, Optional.empty())).isEqualTo("new");
    }

    @Test
    void rejectsInvalidInputBeforeSendingARequest() throws IOException {
        Path shortPassphrase = Files.writeString(directory.resolve("p"), "short");
        String file = directory.resolve("b").toString();
        assertThat(mure("swarm", "backup").err()).startsWith("mure: missing argument: FILE");
        assertThat(mure("swarm", "backup", directory.toString()).err())
                .isEqualTo("mure: " + directory + " is a directory: specify a file\n");
        assertThat(mure("swarm", "backup", "--passphrase-file", shortPassphrase.toString(), file).err()).isEqualTo(
                "mure: --passphrase-file " + shortPassphrase + ": a passphrase must have at least 8 characters\n");
        assertThat(mure("swarm", "backup", "--passphrase", "--passphrase-file", "x", file).exitCode())
                .isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(mure("swarm", "backup", "--plaintext", "--passphrase-file", "x", file).exitCode())
                .isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void reportsAnUnwritableFile() throws IOException {
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("state")), "{}"));
        Path file = directory.resolve("nosuch").resolve("b");
        CliRun run = mure("swarm", "backup", "--plaintext", file.toString());
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).isEqualTo("mure: " + file + " can't be written: its directory does not exist\n");
        assertThat(manager.requests()).extracting(StubHttpManager.Request::method).containsExactly("BackUpCluster");
    }

    @Test
    void recordsASavedBackupAndOnlyWarnsIfThatFails() throws IOException {
        manager.respond("BackUpCluster", StubHttpManager.stream(List.of(HEADER, chunk("state")), "{}"))
                .respond("RecordClusterBackup", StubHttpManager.error(400, "failed_precondition", "not now"));
        Path file = directory.resolve("b");

        CliRun run = mure("swarm", "backup", "--plaintext", file.toString());

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err()).endsWith("the backup is complete, but the metrics may not show its time: not now\n");
        assertThat(content(file, Optional.empty())).isEqualTo("state");
    }

    private static String content(Path file, Optional<Passphrase> passphrase) throws IOException {
        try (InputStream in = BackupReader.open(file).openContent(passphrase)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(path -> String.valueOf(path.getFileName())).sorted().toList();
        }
    }
}
