package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;

/** Predicates on a task's state that also take its node into account. */
public final class EffectiveTaskState {

    private EffectiveTaskState() {}

    /** True if the task's node is down or removed, so that its actual state is unknown and it is not counted on. */
    public static boolean lost(ClusterState state, Task task) {
        return !unassigned(task) && !TaskStates.ended(task)
                && state.node(task.getNodeId())
                        .map(Node::getState)
                        .filter(found -> found != NodeState.NODE_STATE_DOWN)
                        .isEmpty();
    }

    /**
     * True if the task's node is leaving the cluster and is about to stop it. The task still runs, but is not counted
     * on.
     */
    public static boolean givenUp(ClusterState state, Task task) {
        return !unassigned(task) && !TaskStates.ended(task)
                && state.node(task.getNodeId()).filter(Node::getLeaving).isPresent();
    }

    /** True if the task is observed running on a node that is not down. */
    public static boolean runs(ClusterState state, Task task) {
        return TaskStates.running(task) && !lost(state, task);
    }

    /** True if the task is desired and is not terminated, lost or on a leaving node. */
    public static boolean holds(ClusterState state, Task task) {
        return TaskStates.wanted(task) && !TaskStates.ended(task) && !lost(state, task) && !givenUp(state, task);
    }

    /** True if the task holds its slot and may be running: its desired state is RUNNING and it has a node. */
    public static boolean serves(ClusterState state, Task task) {
        return holds(state, task) && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && !unassigned(task);
    }

    /** True if nothing of the task runs, as far as can be known, so that a successor may start. */
    public static boolean released(ClusterState state, Task task) {
        return TaskStates.ended(task) || unassigned(task) || lost(state, task);
    }

    /** True if the task's preparation is waiting for its image's registry, which is busy or unreachable. */
    public static boolean waitsForRegistry(Task task) {
        return task.getStatus().getRegistryTrouble() && !TaskStates.ended(task);
    }

    /**
     * True if the task waited for the registry until it was ended so that another node could try. This is not a failure
     * of the task or its service.
     */
    public static boolean gaveWayForRegistry(Task task) {
        return task.getStatus().getRegistryTrouble() && TaskStates.ended(task);
    }

    /**
     * True if the task exited with code 0 and its restart policy does not restart it. It has done its work, however
     * briefly it ran.
     */
    public static boolean accomplished(ClusterState state, Task task) {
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

    public static boolean unassigned(Task task) {
        return task.getNodeId().isEmpty();
    }
}
