package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("long")
@Tag("raft")
class VoterChangesTest {

    @TempDir
    Path dir;

    @Test
    void serializesConcurrentAdmissions() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            cluster.commit("a", "before they came");
            RaftMember leader = cluster.leader();
            RaftMember first = cluster.startJoiner("n1");
            RaftMember second = cluster.startJoiner("n2");
            assertThat(first.isVoter(first.peerId())).isFalse();
            assertThat(leader.isVoter(first.peerId())).isFalse();
            try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
                for (Future<?> admission : List.of(executor.submit(() -> admit(cluster, first)),
                        executor.submit(() -> admit(cluster, second)))) {
                    admission.get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                }
            }
            admit(cluster, first);
            assertThat(leader.voters()).extracting(Voter::peerId)
                    .containsExactlyInAnyOrder(leader.peerId(), first.peerId(), second.peerId());
            assertThat(leader.voters()).extracting(Voter::address)
                    .contains(cluster.settingsOf(second).advertisedAddress());
            cluster.awaitConvergence();

            assertThatThrownBy(() -> first.voterChanges().admit(new Voter("x", "127.0.0.1:1"), Duration.ofSeconds(1)))
                    .isInstanceOf(NotLeaderException.class);
            // Ratis would treat this as no change and report success.
            assertThatThrownBy(
                    () -> leader.voterChanges().admit(new Voter(first.peerId(), "127.0.0.1:1"), Duration.ofSeconds(1)))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("can't move");
        }
    }

    @Test
    void anUnreachableMemberIsNotAdmittedAndTheClusterKeepsWorking() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, settings -> settings,
                properties -> RaftServerConfigKeys.setStagingTimeout(properties,
                        TimeDuration.valueOf(2, TimeUnit.SECONDS)))
                .grow(2)) {
            RaftMember leader = cluster.leader();
            String unusedAddress = "127.0.0.1:" + FreePorts.next();
            assertThatThrownBy(
                    () -> leader.voterChanges().admit(new Voter("ghost-1", unusedAddress), TestCluster.TIMEOUT))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("does not answer");
            assertThat(leader.voters()).hasSize(2);
            assertThat(cluster.commit("a", "alpha")).isInstanceOf(CommitOutcome.Applied.class);
        }
    }

    @Test
    void removesLiveAndDeadVotersButProtectsQuorumAndTheLastManager() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember leader = cluster.leader();
            RaftMember dead = cluster.followers().getFirst();
            RaftMember alive = cluster.followers().getLast();
            cluster.stop(dead);
            TestCluster.awaitTrue("the dead manager is reported unreachable",
                    () -> leader.voterHealth().reachableVoters(Duration.ofSeconds(1)).size() == 2);
            assertThatThrownBy(() -> leader.voterChanges().remove(alive.peerId(), TestCluster.TIMEOUT))
                    .isInstanceOf(MembershipException.class)
                    .hasMessage("can't remove member from the raft: this would result in a loss of quorum"
                            + " (1 of the 2 other managers answers)");
            assertThatThrownBy(() -> alive.voterChanges().remove(dead.peerId(), TestCluster.TIMEOUT))
                    .isInstanceOf(NotLeaderException.class);
            assertThat(leader.voters()).hasSize(3);

            leader.voterChanges().remove(dead.peerId(), TestCluster.TIMEOUT);
            leader.voterChanges().remove(dead.peerId(), TestCluster.TIMEOUT);
            cluster.remove(dead);
            assertThat(leader.voters()).extracting(Voter::peerId)
                    .containsExactlyInAnyOrder(leader.peerId(), alive.peerId());
            assertThat(cluster.commit("a", "alpha")).isInstanceOf(CommitOutcome.Applied.class);

            leader.voterChanges().remove(alive.peerId(), TestCluster.TIMEOUT);
            assertThat(alive.fatalError().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS).kind())
                    .isEqualTo(FatalReason.Kind.REMOVED);
            RaftSettings settings = cluster.settingsOf(alive);
            cluster.stop(alive);
            cluster.remove(alive);
            assertThat(alive.identity().archive(settings)).isDirectoryContaining("glob:**raft-identity");
            assertThat(RaftIdentity.load(settings)).as("the directory belongs to no cluster").isEmpty();
            assertThat(cluster.commit("b", "beta")).isInstanceOf(CommitOutcome.Applied.class);
            assertThat(leader.voterChanges().checkRemoval(leader.peerId()))
                    .contains("attempting to demote the last manager of the swarm");
        }
    }

    private static boolean admit(TestCluster cluster, RaftMember member) throws Exception {
        cluster.admit(member);
        return true;
    }
}
