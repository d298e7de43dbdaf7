package dev.mure.manager.planning.task;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Handover;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.Map;

/** Determines what the agent of a machine that shuts down, or leaves the cluster, has to wait for. */
public final class Handovers {

    private Handovers() {}

    public static Handover of(ClusterState state, Node node) {
        int remaining = 0;
        Map<String, Boolean> stuckByService = new HashMap<>();
        for (Task task : state.tasksOnNode(node.getId())) {
            if (TaskStates.occupiesNode(task) && Eviction.isMovable(state, task) && !(TaskStates.isDesired(task)
                    && stuckByService.computeIfAbsent(task.getServiceId(), id -> hasUnschedulableTask(state, id)))) {
                remaining++;
            }
        }
        return Handover.newBuilder()
                .setPossible(state.nodes().stream().anyMatch(other -> !other.getId().equals(node.getId())
                        && other.getState() == NodeState.NODE_STATE_READY && !NodeConditions.isShuttingDown(other)))
                .setStarted(NodeConditions.isShuttingDown(node))
                .setRemainingTasks(remaining)
                .setServesDomains(
                        state.services().stream().anyMatch(service -> service.getEndpoint().getDomainsCount() > 0))
                .build();
    }

    /** The service's other tasks would find no node either. */
    private static boolean hasUnschedulableTask(ClusterState state, String serviceId) {
        return state.tasksOfService(serviceId).stream().anyMatch(task -> EffectiveTaskState.isUnassigned(task)
                && TaskStates.isDesired(task) && !task.getStatus().getError().isEmpty());
    }
}
