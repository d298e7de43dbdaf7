package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.planning.traffic.RouteConvergence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.SettledRoutes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases held stops once no node proxies connections to the tasks any more and their shutdown delay has elapsed. This
 * is not a planner, because only the leader process receives the nodes' acknowledgements.
 */
public final class StopReleaser extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(StopReleaser.class);

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(1);

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier stateClock;
    private final RouteAcks acks;
    private final IdleWait idleWait;
    private final RouteConvergence convergence = new RouteConvergence();

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     * @param stateClock the state clock in milliseconds
     * @param period the poll interval
     */
    public StopReleaser(long term, Decisions decisions, Supplier<ClusterState> state, LongSupplier stateClock,
            RouteAcks acks, Duration period, IdleWait idleWait) {
        super("stop-release-" + term, period);
        this.decisions = decisions;
        this.state = state;
        this.stateClock = stateClock;
        this.acks = acks;
        this.idleWait = idleWait;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState current = state.get();
        Optional<SettledRoutes> settled = convergence.check(current, acks::ackedIndex, stateClock.getAsLong());
        if (!HeldStops.needsRelease(current)) {
            idleWait.awaitNewerThan(current);
        }
        if (settled.isEmpty()) {
            return;
        }
        acks.pruneRemovedNodes(current);
        try {
            boolean _ = decisions.commit((pending, clock) -> new DecisionResult<>(
                    List.of(RouteConvergence.mutation(pending, settled.get(), clock)), Optional.empty(), true),
                    COMMIT_TIMEOUT);
            if (settled.get().getAwaitedNodeIdsCount() > 0) {
                log.info("Task stops held for nodes that still forward connections to them: {}",
                        String.join(", ", settled.get().getAwaitedNodeIdsList()));
            }
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.debug("Failed to release held stops; will retry: {}", e.getMessage());
        }
    }
}
