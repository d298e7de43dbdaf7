package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.v1.Batch;
import dev.mure.v1.Transaction;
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
            Transaction large = transaction(LeaderTerm.MAX_TRANSACTION_BYTES - 100);

            Batch tooLargeTransaction = batch(term, transaction(LeaderTerm.MAX_TRANSACTION_BYTES + 1), 1);
            assertThat(TestCluster.awaitOutcome(term.submit(tooLargeTransaction)))
                    .isInstanceOf(CommitOutcome.Dropped.class);
            Batch tooLargeBatch = batch(term, large, 4);
            assertThat(TestCluster.awaitOutcome(term.submit(tooLargeBatch))).isInstanceOf(CommitOutcome.Dropped.class);
            assertThat(term.isOpen()).isTrue();

            int remaining = LeaderTerm.MAX_BATCH_BYTES - batch(term, large, 3).getSerializedSize() - 200;
            Batch justSmallEnough = batch(term, large, 3).toBuilder().addTransactions(transaction(remaining)).build();
            assertThat(justSmallEnough.getSerializedSize()).isBetween(LeaderTerm.MAX_BATCH_BYTES - 300,
                    LeaderTerm.MAX_BATCH_BYTES);
            assertThat(TestCluster.awaitOutcome(term.submit(justSmallEnough)))
                    .isInstanceOf(CommitOutcome.Applied.class);
            assertThat(term.isOpen()).isTrue();
            cluster.awaitConvergence();
        }
    }

    private static Batch batch(LeaderTerm term, Transaction transaction, int times) {
        Batch.Builder batch = TestCluster.put(term, "n", "small").toBuilder();
        for (int i = 0; i < times; i++) {
            batch.addTransactions(transaction);
        }
        return batch.build();
    }

    private static Transaction transaction(int size) {
        return TestCluster.put(1, "n", "x".repeat(size)).getTransactions(0);
    }
}
