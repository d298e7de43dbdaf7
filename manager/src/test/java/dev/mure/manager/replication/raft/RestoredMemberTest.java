package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotFilesTest;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.state.store.ClusterState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RestoredMemberTest {

    @TempDir
    Path dir;

    @Test
    void aRestoredStateStartsANewGroupThatOthersJoin() throws Exception {
        ClusterState saved = SnapshotFilesTest.state(120);
        try (TestCluster cluster = new TestCluster(dir)) {
            RaftMember first = cluster.restored(saved);
            TestCluster.awaitTrue("the member is the leader", () -> first.openTerm().isPresent());
            assertThat(first.identity().clusterId()).isEqualTo(TestCluster.CLUSTER_ID);
            assertThat(first.voters()).extracting(Voter::peerId).containsExactly(first.peerId());
            assertThat(TestCluster.contents(first.feed().current())).isEqualTo(TestCluster.contents(saved));
            assertThat(cluster.commitWithRetry("c", "gamma").stateIndex()).isEqualTo(saved.index() + 1);

            cluster.grow(3);
            cluster.awaitConvergence();
            assertThat(cluster.commitWithRetry("d", "delta").stateIndex()).isEqualTo(saved.index() + 2);
            cluster.awaitConvergence();

            for (RaftMember member : List.copyOf(cluster.members())) {
                cluster.stop(member);
            }
            cluster.network().heal();
            cluster.restartStopped();
            assertThat(cluster.commitWithRetry("e", "epsilon").stateIndex()).isEqualTo(saved.index() + 3);
            cluster.awaitConvergence();
            assertThat(cluster.leader().voters()).hasSize(3);
        }
    }

    @Test
    void everyRestoreCreatesNewGroupAndPeerIds() throws Exception {
        RaftIdentity firstIdentity =
                RestoredMember.write(TestCluster.settings(dir.resolve("1"), 1), TestKeys.fresh(), "c", "n",
                        ClusterState.empty());
        RaftIdentity secondIdentity =
                RestoredMember.write(TestCluster.settings(dir.resolve("2"), 1), TestKeys.fresh(), "c", "n",
                        ClusterState.empty());
        assertThat(firstIdentity.groupId()).isNotEqualTo(secondIdentity.groupId());
        assertThat(firstIdentity.peerId()).isNotEqualTo(secondIdentity.peerId());
        assertThat(RaftIdentity.load(TestCluster.settings(dir.resolve("1"), 1))).contains(firstIdentity);
    }

    @Test
    void rejectsADirectoryThatBelongsToAMember() throws Exception {
        RaftSettings settings = TestCluster.settings(dir.resolve("1"), 1);
        RaftIdentity before = RestoredMember.write(settings, TestKeys.fresh(), "c", "n", ClusterState.empty());
        assertThatThrownBy(() -> RestoredMember.write(settings, TestKeys.fresh(), "c", "n", ClusterState.empty()))
                .isInstanceOf(RaftStartException.class).hasMessageContaining("belongs to a cluster already");
        assertThat(RaftIdentity.load(settings)).contains(before);
    }
}
