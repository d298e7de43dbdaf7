package dev.mure.manager.replication.leader;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.v1.Batch;
import java.util.concurrent.CompletableFuture;

/** The replicated log as seen by one leader: {@code LeaderTerm.submit}. Batches enter the log in submission order. */
@FunctionalInterface
public interface BatchLog {

    /** Proposes a batch; blocks while too many are in flight. Called only by the leader thread. */
    CompletableFuture<CommitOutcome> submit(Batch batch) throws InterruptedException;
}
