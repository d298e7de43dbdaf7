package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;

/**
 * A client's or agent's request, evaluated against the state that its transaction will be applied to. Called once, on
 * the leader thread: it must be fast, must not block and must touch nothing but its arguments.
 *
 * @param <R> the type of the response that the caller receives after the commit
 */
@FunctionalInterface
public interface Decision<R> {

    /**
     * Evaluates the request.
     *
     * @param pending the state including all earlier decisions, whether committed or in flight
     * @param nowMillis the state clock
     * @throws RejectedException if the request cannot be granted; nothing changes, and the rejection too is returned
     *     only after the state that it depends on is committed
     */
    DecisionResult<R> decide(ClusterState pending, long nowMillis) throws RejectedException;

    /** Work that precedes a decision, outside the leader thread. */
    @FunctionalInterface
    interface Preparation<R> {
        Decision<R> run() throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;
    }

    /**
     * Runs a preparation, and turns its rejection into a decision. The preparation may have read a stale state, so its
     * rejection must not reach the caller before the leadership is confirmed.
     */
    static <R> Decision<R> prepare(Preparation<R> preparation)
            throws NotLeadingException, OutcomeUnknownException, InterruptedException {
        try {
            return preparation.run();
        } catch (RejectedException rejection) {
            return rejecting(rejection);
        }
    }

    static <R> Decision<R> rejecting(RejectedException rejection) {
        return (_, _) -> {
            throw rejection;
        };
    }
}
