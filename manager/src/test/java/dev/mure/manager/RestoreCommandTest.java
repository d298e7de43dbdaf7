package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.backup.BackupWriter;
import dev.mure.backup.Passphrase;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.lifecycle.join.ManagerCertificate;
import dev.mure.manager.replication.backup.BackupContent;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.trust.Credentials;
import dev.mure.v1.BackupHeader;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterTrust;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Tag("raft")
class RestoreCommandTest {

    private static final Passphrase PASSPHRASE = Passphrase.of("test", "correct horse");

    @TempDir
    Path dir;
    private Path data = Path.of("");
    private Path file = Path.of("");

    @BeforeEach
    void createBackup() throws IOException {
        data = dir.resolve("data");
        file = dir.resolve("backup");
        writeBackup(InMemoryManager.TRUST.toClusterTrust(), Optional.empty());
    }

    @Test
    void saysThatABackupLacksTheContentOfPushedImages() {
        file = Path.of("src/test/resources/stored/level-11.mure");
        assertThat(restore("--check").out()).contains("Images:     1 pushed, without their content");
    }

    @Test
    void restoresAManagerWithACertificateFromTheOriginalCa() throws Exception {
        ManagerRun run = restore("--raft-port", "4711");
        assertThat(run.exitCode()).as("%s", run).isZero();
        String nodeId = DataDirectory.open(data).nodeId(new SecureRandom());
        assertThat(run.out()).startsWith("Cluster:    " + InMemoryManager.CLUSTER_ID
                + "\nTaken:      2023-11-14T22:13:20Z at index 1 by Mure 9\nHolds:      0 nodes, 0 services, 0"
                + " tasks\nPassphrase: none, the backup is not encrypted\n")
                .contains("Restored as manager " + nodeId);
        Credentials credentials = ManagerCertificate.require(DataDirectory.open(data));
        assertThat(credentials.identity().nodeId()).isEqualTo(nodeId);
        assertThat(credentials.root().encoded()).isEqualTo(InMemoryManager.TRUST.authority.root().encoded());
        RaftIdentity identity = RaftIdentity.load(RaftSettings.of(data, "127.0.0.1", 4711, "127.0.0.1:4711"))
                .orElseThrow();
        assertThat(identity.clusterId()).isEqualTo(InMemoryManager.CLUSTER_ID);
        assertThat(identity.peerId()).startsWith(nodeId + "-");
    }

    /** The manager service runs as its own user, but root runs these commands. */
    @Test
    @EnabledIfSystemProperty(named = "user.name", matches = "root")
    void restoreAndRecoverPreserveTheDirectoryOwner() throws IOException {
        UserPrincipal owner = dir.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
        Files.setOwner(Files.createDirectory(data), owner);

        assertThat(restore().exitCode()).isZero();
        assertThat(ownersIn(data)).containsExactly(owner);
        // A single manager has nothing to recover, but inspecting its log still writes files.
        assertThat(ManagerRun.of(List.of("recover", "--data-dir", data.toString())).err())
                .contains("leads the cluster");
        assertThat(ownersIn(data)).containsExactly(owner);
    }

    private static Set<UserPrincipal> ownersIn(Path directory) throws IOException {
        Set<UserPrincipal> owners = new HashSet<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                owners.add(Files.getOwner(file));
            }
        }
        return owners;
    }

    @Test
    void checkChangesNothing() {
        ManagerRun run = restore("--check");
        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).endsWith("The backup is intact.\n");
        assertThat(data).doesNotExist();
    }

    @Test
    void restoresAPassphraseProtectedBackup() throws IOException {
        writeBackup(InMemoryManager.TRUST.toClusterTrust(), Optional.of(PASSPHRASE));
        Path right = Files.writeString(dir.resolve("right"), "correct horse\n");
        Path wrong = Files.writeString(dir.resolve("wrong"), "correct house\n");
        assertRejected(restore(), "is encrypted with a passphrase: specify its file with --passphrase-file");
        assertRejected(restore("--passphrase-file", wrong.toString()), "the passphrase is wrong");
        assertRejected(restore("--passphrase"), "there is none: use --passphrase-file");
        assertThat(restore("--passphrase-file", right.toString()).exitCode()).isZero();
    }

    @Test
    void rejectsAnInvalidBackup() throws IOException {
        byte[] intact = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(intact, intact.length - 1));
        assertRejected(restore(), file + " is damaged or truncated: its checksum is wrong");
        Files.writeString(file, "something else, but as long as a backup may well be if it is a small one");
        assertRejected(restore(), file + " is not a backup of a Mure cluster");
        Files.delete(file);
        assertRejected(restore(), file + " does not exist or is not a file");
        writeBackup(ClusterTrust.getDefaultInstance(), Optional.empty());
        assertRejected(restore(), "does not contain a certificate authority");
    }

    @Test
    void rejectsANonEmptyDirectory() throws IOException {
        Files.createDirectories(data);
        Path existing = Files.writeString(data.resolve("kept"), "kept");
        ManagerRun run = restore();
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).isEqualTo(
                "mure manager: " + data + " is not empty: specify an empty directory with --data-dir\n");
        assertThat(data.toFile().list()).containsExactly("kept");
        Files.delete(existing);
        assertThat(restore().exitCode()).isZero();
    }

    @Test
    void reportsUsageErrorsInOneLine() {
        assertThat(restore("--raft-port", "0").exitCode()).isEqualTo(125);
        assertThat(restore("--wait-for-agents", "-1").err())
                .isEqualTo("mure manager: --wait-for-agents -1 must be from 0 to 604800 seconds\n");
        assertThat(restore("--passphrase", "--passphrase-file", "x").exitCode()).isEqualTo(125);
        assertThat(data).doesNotExist();
    }

    private void assertRejected(ManagerRun run, String message) {
        assertThat(run.exitCode()).as("%s", run).isEqualTo(1);
        assertThat(run.err()).startsWith("mure manager: ").contains(message).hasLineCount(1);
        assertThat(data).doesNotExist();
    }

    private ManagerRun restore(String... flags) {
        List<String> arguments = new ArrayList<>(List.of("restore", file.toString(), "--data-dir", data.toString()));
        arguments.addAll(List.of(flags));
        return ManagerRun.of(arguments);
    }

    private void writeBackup(ClusterTrust trust, Optional<Passphrase> passphrase) throws IOException {
        ClusterState state = Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder()
                .addMutations(Mutation.newBuilder()
                        .setPutCluster(
                                Cluster.newBuilder().setId(InMemoryManager.CLUSTER_ID).setEpoch(1).setTrust(trust)))
                .build()).state();
        BackupHeader header = BackupContent.header(state, Instant.ofEpochSecond(1_700_000_000), "9");
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        BackupContent.write(state, content);
        try (BackupWriter writer = BackupWriter.create(file, header, passphrase, new SecureRandom())) {
            writer.write(ByteString.copyFrom(content.toByteArray()));
            writer.commit();
        }
    }
}
