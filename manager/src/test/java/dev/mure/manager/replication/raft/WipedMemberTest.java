package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.node.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests members with missing data. A member that lost its disk and rejoined under its old id might never catch up, and
 * might vote twice.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class WipedMemberTest {

    @TempDir
    Path dir;

    @Test
    void aMemberWithoutItsLogFailsToStartAndJoinsUnderANewId() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            cluster.commit("a", "alpha");
            RaftMember wiped = cluster.followers().getFirst();
            RaftSettings settings = cluster.settingsOf(wiped);
            cluster.stop(wiped);
            Directories.deleteTree(settings.raftDir());

            assertThatThrownBy(() -> cluster.restart(wiped)).isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("raft-meta")
                    .hasMessageContaining("join as a new manager");
            assertThatThrownBy(
                    () -> RaftBootstrap.join(settings, TestCluster.CLUSTER_ID, wiped.identity().groupId(), "n",
                            TestCluster.plaintextEnvironment()))
                    .isInstanceOf(RaftStartException.class);
            assertThatThrownBy(
                    () -> RaftBootstrap.initialise(settings, "another", "n", TestCluster.plaintextEnvironment()))
                    .isInstanceOf(RaftStartException.class);
            assertThat(settings.raftDir()).doesNotExist();

            cluster.remove(wiped);
            Directories.deleteTree(settings.dataDir());
            RaftMember replacement = cluster.startJoiner("n9");
            cluster.admit(replacement);
            assertThat(replacement.peerId()).isNotEqualTo(wiped.peerId());
            assertThat(cluster.commitWithRetry("b", "beta").stateIndex()).isGreaterThanOrEqualTo(2);
            cluster.awaitConvergence();
        }
    }

    @Test
    void rejectsALogWithoutAnIdentity() throws Exception {
        RaftSettings settings;
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            settings = cluster.settingsOf(cluster.leader());
        }
        Files.delete(settings.dataDir().resolve("raft-identity"));
        assertThatThrownBy(() -> RaftIdentity.load(settings)).isInstanceOf(RaftStartException.class)
                .hasMessageContaining("raft-identity is missing");
        assertThatThrownBy(() -> RaftBootstrap.initialise(settings, "another", "n", TestCluster.plaintextEnvironment()))
                .isInstanceOf(RaftStartException.class);
        assertThat(settings.raftDir()).isNotEmptyDirectory();
    }

    @Test
    void rejectsACorruptIdentity() throws Exception {
        RaftSettings settings = TestCluster.settings(dir, FreePorts.next());
        Files.writeString(dir.resolve("raft-identity"), "cluster=c\ngroup=no uuid\npeer=p\n");
        assertThatThrownBy(() -> RaftIdentity.load(settings)).isInstanceOf(RaftStartException.class)
                .hasMessageContaining("damaged");
        Files.writeString(dir.resolve("raft-identity"), "cluster=c\n");
        assertThatThrownBy(() -> RaftIdentity.load(settings)).isInstanceOf(RaftStartException.class)
                .hasMessageContaining("group");
    }

    @Test
    void restartsAnInterruptedInitialization() throws Exception {
        RaftSettings settings = TestCluster.settings(dir, FreePorts.next());
        RaftIdentity.beginCreation(settings);
        Files.createDirectories(settings.raftDir().resolve("half").resolve("current"));
        assertThat(RaftIdentity.load(settings)).isEmpty();
        try (RaftMember member = RaftBootstrap.initialise(settings, "c", "n", TestCluster.plaintextEnvironment())) {
            assertThat(RaftIdentity.load(settings)).contains(member.identity());
        }
        assertThat(settings.raftDir().resolve("half")).doesNotExist();
        assertThat(dir.resolve("raft-identity.forming")).doesNotExist();
    }
}
