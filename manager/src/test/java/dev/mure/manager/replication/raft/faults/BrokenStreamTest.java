package dev.mure.manager.replication.raft.faults;

import static org.awaitility.Awaitility.await;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis bug: by default it records the entries that a follower is about to append, and retains that
 * record if the connection breaks midway. A heartbeat then finds the entries there, the leader assumes that it has sent
 * everything, and the follower lags until the next write. Each break triggers this with a small probability, so the
 * test causes many.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class BrokenStreamTest {

    private static final int ROUNDS = 40;
    private static final int WRITES_PER_ROUND = 50;

    @TempDir
    Path dir;

    @Test
    void aFollowerCatchesUpAfterRepeatedAppendStreamFailures() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            int round = 0;
            while (round < ROUNDS) {
                Optional<LeaderTerm> term = cluster.leader().openTerm();
                cluster.network().breakEvery(2 + round % 5, cluster.followers().getFirst().peerId());
                // On a busy host an election may interrupt a round, which is then repeated.
                if (term.isPresent() && writeMany(term.get())) {
                    round++;
                }
                cluster.network().stopBreaking();
                cluster.awaitConvergence();
            }
        }
    }

    /** Returns true if all writes were applied, and false if the term ended first. */
    private static boolean writeMany(LeaderTerm term) throws Exception {
        List<CompletableFuture<CommitOutcome>> outcomes = new ArrayList<>();
        for (int write = 0; write < WRITES_PER_ROUND; write++) {
            outcomes.add(term.submit(TestCluster.put(term, "node" + write, "value")));
        }
        for (CompletableFuture<CommitOutcome> outcome : outcomes) {
            if (!(TestCluster.awaitOutcome(outcome) instanceof CommitOutcome.Applied)) {
                await("the term of a failed write ends").until(() -> !term.isOpen());
                return false;
            }
        }
        return true;
    }
}
