package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Service;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries the nodes for the request counts of all domains, and commits which revisions are failing. */
public final class DomainMonitor extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(DomainMonitor.class);

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final VerdictRecorder.RequestSource requests;
    private final IdleWait idleWait;

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     */
    public DomainMonitor(long term, Decisions decisions, Supplier<ClusterState> state,
            VerdictRecorder.RequestSource requests, Duration period, IdleWait idleWait) {
        super("domains-" + term, period);
        this.decisions = decisions;
        this.state = state;
        this.requests = requests;
        this.idleWait = idleWait;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState current = state.get();
        List<String> serviceIds =
                current.services().stream().filter(FailingRevisions::servesRequests).map(Service::getId).toList();
        Collection<RequestsCounted> responses =
                serviceIds.isEmpty() ? List.of() : requests.count(current, serviceIds).values();
        if (!FailingRevisions.update(current, responses, current.clockMillis()).isEmpty()) {
            commit(responses);
        } else if (serviceIds.isEmpty()) {
            idleWait.awaitNewerThan(current);
        }
    }

    private void commit(Collection<RequestsCounted> responses) throws InterruptedException {
        try {
            boolean _ = decisions.commit((pending, nowMillis) -> new DecisionResult<>(
                    FailingRevisions.update(pending, responses, nowMillis), Optional.empty(), true), period());
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.debug("Failed to record the failing revisions; will retry: {}", e.getMessage());
        }
    }
}
