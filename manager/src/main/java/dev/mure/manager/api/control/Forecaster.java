package dev.mure.manager.api.control;

import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.operations.token.PlanToken;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.TransactionParts;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Predicts the effect of a request from the state that the next decision would see. Only capturing that state runs on
 * the leader thread. Plans are computed one at a time, each on its own platform thread, because they are CPU-bound and
 * would starve other threads.
 */
public final class Forecaster {

    private static final Logger log = LoggerFactory.getLogger(Forecaster.class);

    /** A plan that takes longer is returned incomplete. */
    private static final Duration MAX_PLAN_TIME = Duration.ofSeconds(2);

    /**
     * The result of a decision that is not committed.
     *
     * @param state the state before the decision
     */
    public record DryRun<A>(ClusterState state, long nowMillis, DecisionResult<A> result) {

        /** Returns the token that ties the real request to this dry run. */
        public String token(PlanToken action) throws RejectedException {
            return action.issue(state, result, nowMillis);
        }
    }

    private record PendingSnapshot(ClusterState state, long nowMillis) {}

    private final Decisions decisions;
    private final Duration maxPlanTime;
    private final Semaphore permit = new Semaphore(1, true);

    public Forecaster(Decisions decisions) {
        this(decisions, MAX_PLAN_TIME);
    }

    public Forecaster(Decisions decisions, Duration maxPlanTime) {
        this.decisions = decisions;
        this.maxPlanTime = maxPlanTime;
    }

    /**
     * Evaluates a decision without committing it.
     *
     * @throws RejectedException if the real request would be rejected, with the same reason
     */
    public <A> DryRun<A> dryRun(Decision<A> decision)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        PendingSnapshot snapshot =
                decisions.commit((pending, now) -> DecisionResult.unchanged(new PendingSnapshot(pending, now)),
                        LeaderForwarding.timeLeft());
        DecisionResult<A> result = decision.decide(snapshot.state, snapshot.nowMillis);
        TransactionParts _ = TransactionParts.ofDecision(snapshot.state, result);
        return new DryRun<>(snapshot.state, snapshot.nowMillis, result);
    }

    /**
     * Computes a plan as soon as no other plan is running.
     *
     * @param plan receives a supplier that returns false when the plan has to stop
     */
    public <R> R simulate(Function<BooleanSupplier, R> plan) throws InterruptedException {
        if (!permit.tryAcquire(LeaderForwarding.timeLeft().toMillis(), TimeUnit.MILLISECONDS)) {
            throw Status.RESOURCE_EXHAUSTED.withDescription("too many plans are being computed: try again")
                    .asRuntimeException();
        }
        Deadline deadline = Deadline.after(maxPlanTime);
        FutureTask<R> work =
                new FutureTask<>(
                        () -> plan.apply(() -> !deadline.isExpired() && !Thread.currentThread().isInterrupted()));
        try {
            Thread.ofPlatform().daemon().name("plan").start(work);
            return work.get();
        } catch (ExecutionException e) {
            log.error("A dry run failed", e.getCause());
            throw Status.INTERNAL.withDescription("the dry run hit a bug, which the leader's log shows: the request"
                    + " itself may still work").asRuntimeException();
        } finally {
            work.cancel(true);
            permit.release();
        }
    }
}
