package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.service.ServiceQuery;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Builds the API views of nodes. Only the leader tracks which managers are reachable, so followers query it. For a
 * stale read a follower uses its own health checks instead, and if the leader does not respond soon it reports only
 * itself and the known leader as reachable. The query to the leader is itself a stale read, so two managers that each
 * consider the other the leader do not call each other endlessly.
 */
public final class NodeViews {

    private static final Duration LEADER_QUERY_TIMEOUT = Duration.ofSeconds(1);

    private final String selfId;
    private final KnownLeader leadership;
    private final LeaderClient leader;
    private final Quorum quorum;

    public NodeViews(String selfId, KnownLeader leadership, LeaderClient leader, Quorum quorum) {
        this.selfId = selfId;
        this.leadership = leadership;
        this.leader = leader;
        this.quorum = quorum;
    }

    ResultPage<NodeView> list(ClusterState state, ListNodesRequest request)
            throws RejectedException, InterruptedException {
        String leaderId = leadership.leaderId().orElse("");
        Predicate<String> reachable = reachability(state, leaderId, request.getConsistency());
        return ResultPage.of(
                state.nodes().stream()
                        .filter(node -> ServiceQuery.matchesAnyPrefix(request.getIdsList(), node.getId())
                                && ServiceQuery.matchesAnyPrefix(request.getNamesList(), node.getName())),
                node -> PageCursor.of(node.getName(), node.getId()), node -> view(node, leaderId, reachable),
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    /** A reader may not explore the hosts, and the names may be thousands. */
    private static Node withoutVolumeNames(Node node) {
        return node.getContainers().getVolumesCount() == 0
                ? node
                : node.toBuilder().setContainers(node.getContainers().toBuilder().clearVolumes()).build();
    }

    private NodeView view(Node node, String leaderId, Predicate<String> isReachable) {
        boolean reachable = node.hasManager() && (node.getId().equals(selfId) || isReachable.test(node.getId()));
        Node effective = withoutVolumeNames(withEffectiveState(node, reachable));
        return NodeView.newBuilder()
                .setNode(Caller.current().isDeployer() ? StackIsolation.placementView(effective) : effective)
                .setSelf(node.getId().equals(selfId))
                .setLeader(node.hasManager() && node.getId().equals(leaderId))
                .setReachable(reachable)
                .build();
    }

    /**
     * A manager-only node has no agent session to derive its state from, so it is shown as ready if it is reachable.
     */
    private static Node withEffectiveState(Node node, boolean reachable) {
        return reachable && !node.hasDescription()
                ? node.toBuilder().setState(NodeState.NODE_STATE_READY).build()
                : node;
    }

    private Predicate<String> reachability(ClusterState state, String leaderId, Consistency consistency)
            throws InterruptedException {
        if (leaderId.equals(selfId)) {
            return leadership::isInContactWith;
        }
        if (consistency == Consistency.CONSISTENCY_STALE) {
            return id -> quorum.unreachableSince(id).isEmpty();
        }
        var outcome = leader.call(ControlGrpc.getListNodesMethod(),
                ListNodesRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE)
                        .addAllIds(state.nodes().stream().filter(Node::hasManager).map(Node::getId).toList()).build(),
                LEADER_QUERY_TIMEOUT);
        if (outcome instanceof LeaderClient.Outcome.Succeeded<ListNodesResponse>(ListNodesResponse response)) {
            Map<String, Boolean> byId = response.getNodesList()
                    .stream()
                    .collect(Collectors.toMap(view -> view.getNode().getId(), NodeView::getReachable, (a, b) -> a));
            return id -> byId.getOrDefault(id, false);
        }
        return leaderId::equals;
    }
}
