package dev.mure.manager.api.enrolment;

import dev.mure.manager.planning.storage.location.NodeRemoval;
import dev.mure.manager.planning.task.Handovers;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Handles an agent leaving the cluster, in three steps. First the node is paused, and hands its tasks over as before a
 * shutdown. When the agent stops waiting for that, the node is drained, and the planners stop and replace all remaining
 * tasks. Once the agent and its tasks have stopped, the node is marked down immediately, because nothing runs there and
 * the grace period is unnecessary.
 */
public record LeaveCluster(String nodeId, LeaveClusterRequest request) implements Decision<LeaveClusterResponse> {

    @Override
    public DecisionResult<LeaveClusterResponse> decide(ClusterState pending, long nowMillis) {
        Optional<Node> existing = pending.node(nodeId);
        if (existing.isEmpty()) {
            return DecisionResult.unchanged(LeaveClusterResponse.getDefaultInstance());
        }
        Optional<String> refusal = request.getKeepData() ? StrandedData.refusal(pending, nodeId) : Optional.empty();
        if (refusal.isPresent()) {
            return DecisionResult.unchanged(LeaveClusterResponse.newBuilder().setRefusal(refusal.get()).build());
        }
        Node node = existing.get();
        List<Task> activeTasks =
                pending.tasksOnNode(nodeId).stream().filter(task -> !TaskStates.isTerminal(task)).toList();
        List<Mutation> mutations = new ArrayList<>();
        if (request.getEnded() && !node.hasSession() && !node.hasManager()) {
            mutations.addAll(NodeRemoval.of(pending, node, false));
        } else if (request.getHandOver()) {
            mutations.addAll(start(pending, node));
        } else if (!node.getLeaving() || node.getAvailability() != Node.Availability.DRAIN) {
            mutations.add(Mutation.newBuilder().setLeaveNode(nodeId).build());
        } else if (request.getEnded() && activeTasks.isEmpty() && !node.hasManager()) {
            markDown(node, mutations);
        }
        LeaveClusterResponse.Builder response =
                LeaveClusterResponse.newBuilder().setTasks(activeTasks.size()).setManaged(node.hasManager())
                        .setMaxStopMillis(activeTasks.stream().mapToLong(task -> TaskStop.maxMillis(pending, task))
                                .max().orElse(0));
        if (request.getHandOver()) {
            response.setHandover(Handovers.of(pending, node)).addAllWarnings(StrandedData.warnings(pending, nodeId));
        }
        return new DecisionResult<>(mutations, Optional.empty(), response.build());
    }

    /** Returns the mutations that mark the node as leaving, with a handover if one can help. */
    public static List<Mutation> start(ClusterState state, Node node) {
        if (node.getLeaving()) {
            return List.of();
        }
        Mutation leave = Mutation.newBuilder().setLeaveNode(node.getId()).build();
        boolean drained = NodeConditions.isDraining(node)
                && state.tasksOnNode(node.getId()).stream().allMatch(TaskStates::isTerminal);
        if (drained || node.getState() != NodeState.NODE_STATE_READY || !Handovers.of(state, node).getPossible()) {
            return List.of(leave);
        }
        return List.of(leave, Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder()
                        .setId(node.getId())
                        .setName(node.getName())
                        .setAvailability(Node.Availability.PAUSE)
                        .addAllLabels(node.getLabelsList()))
                .build());
    }

    private static void markDown(Node node, List<Mutation> mutations) {
        if (NodeSessions.isConnected(node)) {
            mutations.add(Mutation.newBuilder()
                    .setLoseSession(LoseSession.newBuilder()
                            .setNodeId(node.getId())
                            .setSessionId(node.getSession().getId()))
                    .build());
        }
        if (node.getState() != NodeState.NODE_STATE_DOWN) {
            mutations.add(Mutation.newBuilder()
                    .setSetNodeState(SetNodeState.newBuilder()
                            .setNodeId(node.getId())
                            .setState(NodeState.NODE_STATE_DOWN)
                            .setMessage("left the swarm"))
                    .build());
        }
    }
}
