package dev.mure.manager.api.enrolment;

import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.SetNodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Handles an agent leaving the cluster. The first request only marks the node as leaving: the planners replace its
 * tasks, which are asked to stop. Once the agent and all of its tasks have stopped, the node is marked down
 * immediately, because nothing runs there and the grace period is unnecessary.
 *
 * @param agentStopped true if the agent has stopped serving
 */
public record LeaveCluster(String nodeId, boolean agentStopped) implements Decision<LeaveClusterResponse> {

    @Override
    public DecisionResult<LeaveClusterResponse> decide(ClusterState pending, long nowMillis) {
        Optional<Node> existing = pending.node(nodeId);
        if (existing.isEmpty()) {
            return DecisionResult.unchanged(LeaveClusterResponse.getDefaultInstance());
        }
        Node node = existing.get();
        int activeTasks =
                (int) pending.tasksOnNode(nodeId).stream().filter(task -> !TaskStates.isTerminal(task)).count();
        List<Mutation> mutations = new ArrayList<>();
        if (!node.getLeaving()) {
            mutations.add(Mutation.newBuilder().setLeaveNode(nodeId).build());
        } else if (agentStopped && activeTasks == 0 && !node.hasManager()) {
            markDown(node, mutations);
        }
        return new DecisionResult<>(mutations, Optional.empty(),
                LeaveClusterResponse.newBuilder().setTasks(activeTasks).setManaged(node.hasManager()).build());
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
