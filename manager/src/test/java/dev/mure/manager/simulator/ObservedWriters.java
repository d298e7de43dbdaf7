package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;

/** Applies the manual's rules for the replicas of an exclusive mount, for the oracles. A simulated task has one mount. */
final class ObservedWriters {

    private ObservedWriters() {}

    /** True if no other replica keeps the task off the node. */
    static boolean allows(ClusterState state, Task task, String nodeId) {
        if (!ObservedMounts.isExclusive(state, task)) {
            return true;
        }
        Mount mount = ObservedTasks.spec(state, task).getContainer().getMounts(0);
        List<Task> others = state.tasksOfService(task.getServiceId()).stream()
                .filter(other -> other.getSlot() != task.getSlot()).toList();
        boolean isShared = isOnSharedStorage(state, task, mount);
        boolean isExtra = task.getOnlyNodeId().isEmpty()
                && (isShared || ObservedTasks.spec(state, task).getPlacement().getMaxReplicas() != 1)
                && state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                        .noneMatch(own -> hasHadNode(state, own))
                && others.stream().anyMatch(other -> hasHadNode(state, other)
                        || (TaskStates.isDesired(other) && other.getSlot() < task.getSlot()));
        return !isExtra && others.stream()
                .filter(other -> TaskStates.occupiesNode(other) && (isShared || other.getNodeId().equals(nodeId)))
                .noneMatch(other -> ObservedTasks.spec(state, other).getContainer().getMountsList().stream()
                        .anyMatch(used -> used.getSource().equals(mount.getSource())));
    }

    private static boolean isOnSharedStorage(ClusterState state, Task task, Mount mount) {
        return state.revisionsOf(task.getServiceId()).stream()
                .flatMap(revision -> revision.getBindRecord().getSurvey().getGroupsList().stream())
                .anyMatch(group -> group.getCopy().getShared() && group.getCopy().getPath().equals(mount.getSource()));
    }

    private static boolean hasHadNode(ClusterState state, Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_REMOVE
                ? !ObservedTasks.isReleased(state, task)
                : !task.getNodeId().isEmpty() || task.hasRestart();
    }
}
