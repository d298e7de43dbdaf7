package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the routes that each node has acknowledged, as reported by the managers. Held only in the leader's memory:
 * managers report them again to a new leader. Thread-safe.
 */
public final class RouteAcks {

    private record Taken(String sessionId, long index) {}

    private final Map<String, Taken> byNode = new ConcurrentHashMap<>();

    public void note(ReportRequest report) {
        for (NodeObservations seen : report.getObservedList()) {
            if (seen.hasRoutesTaken()) {
                Taken now = new Taken(seen.getSessionId(), seen.getRoutesTaken());
                byNode.merge(seen.getNodeId(), now,
                        (before, later) -> before.sessionId.equals(later.sessionId) && before.index > later.index
                                ? before
                                : later);
            }
        }
    }

    /** Returns the state index of the routes that the node has acknowledged in its current session; 0 if unknown. */
    public long by(Node node) {
        Taken taken = byNode.get(node.getId());
        return taken != null && taken.sessionId.equals(node.getSession().getId()) ? taken.index : 0;
    }

    void forgetRemovedNodes(ClusterState state) {
        byNode.keySet().removeIf(id -> state.node(id).isEmpty());
    }
}
