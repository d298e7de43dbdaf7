package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RecoveryMarker;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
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

    /** A crash leaves these files if the membership of a received snapshot is stored, but the snapshot is not. */
    @Test
    void recoversAMemberWhoseStoredMembershipIsAheadOfItsLog() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 2)) {
            RaftMember survivor = cluster.followers().getFirst();
            RaftSettings settings = cluster.settingsOf(survivor);
            cluster.commitWithRetry("a", "alpha");
            cluster.awaitConvergence();
            List.copyOf(cluster.members()).forEach(cluster::stop);
            LogEntryProto stored = VotersFile.configuration(settings, survivor.identity()).orElseThrow();
            VotersFile.write(settings, survivor.identity(), TermIndex.valueOf(stored.getTerm(), 1_000),
                    stored.getConfigurationEntry());
            // Otherwise the replay of the log would store the log's memberships again.
            Files.delete(AppliedIndexFile.path(settings));

            ForcedRecovery.forceNewCluster(settings, settings, cluster.environment());

            RaftMember recovered = cluster.restart(survivor);
            assertThat(recovered.voters()).extracting(Voter::peerId).containsExactly(recovered.peerId());
            cluster.commitWithRetry("b", "beta");
            assertThat(recovered.feed().current().node("a")).isPresent();
        }
    }

    @Test
    void aRecoveryThatCannotBeWrittenLeavesNoMarker() throws Exception {
        assumeTrue(FillableDisk.IS_SUPPORTED, "needs root");
        try (FillableDisk disk = FillableDisk.mount(dir.resolve("m0").resolve("raft"));
                TestCluster cluster = TestCluster.of(dir, 2)) {
            RaftSettings settings = cluster.settingsOf(cluster.members().getFirst());
            List.copyOf(cluster.members()).forEach(cluster::stop);
            Files.delete(AppliedIndexFile.path(settings));
            // The marker is on another file system than the membership.
            disk.fill(FillableDisk.Lack.BLOCKS, 0);

            assertThatThrownBy(() -> ForcedRecovery.forceNewCluster(settings, settings, cluster.environment()))
                    .hasMessageContainingAll("can't write to", "No space left on device");

            assertThat(new RecoveryMarker(settings).exists()).isFalse();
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
