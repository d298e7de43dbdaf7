package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.RouteConvergence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.SettledRoutes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases deferred stops once no node proxies connections to the tasks any more and their shutdown delay has elapsed. This
 * is not a planner, because only the leader process receives the nodes' acknowledgements.
 */
public final class StopReleaser extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(StopReleaser.class);

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(1);

    private final RouteAcks acks;
    private final RouteConvergence convergence = new RouteConvergence();

    public StopReleaser(TermContext term, RouteAcks acks, Duration period) {
        super("stop-release", term, period);
        this.acks = acks;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState current = state();
        Optional<SettledRoutes> settled = convergence.check(current, acks::ackedIndex, nowMillis());
        if (!DeferredStops.needsRelease(current)) {
            awaitNewerThan(current);
        }
        if (settled.isEmpty()) {
            return;
        }
        acks.pruneRemovedNodes(current);
        Decision<Boolean> release =
                (pending, now) -> DecisionResult.of(List.of(RouteConvergence.mutation(pending, settled.get(), now)));
        if (tryCommit(release, COMMIT_TIMEOUT).isEmpty()) {
            return;
        }
        if (settled.get().getTimedOutNodeIdsCount() > 0
                && settled.get().getIndex() > DeferredStops.settledRoutes(current).getIndex()) {
            log.warn("Task stops released although nodes may still forward connections to them: {}",
                    String.join(", ", settled.get().getTimedOutNodeIdsList()));
        }
        if (settled.get().getAwaitedNodeIdsCount() > 0) {
            log.info("Task stops held for nodes that still forward connections to them: {}",
                    String.join(", ", settled.get().getAwaitedNodeIdsList()));
        }
    }
}
