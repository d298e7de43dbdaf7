package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.v1.Batch;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: a leader that receives an entry above the size limit steps down, so a retrying client
 * would depose one leader after another.
 */
@Timeout(120)
class LargeEntryTest {

    @TempDir
    Path dir;

    @Test
    void rejectsAnOversizedBatchWithoutClosingTheTerm() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {}).grow(3)) {
            LeaderTerm term = cluster.leader().openTerm().orElseThrow();
            Batch tooLarge = TestCluster.put(term, "n", "x".repeat(EntryLimit.BATCH_BYTES));
            assertThat(TestCluster.awaitOutcome(term.submit(tooLarge))).isInstanceOf(CommitOutcome.Dropped.class);
            assertThat(term.isOpen()).isTrue();

            Batch justSmallEnough = TestCluster.put(term, "n", "x".repeat(EntryLimit.BATCH_BYTES - 200));
            assertThat(justSmallEnough.getSerializedSize()).isBetween(EntryLimit.BATCH_BYTES - 200,
                    EntryLimit.BATCH_BYTES);
            assertThat(TestCluster.awaitOutcome(term.submit(justSmallEnough)))
                    .isInstanceOf(CommitOutcome.Applied.class);
            assertThat(term.isOpen()).isTrue();
            cluster.awaitConvergence();
        }
    }
}
