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

    private record Ack(String sessionId, long index) {}

    private final Map<String, Ack> byNode = new ConcurrentHashMap<>();

    public void record(ReportRequest report) {
        for (NodeObservations observations : report.getObservedList()) {
            if (observations.hasRoutesAck()) {
                Ack reported = new Ack(observations.getSessionId(), observations.getRoutesAck());
                byNode.merge(observations.getNodeId(), reported,
                        (existing,
                                incoming) -> existing.sessionId.equals(incoming.sessionId)
                                        && existing.index > incoming.index
                                                ? existing
                                                : incoming);
            }
        }
    }

    /** Returns the state index of the routes that the node has acknowledged in its current session; 0 if unknown. */
    public long ackedIndex(Node node) {
        Ack ack = byNode.get(node.getId());
        return ack != null && ack.sessionId.equals(node.getSession().getId()) ? ack.index : 0;
    }

    void pruneRemovedNodes(ClusterState state) {
        byNode.keySet().removeIf(id -> state.node(id).isEmpty());
    }
}
