package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A decision on its way: waiting, taken up, answered. The caller waits on it; the leader's thread takes it up and the commit answers
 * it. Whoever holds it must see to it that the caller does not wait for ever: by {@link #expire} and {@link #abandon}.
 *
 * @param <R> the answer's type
 */
final class PendingDecision<R> {

    private enum Stage {
        WAITING,
        TAKEN_UP,
        WITHDRAWN
    }

    private final Decision<R> decision;
    private final Duration timeout;
    private final long deadlineNanos;
    private final AtomicReference<Stage> stage = new AtomicReference<>(Stage.WAITING);
    private final CompletableFuture<R> answer = new CompletableFuture<>();

    /**
     * A ticket for a decision.
     *
     * @param timeout how long the caller waits
     * @param nowNanos monotonic time
     */
    PendingDecision(Decision<R> decision, Duration timeout, long nowNanos) {
        this.decision = decision;
        this.timeout = timeout;
        this.deadlineNanos = nowNanos + timeout.toNanos();
    }

    /** Whether the caller still waits; from then on the outcome is unknown until it is answered. */
    boolean takeUp() {
        return stage.compareAndSet(Stage.WAITING, Stage.TAKEN_UP);
    }

    DecisionResult<R> decide(ClusterState pending, long nowMillis) throws RejectedException {
        return decision.decide(pending, nowMillis);
    }

    void answer(R value) {
        answer.complete(value);
    }

    void refuse(RejectedException refusal) {
        answer.completeExceptionally(refusal);
    }

    /** The term ended before the ticket was answered. */
    void abandon(String reason) {
        end(reason, reason);
    }

    /** Ends the wait if its time is over. */
    void expire(long nowNanos) {
        if (nowNanos - deadlineNanos >= 0) {
            end("the leader is too busy: not begun within " + timeout.toMillis() + " ms",
                    "not known to be committed after " + timeout.toMillis() + " ms");
        }
    }

    private void end(String notBegun, String unknown) {
        answer.completeExceptionally(stage.compareAndSet(Stage.WAITING, Stage.WITHDRAWN)
                ? new NotLeadingException(notBegun)
                : new OutcomeUnknownException(unknown));
    }

    R await() throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        try {
            return answer.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case RejectedException refusal -> throw refusal;
                case NotLeadingException notLeading -> throw notLeading;
                case OutcomeUnknownException unknown -> throw unknown;
                case null, default -> throw new IllegalStateException("a decision failed", e);
            }
        }
    }
}
