package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Batch;
import dev.mure.v1.ObjectVersion;
import dev.mure.v1.Precondition;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a proposal without a response has an unknown outcome, because it may still be committed, and that retrying
 * a rejected proposal does not hang.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class UnknownOutcomeTest {

    @TempDir
    Path dir;

    @Test
    void aProposalWithoutAResponseIsUnknownAndClosesTheTerm() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            cluster.commit("a", "first");
            RaftMember leader = cluster.leader();
            LeaderTerm term = leader.openTerm().orElseThrow();
            cluster.network().isolate(leader.peerId());
            CompletableFuture<CommitOutcome> outcome = term.submit(TestCluster.put(term, "b", "perhaps"));

            assertThat(TestCluster.awaitOutcome(outcome)).isInstanceOf(CommitOutcome.Unknown.class);
            assertThat(term.isOpen()).isFalse();
            assertThat(TestCluster.awaitOutcome(term.submit(TestCluster.put(term, "c", "never"))))
                    .isInstanceOf(CommitOutcome.Dropped.class);

            cluster.network().heal();
            cluster.commitWithRetry("d", "later");
            cluster.awaitConvergence();
            assertThat(cluster.leader().feed().current().node("c")).isEmpty();
        }
    }

    @Test
    void aRejectedTransactionCompletesAndCanBeRetried() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            LeaderTerm term = cluster.leader().openTerm().orElseThrow();
            Batch valid = TestCluster.put(term, "a", "alpha");
            Batch rejected = valid.toBuilder()
                    .setTransactions(0, valid.getTransactions(0).toBuilder()
                            .addPreconditions(Precondition.newBuilder()
                                    .setVersion(ObjectVersion.newBuilder().setNodeId("a").setVersion(77))))
                    .build();
            for (int i = 0; i < 3; i++) {
                CommitOutcome outcome = TestCluster.awaitOutcome(term.submit(rejected));
                assertThat(((CommitOutcome.Applied) outcome).results()).singleElement()
                        .isInstanceOf(TransactionResult.Rejected.class);
            }
            assertThat(term.isOpen()).isTrue();
            assertThat(TestCluster.awaitOutcome(term.submit(valid))).isInstanceOf(CommitOutcome.Applied.class);
        }
    }
}
