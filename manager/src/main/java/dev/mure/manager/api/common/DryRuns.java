package dev.mure.manager.api.common;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;

/**
 * Tries a write before the leader decides it. For a large stack that takes seconds. On the request's virtual thread,
 * a client's retry would then occupy the last carrier of a small host, and the leader would seem dead.
 */
public final class DryRuns {

    private static final BuildQueue QUEUE = new BuildQueue();

    private DryRuns() {}

    public static ClusterState stateAfter(Decision<?> decision, ClusterState before, long nowMillis)
            throws RejectedException, InterruptedException {
        return QUEUE.inTurn(() -> NextState.of(before, decision.decide(before, nowMillis).mutations(), nowMillis));
    }
}
