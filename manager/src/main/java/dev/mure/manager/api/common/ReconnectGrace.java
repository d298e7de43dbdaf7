package dev.mure.manager.api.common;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.NodeState;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Gives agents time to reconnect during one request. They lose their sessions with their manager or with the leader, and
 * the request would otherwise skip their nodes. Thread-safe.
 */
public final class ReconnectGrace {

    private static final Duration GRACE = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);

    private final Supplier<ClusterState> state;
    /** Each node gets the time once, however often it is queried. */
    private final Map<String, Deadline> deadlinesByNode = new ConcurrentHashMap<>();

    public ReconnectGrace(Supplier<ClusterState> state) {
        this.state = state;
    }

    /** Queries a node, and retries while its agent reconnects. */
    public AgentResult query(AgentQueries agents, String nodeId, AgentQuery query, Deadline deadline)
            throws InterruptedException {
        AgentResult result = agents.tryQuery(nodeId, query, deadline.remaining());
        while (result.status().getCode() == Status.Code.UNAVAILABLE && !deadline.isExpired() && awaitRetry(nodeId)) {
            result = agents.tryQuery(nodeId, query, deadline.remaining());
        }
        return result;
    }

    /** Waits before another attempt to reach a node. Returns false at once if it is down, or has had its time. */
    public boolean awaitRetry(String nodeId) throws InterruptedException {
        if (state.get().node(nodeId).filter(node -> node.getState() == NodeState.NODE_STATE_READY).isEmpty()
                || deadlinesByNode.computeIfAbsent(nodeId, _ -> Deadline.after(GRACE)).isExpired()) {
            return false;
        }
        Thread.sleep(RETRY_DELAY);
        return true;
    }
}
