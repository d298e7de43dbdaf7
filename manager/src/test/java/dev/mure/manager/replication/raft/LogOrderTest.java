package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("long")
@Tag("raft")
class LogOrderTest {

    @TempDir
    Path dir;

    @Test
    void everyMemberAppliesInSubmissionOrderUnderLoad() throws Exception {
        int count = 2_000;
        // The order is guaranteed only within a term, and on a busy host this many concurrent proposals can keep
        // followers from responding for a second.
        try (TestCluster cluster = new TestCluster(dir,
                settings -> TestCluster.withCommitTimeout(settings, TestCluster.TIMEOUT)
                        .withElectionTimeout(Duration.ofSeconds(3), Duration.ofSeconds(6)),
                properties -> {}).grow(3)) {
            LeaderTerm term = cluster.leader().openTerm().orElseThrow();
            List<CompletableFuture<CommitOutcome>> outcomes = new ArrayList<>();
            for (int i = 1; i <= count; i++) {
                outcomes.add(term.submit(TestCluster.put(term, "node", "value " + i)));
            }
            for (int i = 1; i <= count; i++) {
                CommitOutcome outcome = TestCluster.awaitOutcome(outcomes.get(i - 1));
                assertThat(outcome).isInstanceOf(CommitOutcome.Applied.class);
                assertThat(((CommitOutcome.Applied) outcome).stateIndex()).isEqualTo(i);
            }
            cluster.awaitConvergence();
            assertThat(cluster.leader().feed().current().node("node").orElseThrow().getName())
                    .isEqualTo("value " + count);
        }
    }
}
