package dev.mure.manager.api.peer;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.replication.leader.DivergenceReports;
import dev.mure.manager.state.history.History;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.ReportDivergenceRequest;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Tells the leader of the agents that this manager refuses because of what they have applied. Thread-safe. */
public final class DivergenceReporter implements Consumer<DivergenceReport> {

    /** Usually this manager merely lags, and has caught up by then. Also limits the rate of reports per agent. */
    private static final Duration DELAY = Duration.ofMillis(250);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final AppliedState state;
    private final DivergenceReports refused;
    private final LeaderClient leader;
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

    public DivergenceReporter(AppliedState state, DivergenceReports refused, LeaderClient leader) {
        this.state = state;
        this.refused = refused;
        this.leader = leader;
    }

    /** Never blocks. A report that fails is not retried, because the agent calls again. */
    @Override
    public void accept(DivergenceReport agent) {
        refused.record(agent);
        if (leader.address().isPresent() && inFlight.add(agent.getNodeId())) {
            Thread.ofVirtual().name("refusal-report").start(() -> report(agent));
        }
    }

    private void report(DivergenceReport agent) {
        try {
            Thread.sleep(DELAY);
            if (History.ofAgent(state.current(), agent.getNodeId(),
                    agent.getPosition()) != History.Verdict.CONSISTENT) {
                var _ = leader.call(PeerGrpc.getReportDivergenceMethod(),
                        ReportDivergenceRequest.newBuilder().setAgent(agent).build(), TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            inFlight.remove(agent.getNodeId());
        }
    }
}
