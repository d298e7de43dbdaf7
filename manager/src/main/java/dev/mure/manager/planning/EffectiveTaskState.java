package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;

/** What can be said of a task when its node is taken into account. */
public final class EffectiveTaskState {

    private EffectiveTaskState() {}

    /** Its node is down or gone, so nobody can say whether it runs, and nobody counts on it. */
    public static boolean lost(ClusterState state, Task task) {
        return !unassigned(task) && !TaskStates.ended(task)
                && state.node(task.getNodeId())
                        .map(Node::getState)
                        .filter(found -> found != NodeState.NODE_STATE_DOWN)
                        .isEmpty();
    }

    /** Its node leaves the cluster and is about to stop it: it still runs, but nobody counts on it. */
    public static boolean givenUp(ClusterState state, Task task) {
        return !unassigned(task) && !TaskStates.ended(task)
                && state.node(task.getNodeId()).filter(Node::getLeaving).isPresent();
    }

    /** Seen running, on a node that is not down. */
    public static boolean runs(ClusterState state, Task task) {
        return TaskStates.running(task) && !lost(state, task);
    }

    /** Wanted, and nothing speaks against it: it holds its slot. */
    public static boolean holds(ClusterState state, Task task) {
        return TaskStates.wanted(task) && !TaskStates.ended(task) && !lost(state, task) && !givenUp(state, task);
    }

    /** Holds its slot and may be at work: it was told to run and has a place to. */
    public static boolean serves(ClusterState state, Task task) {
        return holds(state, task) && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && !unassigned(task);
    }

    /** Nothing of it runs as far as anybody can know, so a successor may start. */
    public static boolean released(ClusterState state, Task task) {
        return TaskStates.ended(task) || unassigned(task) || lost(state, task);
    }

    /** Is to be prepared, and waits for the registry of its image, which is busy or out of reach. */
    public static boolean waitsForRegistry(Task task) {
        return task.getStatus().getRegistryTrouble() && !TaskStates.ended(task);
    }

    /** Waited for the registry until another node was to try: neither its own fault nor that of its service. */
    public static boolean gaveWayForRegistry(Task task) {
        return task.getStatus().getRegistryTrouble() && TaskStates.ended(task);
    }

    /** Ended with exit code 0 where its restart policy leaves it at that: it has done what it is there for, however short it ran. */
    public static boolean accomplished(ClusterState state, Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                && switch (restartPolicy(state, task).getCondition()) {
                    case NONE, ON_FAILURE -> true;
                    case ANY, CONDITION_UNSPECIFIED, UNRECOGNIZED -> false;
                };
    }

    /** What its revision says about restarts. */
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
