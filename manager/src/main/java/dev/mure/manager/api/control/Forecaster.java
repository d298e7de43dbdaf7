package dev.mure.manager.api.control;

import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Says what a request would do, from the state that the next decision would see. Only taking that state is a matter of the leader's
 * thread; the work is done beside it: one plan at a time and on a thread of its own, for it computes without ever waiting, and would
 * keep others from running.
 */
public final class Forecaster {

    /** A plan that takes longer is given as far as it got. */
    private static final Duration LONGEST = Duration.ofSeconds(2);

    /**
     * A decision that is not made.
     *
     * @param state before it
     */
    public record Trial<A>(ClusterState state, long nowMillis, DecisionResult<A> decided) {}

    private record Moment(ClusterState state, long nowMillis) {}

    private final Decisions decisions;
    private final Semaphore turns = new Semaphore(1, true);

    public Forecaster(Decisions decisions) {
        this.decisions = decisions;
    }

    /**
     * Tries a decision.
     *
     * @throws RejectedException if it would be refused, for the same reason
     */
    public <A> Trial<A> trial(Decision<A> decision)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Moment moment = decisions.commit((pending, now) -> DecisionResult.unchanged(new Moment(pending, now)),
                LeaderForwarding.timeLeft());
        return new Trial<>(moment.state, moment.nowMillis, decision.decide(moment.state, moment.nowMillis));
    }

    /**
     * Looks ahead when it is its turn.
     *
     * @param plan is given what says whether it may go on
     */
    public <R> R ahead(Function<BooleanSupplier, R> plan) throws InterruptedException {
        if (!turns.tryAcquire(LeaderForwarding.timeLeft().toMillis(), TimeUnit.MILLISECONDS)) {
            throw Status.RESOURCE_EXHAUSTED.withDescription("other plans are being made: try again")
                    .asRuntimeException();
        }
        Deadline end = Deadline.in(LONGEST);
        FutureTask<R> work =
                new FutureTask<>(() -> plan.apply(() -> !end.isOver() && !Thread.currentThread().isInterrupted()));
        try {
            Thread.ofPlatform().daemon().name("plan").start(work);
            return work.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("a plan failed", e.getCause());
        } finally {
            work.cancel(true);
            turns.release();
        }
    }
}
