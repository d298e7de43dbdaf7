package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RecoveryMarker;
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
@Tag("long")
@Tag("raft")
class ForcedRecoveryTest {

    @TempDir
    Path dir;

    @Test
    void aSurvivorFormsASingleMemberClusterWithTheFullState() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            cluster.commit("a", "alpha");
            cluster.commit("b", "beta");
            cluster.awaitConvergence();
            RaftMember survivor = cluster.followers().getFirst();
            RaftSettings settings = cluster.settingsOf(survivor);
            List.copyOf(cluster.members()).forEach(cluster::stop);
            cluster.network().heal();

            ForcedRecovery.Survivor inspection = ForcedRecovery.inspect(settings, cluster.environment());
            assertThat(inspection.voters()).hasSize(3);
            assertThat(inspection.lastIndex()).isPositive();
            assertThat(inspection.lastTerm()).isPositive();
            assertThat(new RecoveryMarker(settings).exists()).isFalse();
            assertThat(ForcedRecovery.forceNewCluster(settings, settings, cluster.environment())).isEqualTo(inspection);

            RaftMember recovered = cluster.restart(survivor);
            TestCluster.awaitTrue("the member is the leader", () -> recovered.openTerm().isPresent());
            assertThat(recovered.peerId()).isEqualTo(survivor.peerId());
            assertThat(recovered.voters()).extracting(Voter::peerId).containsExactly(recovered.peerId());
            assertThat(recovered.feed().current().node("a")).isPresent();
            assertThat(recovered.feed().current().node("b")).isPresent();
            assertThat(recovered.recoveryMarker().exists()).isTrue();
            recovered.recoveryMarker().delete();
            assertThat(recovered.recoveryMarker().exists()).isFalse();

            assertThat(cluster.commitWithRetry("c", "gamma").stateIndex()).isEqualTo(3);
            List.copyOf(cluster.members()).stream().filter(member -> member != recovered).forEach(cluster::remove);
            RaftMember joined = cluster.startJoiner("n9");
            cluster.admit(joined);
            cluster.awaitConvergence();
        }
    }

    @Test
    void theOnlyMemberMovesToAnotherAddress() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            cluster.commit("a", "alpha");
            RaftMember member = cluster.leader();
            RaftSettings before = cluster.settingsOf(member);
            cluster.stop(member);
            RaftSettings after = TestCluster.settings(before.dataDir(), FreePorts.next());

            assertThatThrownBy(() -> RaftBootstrap.restart(after, cluster.environment()))
                    .hasMessageContaining("recover --force-new-cluster --advertise");
            assertThatThrownBy(() -> ForcedRecovery.forceNewCluster(before, before, cluster.environment()))
                    .hasMessageContaining("there is nothing to recover");
            ForcedRecovery.forceNewCluster(before, after, cluster.environment());

            assertThat(RaftIdentity.addressIn(before.dataDir())).contains(after.advertisedAddress());
            try (RaftMember moved = RaftBootstrap.restart(after, cluster.environment())) {
                TestCluster.awaitTrue("the member is the leader", () -> moved.openTerm().isPresent());
                assertThat(moved.feed().current().node("a")).isPresent();
                assertThat(moved.recoveryMarker().hasMoved()).isTrue();
            }
        }
    }

    @Test
    void rejectsRecoveryWhileTheClusterHasALeader() throws Exception {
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
