package dev.mure.manager.planning.task;

import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;

/** Determines which tasks are replaced with the same spec although they have not failed. */
public final class Eviction {

    private Eviction() {}

    /** True if the task has to leave its node, or a user has asked to restart it. */
    public static boolean isDue(ClusterState state, Task task) {
        return (task.getRestartRequested() && !TaskStates.isTerminal(task)) || mustLeaveNode(state, task);
    }

    /**
     * True if the task's node is being drained or shut down, does not meet the constraints of the task's spec, or has an older agent
     * that cannot create the task. A task that a placement-only update left in place is judged by the new constraints.
     * A job's task that may have started is not moved: it finishes where it is.
     */
    public static boolean mustLeaveNode(ClusterState state, Task task) {
        if (TaskStates.isTerminal(task)) {
            return false;
        }
        if (isStartedJob(state, task)) {
            // The task would never finish under this agent. But the previous agent may have started it, so moving it
            // may run it twice.
            return AgentCompatibility.isUnsupported(state, task)
                    && EffectiveTaskState.restartPolicy(state, task).getCondition() != RestartPolicy.Condition.NONE;
        }
        return state.node(task.getNodeId())
                .filter(node -> node.getAvailability() == Node.Availability.DRAIN
                        || (NodeConditions.isShuttingDown(node) && isMovable(state, task))
                        || !(meetsConstraints(state, task, node) || wasLeftInPlace(state, task))
                        || AgentCompatibility.isUnsupported(state, task))
                .isPresent();
    }

    /**
     * True if the task leaves a machine that shuts down. Any other task would only be down for longer: it cannot run
     * elsewhere, or would leave its data or its work behind. A node that leaves the cluster does not return, so data
     * is no reason to stay there.
     */
    public static boolean isMovable(ClusterState state, Task task) {
        return task.getOnlyNodeId().isEmpty()
                && (!PersistentData.isUsedBy(state, task)
                        || state.node(task.getNodeId()).filter(Node::getLeaving).isPresent())
                && state.service(task.getServiceId()).filter(service -> service.hasReplicated() && !service.hasJob())
                        .isPresent();
    }

    /**
     * True if the task belongs to a job, has a node and has desired state RUNNING. Its agent may have started it
     * without having reported that yet.
     */
    public static boolean isStartedJob(ClusterState state, Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && !EffectiveTaskState.isUnassigned(task)
                && state.service(task.getServiceId()).filter(Service::hasJob).isPresent();
    }

    /**
     * True if the task is a started job that stays on a node which is drained or no longer meets the job's constraints.
     */
    public static boolean isDeferredForJob(ClusterState state, Task task) {
        return isStartedJob(state, task) && !TaskStates.isTerminal(task) && !mustLeaveNode(state, task)
                && state.node(task.getNodeId())
                        .filter(node -> node.getAvailability() == Node.Availability.DRAIN || state
                                .service(task.getServiceId())
                                .flatMap(state::currentRevision)
                                .filter(revision -> !Constraints.areMet(revision.getTask().getPlacement(), node))
                                .isPresent())
                        .isPresent();
    }

    private static boolean wasLeftInPlace(ClusterState state, Task task) {
        return state.service(task.getServiceId())
                .filter(service -> service.getRevision() != task.getRevision()
                        && new CurrentSpec(state, service).isUpToDate(task))
                .isPresent();
    }

    private static boolean meetsConstraints(ClusterState state, Task task, Node node) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(Revision::getTask)
                .filter(spec -> !Constraints.areMet(spec.getPlacement(), node))
                .isEmpty();
    }
}
