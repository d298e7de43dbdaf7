package dev.mure.manager.simulator;

import dev.mure.features.NewFields;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.EnumSet;

/** Describes tasks in the manual's terms, for the oracles. Covers only the specs and nodes that the simulator creates. */
final class ObservedTasks {
    private ObservedTasks() {}

    static TaskSpec spec(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).orElse(Revision.getDefaultInstance()).getTask();
    }

    static boolean isUnassigned(Task task) {
        return task.getNodeId().isEmpty();
    }

    /** True if the task had not terminated when its node went down or was removed. */
    static boolean isLost(ClusterState state, Task task) {
        return TaskStates.occupiesNode(task)
                && state.node(task.getNodeId()).map(node -> node.getState() == NodeState.NODE_STATE_DOWN).orElse(true);
    }

    /** True if the task occupies no node that is up. */
    static boolean isReleased(ClusterState state, Task task) {
        return !TaskStates.occupiesNode(task) || isLost(state, task);
    }

    static boolean isRunning(ClusterState state, Task task) {
        return TaskStates.isRunning(task) && !isLost(state, task);
    }

    /** True if the task was last reported as running, and not as unhealthy. */
    static boolean isHealthy(Task task) {
        return TaskStates.isRunning(task) && !task.getStatus().getContainer().getUnhealthy();
    }

    static boolean isServing(ClusterState state, Task task) {
        return TaskStates.isDesired(task) && isRunning(state, task);
    }

    static boolean isAvailable(ClusterState state, Task task) {
        return isServing(state, task) && isHealthy(task);
    }

    static boolean isPrimary(ClusterState state, Task task) {
        return isAvailable(state, task) && task.getStatus().getContainer().getPrimary();
    }

    /** True if the task waits for a node, and may fit on none. */
    static boolean isUnschedulable(ClusterState state, Task task) {
        return TaskStates.isDesired(task) && isUnassigned(task) && !CapacityInvariant.isSchedulable(state, task);
    }

    /** True if the task serves, or is expected to. */
    static boolean fillsSlot(ClusterState state, Task task) {
        return TaskStates.isDesired(task) && !TaskStates.isTerminal(task) && !isLost(state, task);
    }

    /** True if a node that is up has been told to run the task. */
    static boolean mayBeRunning(ClusterState state, Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && !isReleased(state, task);
    }

    /** True if the task exited with 0, and its policy does not restart it. */
    static boolean hasSucceeded(ClusterState state, Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                && EnumSet.of(RestartPolicy.Condition.NONE, RestartPolicy.Condition.ON_FAILURE)
                        .contains(spec(state, task).getRestart().getCondition());
    }

    /** True once the handover of a node that leaves the cluster is over. All of its tasks then stop. */
    static boolean hasLeft(ClusterState state, String nodeId) {
        return state.node(nodeId).filter(node -> node.getLeaving() && node.getAvailability() == Node.Availability.DRAIN)
                .isPresent();
    }

    static boolean acceptsTasks(ClusterState state, String nodeId) {
        Node node = state.node(nodeId).orElse(Node.getDefaultInstance());
        return node.getState() == NodeState.NODE_STATE_READY && node.getAvailability() == Node.Availability.ACTIVE
                && !node.getDescription().getShuttingDown();
    }

    /** False for a global service's task on a node that is down, paused or drained. Updates skip its slot. */
    static boolean hasUsableNode(ClusterState state, Task task) {
        return task.getOnlyNodeId().isEmpty() || acceptsTasks(state, task.getOnlyNodeId());
    }

    /** True if the task has no container yet, and its node's agent is too old to create one. */
    static boolean needsNewerAgent(ClusterState state, Task task) {
        return TaskStates.isDesired(task)
                && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)
                && state.node(task.getNodeId()).filter(node -> node.getDescription().getFeatureLevel() < NewFields
                        .of(spec(state, task).toBuilder().clearPlacement().build()).level()).isPresent();
    }

    /** True if the task is to be replaced with the same spec: at a user's request, or because of its node. */
    static boolean mustBeReplaced(ClusterState state, Task task) {
        return (task.getRestartRequested() && !TaskStates.isTerminal(task)) || mustLeaveNode(state, task);
    }

    /** True if the task's node is drained, hands over, is too old for it, or no longer meets its constraints. */
    private static boolean mustLeaveNode(ClusterState state, Task task) {
        Node node = state.node(task.getNodeId()).orElse(null);
        if (node == null || TaskStates.isTerminal(task)) {
            return false;
        }
        Service service = state.service(task.getServiceId()).orElseThrow();
        TaskSpec spec = spec(state, task);
        if (service.hasJob() && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING) {
            // A job finishes where it has started.
            return needsNewerAgent(state, task) && spec.getRestart().getCondition() != RestartPolicy.Condition.NONE;
        }
        boolean keptByUpdate =
                task.getRevision() != service.getRevision() && new ObservedRelease(state, service).isUpToDate(task);
        boolean handsOver = node.getLeaving()
                ? node.getState() != NodeState.NODE_STATE_DOWN
                : node.getDescription().getShuttingDown() && !PersistentData.isUsedBy(spec);
        return node.getAvailability() == Node.Availability.DRAIN
                || (handsOver && service.hasReplicated() && !service.hasJob()) || needsNewerAgent(state, task)
                || !(keptByUpdate || CapacityInvariant.meetsConstraints(spec, node));
    }
}
