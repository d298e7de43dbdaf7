package dev.mure.manager.api.control.stack;

import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import org.jspecify.annotations.Nullable;

/** Returns its last result again for the same state and time. Not thread-safe. */
final class MemoizedDecision<R> implements Decision<R> {

    private record Run<R>(ClusterState state, long nowMillis, DecisionResult<R> result) {}

    private final Decision<R> decision;
    private @Nullable Run<R> last;

    MemoizedDecision(Decision<R> decision) {
        this.decision = decision;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // A state is immutable, and its index does not identify a projected one.
    public DecisionResult<R> decide(ClusterState pending, long nowMillis) throws RejectedException {
        if (last == null || last.state != pending || last.nowMillis != nowMillis) {
            last = new Run<>(pending, nowMillis, decision.decide(pending, nowMillis));
        }
        return last.result;
    }
}
