package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Order(1)
@Timeout(120)
@Tag("long-3")
class ForcedRecoveryTest {

    @TempDir
    Path dir;

    @Test
    void aClusterOfOneGoesOnWithTheWholeState() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            cluster.commit("a", "alpha");
            cluster.commit("b", "beta");
            cluster.awaitEqual();
            RaftMember survivor = cluster.followers().getFirst();
            RaftSettings settings = cluster.settingsOf(survivor);
            List.copyOf(cluster.members()).forEach(cluster::stop);
            cluster.network().heal();

            ForcedRecovery.Survivor seen = ForcedRecovery.inspect(settings, cluster.environment());
            assertThat(seen.voters()).hasSize(3);
            assertThat(seen.lastIndex()).isPositive();
            assertThat(seen.lastTerm()).isPositive();
            assertThat(ForcedRecovery.hasMarker(settings)).isFalse();
            assertThat(ForcedRecovery.forceNewCluster(settings, settings, cluster.environment())).isEqualTo(seen);

            RaftMember alone = cluster.restart(survivor);
            TestCluster.awaitTrue("it leads", () -> alone.openTerm().isPresent());
            assertThat(alone.peerId()).isEqualTo(survivor.peerId());
            assertThat(alone.voters()).extracting(Voter::peerId).containsExactly(alone.peerId());
            assertThat(alone.feed().current().node("a")).isPresent();
            assertThat(alone.feed().current().node("b")).isPresent();
            assertThat(alone.isRecoveryPending()).isTrue();
            alone.clearRecoveryMarker();
            assertThat(alone.isRecoveryPending()).isFalse();

            assertThat(cluster.commitSurely("c", "gamma").stateIndex()).isEqualTo(3);
            List.copyOf(cluster.members()).stream().filter(member -> member != alone).forEach(cluster::forget);
            RaftMember joined = cluster.joiner("n9");
            cluster.admit(joined);
            cluster.awaitEqual();
        }
    }

    @Test
    void theOnlyMemberMovesToAnotherAddress() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            cluster.commit("a", "alpha");
            RaftMember member = cluster.leader();
            RaftSettings before = cluster.settingsOf(member);
            cluster.stop(member);
            RaftSettings after = TestCluster.settings(before.dataDir(), TestCluster.freePort());

            assertThatThrownBy(() -> RaftBootstrap.restart(after, cluster.environment()))
                    .hasMessageContaining("recover --force-new-cluster --advertise");
            assertThatThrownBy(() -> ForcedRecovery.forceNewCluster(before, before, cluster.environment()))
                    .hasMessageContaining("there is nothing to recover");
            ForcedRecovery.forceNewCluster(before, after, cluster.environment());

            assertThat(RaftIdentity.addressIn(before.dataDir())).contains(after.advertisedAddress());
            try (RaftMember moved = RaftBootstrap.restart(after, cluster.environment())) {
                TestCluster.awaitTrue("it leads", () -> moved.openTerm().isPresent());
                assertThat(moved.feed().current().node("a")).isPresent();
                assertThat(moved.hasMoved()).isTrue();
            }
        }
    }

    @Test
    void aClusterWithALeaderIsLeftAlone() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember stopped = cluster.followers().getFirst();
            RaftSettings settings = cluster.settingsOf(stopped);
            cluster.stop(stopped);
            cluster.network().heal();

            assertThatThrownBy(() -> ForcedRecovery.forceNewCluster(settings, settings, cluster.environment()))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("leads the cluster: there is nothing to recover");
            assertThat(cluster.restart(stopped).voters()).hasSize(3);
        }
    }
}
