package dev.mure.manager.planning.task;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Set;

/** Predicates on a task's state that also take its node into account. */
public final class EffectiveTaskState {

    private static final Set<Code> VOLUME_REFUSALS =
            Set.of(Code.VOLUME_OUTDATED, Code.VOLUME_DATA_MISSING, Code.VOLUME_MARKER_UNREADABLE);

    private EffectiveTaskState() {}

    /** True if the task's node is down or removed, so that its actual state is unknown and it is not counted on. */
    public static boolean isLost(ClusterState state, Task task) {
        return !isUnassigned(task) && !TaskStates.isTerminal(task)
                && state.node(task.getNodeId())
                        .map(Node::getState)
                        .filter(nodeState -> nodeState != NodeState.NODE_STATE_DOWN)
                        .isEmpty();
    }

    /**
     * True if the task's node is leaving the cluster and, its handover being over, is about to stop it. The task still
     * runs, but is not counted on.
     */
    public static boolean isOnLeavingNode(ClusterState state, Task task) {
        return !isUnassigned(task) && !TaskStates.isTerminal(task)
                && state.node(task.getNodeId())
                        .filter(node -> node.getLeaving() && !NodeConditions.isHandingOverToLeave(node)).isPresent();
    }

    /** True if the task is observed running on a node that is not down. */
    public static boolean isRunning(ClusterState state, Task task) {
        return TaskStates.isRunning(task) && !isLost(state, task);
    }

    /** True if the task is {@linkplain TaskStates#isAvailable available} on a node that is not down. */
    public static boolean isAvailable(ClusterState state, Task task) {
        return TaskStates.isAvailable(task) && !isLost(state, task);
    }

    /** True if the task is a {@linkplain TaskStates#isPrimary primary} on a node that is not down. */
    public static boolean isPrimary(ClusterState state, Task task) {
        return TaskStates.isPrimary(task) && !isLost(state, task);
    }

    /** True if the task is desired and is not terminated, lost or on a leaving node. */
    public static boolean fillsSlot(ClusterState state, Task task) {
        return TaskStates.isDesired(task) && !TaskStates.isTerminal(task) && !isLost(state, task)
                && !isOnLeavingNode(state, task);
    }

    /** True if the task fills its slot and may be running: its desired state is RUNNING and it has a node. */
    public static boolean mayBeRunning(ClusterState state, Task task) {
        return fillsSlot(state, task) && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && !isUnassigned(task);
    }

    /**
     * True if the task's agent is to start it after a task that has not terminated yet. It may have started
     * nevertheless, if neither report has arrived.
     */
    public static boolean startsAfterStop(ClusterState state, Task task) {
        return TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING)
                && state.task(task.getDesired().getStartAfterStopOf()).filter(TaskStates::occupiesNode).isPresent();
    }

    /** True if the task fills its slot, but the managers or its agent do not let it start yet. */
    public static boolean waitsToStart(ClusterState state, Task task) {
        return fillsSlot(state, task)
                && (task.getDesired().getState() == TaskState.TASK_STATE_READY || startsAfterStop(state, task));
    }

    /** True if nothing of the task runs, as far as can be known, so that a successor may start. */
    public static boolean isReleased(ClusterState state, Task task) {
        return TaskStates.isTerminal(task) || isUnassigned(task) || isLost(state, task);
    }

    /** True if the task's preparation is waiting for its image's registry, which is busy or unreachable. */
    public static boolean isWaitingForRegistry(Task task) {
        return task.getStatus().getRegistryTrouble() && !TaskStates.isTerminal(task);
    }

    /**
     * True if the task waited for the registry until it was ended so that another node could try. This is not a failure
     * of the task or its service.
     */
    public static boolean timedOutOnRegistry(Task task) {
        return task.getStatus().getRegistryTrouble() && TaskStates.isTerminal(task);
    }

    /**
     * True if the agent did not start the task because a volume lacks the expected data. This is not a failure of the
     * task or its revision.
     */
    public static boolean wasRefusedItsVolume(Task task) {
        return TaskStates.isTerminal(task) && VOLUME_REFUSALS.contains(task.getStatus().getErrorReason().getCode());
    }

    /** True if the task did not start because a disk of its node is read-only, failing or hung. */
    public static boolean failedOnDisk(Task task) {
        return TaskStates.isTerminal(task) && task.getStatus().getErrorReason().getCode() == Code.DISK_FAULT;
    }

    /** True if the task's node could not start it, which is not a failure of the task or its revision. */
    public static boolean wasRefusedByNode(Task task) {
        return wasRefusedItsVolume(task) || failedOnDisk(task);
    }

    /**
     * True if the task exited with code 0 and its restart policy does not restart it. It has done its work, however
     * briefly it ran.
     */
    public static boolean hasSucceeded(ClusterState state, Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                && switch (restartPolicy(state, task).getCondition()) {
                    case NONE, ON_FAILURE -> true;
                    case ANY, CONDITION_UNSPECIFIED, UNRECOGNIZED -> false;
                };
    }

    /** Returns the restart policy of the task's revision. */
    public static RestartPolicy restartPolicy(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(Revision::getTask)
                .map(spec -> spec.getRestart())
                .orElseGet(RestartPolicy::getDefaultInstance);
    }

    /** True if the scheduler has tried the task, and found no node. */
    public static boolean isUnschedulable(Task task) {
        return isUnassigned(task) && !task.getStatus().getError().isEmpty();
    }

    public static boolean isUnassigned(Task task) {
        return task.getNodeId().isEmpty();
    }
}
