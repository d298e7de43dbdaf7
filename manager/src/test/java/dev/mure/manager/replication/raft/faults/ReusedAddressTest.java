package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: it does not check the recipient of a message, so a member at the address of a former
 * one would respond for both and count twice.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class ReusedAddressTest {

    @TempDir
    Path dir;

    @Test
    void aNewMemberAtAnOldAddressCountsOnce() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            cluster.commit("a", "alpha");
            RaftMember wiped = cluster.followers().getFirst();
            RaftMember replacement = cluster.wipe(wiped, "n9");
            cluster.admit(replacement);
            RaftMember leader = cluster.leader();
            assertThat(leader.voters()).hasSize(4);
            TestCluster.awaitTrue("the old member is reported unreachable",
                    () -> !leader.voterHealth().reachableVoters(Duration.ofSeconds(1))
                            .contains(wiped.peerId()));
            TestCluster.awaitTrue("the new member is reported reachable",
                    () -> leader.voterHealth().reachableVoters(Duration.ofSeconds(1)).contains(replacement.peerId()));

            // Only two of four voters remain, so no write may be acknowledged.
            RaftMember third = cluster.members().stream().filter(member -> member != leader && member != replacement)
                    .findFirst().orElseThrow();
            LeaderTerm term = leader.openTerm().orElseThrow();
            cluster.stop(third);
            assertThat(TestCluster.awaitOutcome(term.submit(TestCluster.put(term, "b", "beta"))))
                    .isNotInstanceOf(CommitOutcome.Applied.class);
            cluster.restart(third);
            cluster.commitWithRetry("c", "gamma");
            cluster.leader().voterChanges().remove(wiped.peerId(), TestCluster.TIMEOUT);
            assertThat(cluster.leader().voters()).hasSize(3);
            cluster.awaitConvergence();
        }
    }
}
