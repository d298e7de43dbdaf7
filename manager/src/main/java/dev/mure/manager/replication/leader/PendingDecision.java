package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A submitted decision whose caller is waiting. It is first queued, then claimed by the leader thread, and completed by
 * the commit. Its owner must call {@link #expire} and {@link #abandon}, so that the caller never waits forever.
 *
 * @param <R> the response type
 */
final class PendingDecision<R> {

    private enum Stage {
        QUEUED,
        CLAIMED,
        /** Decided without mutations, so the request has no effect whether or not the commit succeeds. */
        UNCHANGED,
        CANCELLED
    }

    private final Decision<R> decision;
    private final boolean needsConfirmation;
    private final Duration timeout;
    private final long deadlineNanos;
    private final AtomicReference<Stage> stage = new AtomicReference<>(Stage.QUEUED);
    private final CompletableFuture<R> response = new CompletableFuture<>();

    /**
     * Creates a queued decision.
     *
     * @param needsConfirmation true if even a result without mutations must be confirmed by a quorum
     * @param timeout the maximum time that the caller waits
     * @param nowNanos monotonic time
     */
    PendingDecision(Decision<R> decision, boolean needsConfirmation, Duration timeout, long nowNanos) {
        this.decision = decision;
        this.needsConfirmation = needsConfirmation;
        this.timeout = timeout;
        this.deadlineNanos = nowNanos + timeout.toNanos();
    }

    /**
     * Claims the decision for evaluation; returns false if the caller no longer waits. From then on the outcome is
     * unknown until the decision is completed.
     */
    boolean claim() {
        return stage.compareAndSet(Stage.QUEUED, Stage.CLAIMED);
    }

    DecisionResult<R> decide(ClusterState pending, long nowMillis) throws RejectedException {
        return decision.decide(pending, nowMillis);
    }

    boolean needsConfirmation() {
        return needsConfirmation;
    }

    void markUnchanged() {
        stage.set(Stage.UNCHANGED);
    }

    void complete(R value) {
        response.complete(value);
    }

    void reject(RejectedException rejection) {
        response.completeExceptionally(rejection);
    }

    /** Fails the decision because the term ended before it was completed. */
    void abandon(String reason) {
        fail(reason, reason);
    }

    /** Fails the decision if its deadline has passed. */
    void expire(long nowNanos) {
        if (nowNanos - deadlineNanos >= 0) {
            fail("the leader is too busy: not started within " + timeout.toMillis() + " ms",
                    "not known to be committed after " + timeout.toMillis() + " ms");
        }
    }

    private void fail(String notStarted, String notCommitted) {
        response.completeExceptionally(switch (stage.compareAndExchange(Stage.QUEUED, Stage.CANCELLED)) {
            case QUEUED, CANCELLED -> new NotLeadingException(notStarted);
            case UNCHANGED -> new NotLeadingException(notCommitted);
            case CLAIMED -> new OutcomeUnknownException(notCommitted);
        });
    }

    R await() throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        try {
            return response.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case RejectedException rejection -> throw rejection;
                case NotLeadingException notLeading -> throw notLeading;
                case OutcomeUnknownException unknown -> throw unknown;
                case null, default -> throw new IllegalStateException("a decision failed", e);
            }
        }
    }
}
