package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.judging.RolloutJudge;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries the nodes for the request counts of judged rollouts, and commits the verdicts. This is not a planner, because
 * the counts are not in the state.
 */
public final class VerdictRecorder extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(VerdictRecorder.class);

    /** The source of request counts. */
    public interface RequestSource {
        /** Returns the counts of the given services, by the id of each node that responds. */
        Map<String, RequestsCounted> count(ClusterState state, Collection<String> serviceIds)
                throws InterruptedException;
    }

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier stateClock;
    private final RequestSource requests;
    private final IdleWait idleWait;
    private RolloutJudge judge = new RolloutJudge();

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     * @param stateClock the state clock in milliseconds
     * @param period the length of the intervals that are scored
     */
    public VerdictRecorder(long term, Decisions decisions, Supplier<ClusterState> state, LongSupplier stateClock,
            RequestSource requests, Duration period, IdleWait idleWait) {
        super("verdicts-" + term, period);
        this.decisions = decisions;
        this.state = state;
        this.stateClock = stateClock;
        this.requests = requests;
        this.idleWait = idleWait;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState current = state.get();
        List<String> serviceIds = RolloutJudge.watchedRollouts(current).stream().map(Rollout::getServiceId).toList();
        if (serviceIds.isEmpty()) {
            judge = new RolloutJudge();
            idleWait.awaitNewerThan(current);
            return;
        }
        long nowMillis = stateClock.getAsLong();
        for (RolloutJudge.Ruling ruling : judge.observe(current, requests.count(current, serviceIds), nowMillis)) {
            commit(ruling, current.service(ruling.rollout().getServiceId()).map(Service::getName).orElseThrow());
        }
    }

    private void commit(RolloutJudge.Ruling ruling, String service) throws InterruptedException {
        try {
            boolean recorded = decisions.commit((pending, _) -> {
                List<Mutation> mutations = ruling.mutations(pending);
                return new DecisionResult<>(mutations, Optional.empty(), !mutations.isEmpty());
            }, period());
            if (recorded) {
                log.info("Verdict {} for service {}: {}", ruling.verdict().getOutcome(), service,
                        ruling.verdict().getSummary());
            }
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.debug("Failed to record a verdict for service {}; will retry: {}", service, e.getMessage());
        }
    }
}
