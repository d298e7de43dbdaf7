package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Guards against a Ratis pitfall: a partitioned leader that is kept busy by its own writes never steps down. */
@Timeout(120)
@Tag("long")
@Tag("raft")
class IsolatedLeaderTest {

    @TempDir
    Path dir;

    @Test
    void closesTheTermDespiteContinuousWrites() throws Exception {
        try (TestCluster cluster =
                new TestCluster(dir, settings -> TestCluster.withCommitTimeout(settings, TestCluster.TIMEOUT),
                        properties -> {}).grow(3)) {
            RaftMember leader = cluster.leader();
            LeaderTerm term = leader.openTerm().orElseThrow();
            assertThat(cluster.commit("before", "the cut")).isInstanceOf(CommitOutcome.Applied.class);
            cluster.network().isolate(leader.peerId());
            List<CompletableFuture<CommitOutcome>> uncommitted = writeWhileOpen(term);

            assertThat(uncommitted)
                    .as("the term closed while it still had capacity for more writes")
                    .hasSizeLessThan(LeaderTerm.MAX_IN_FLIGHT);
            assertThat(leader.openTerm()).isEmpty();
            assertThat(cluster.leader()).isNotSameAs(leader);
            assertThat(cluster.commitWithRetry("after", "the cut").results()).hasSize(1);
            assertThat(outcomes(uncommitted)).noneMatch(CommitOutcome.Applied.class::isInstance);

            cluster.network().heal();
            cluster.awaitConvergence();
            assertThat(leader.feed().current().node("after")).isPresent();
        }
    }

    /**
     * Writes often enough that Ratis' own leadership check, which runs only after an idle election timeout, never runs.
     */
    private static List<CompletableFuture<CommitOutcome>> writeWhileOpen(LeaderTerm term) throws InterruptedException {
        List<CompletableFuture<CommitOutcome>> outcomes = new ArrayList<>();
        while (term.isOpen() && outcomes.size() < LeaderTerm.MAX_IN_FLIGHT) {
            outcomes.add(term.submit(TestCluster.put(term, "doomed", "value " + outcomes.size())));
            Thread.sleep(100);
        }
        return outcomes;
    }

    private static List<CommitOutcome> outcomes(List<CompletableFuture<CommitOutcome>> futures) throws Exception {
        List<CommitOutcome> outcomes = new ArrayList<>();
        for (CompletableFuture<CommitOutcome> future : futures) {
            outcomes.add(TestCluster.awaitOutcome(future));
        }
        return outcomes;
    }
}
