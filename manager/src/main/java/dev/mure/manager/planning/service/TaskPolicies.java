package dev.mure.manager.planning.service;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import java.util.List;

/**
 * Handles the fields of a task spec that do not affect the container: the restart policy, the stop grace period, the
 * stop hooks, the primary command and the action on unhealthy tasks. A change to them applies immediately to running tasks, so it replaces no task and creates no revision, although every
 * revision stores them.
 */
public final class TaskPolicies {

    private TaskPolicies() {}

    /** True if two task specs are equal except for their policies. */
    public static boolean equalIgnoringPolicies(TaskSpec first, TaskSpec second) {
        return withPolicies(first, second).equals(second);
    }

    /** Returns the task spec with the policies of another. */
    public static TaskSpec withPolicies(TaskSpec task, TaskSpec policies) {
        TaskSpec.Builder changed = task.toBuilder()
                .setRestart(policies.getRestart())
                .clearPreStop().addAllPreStop(policies.getPreStopList())
                .clearPrimaryCommand().addAllPrimaryCommand(policies.getPrimaryCommandList())
                .setUnhealthyActionValue(policies.getUnhealthyActionValue());
        changed.getContainerBuilder().setStopGracePeriod(policies.getContainer().getStopGracePeriod());
        return changed.build();
    }

    /**
     * Copies the policies of a spec into all retained revisions, so that a rollback does not change them. Returns the
     * revisions that change.
     */
    public static List<Revision> applyToRevisions(ClusterState state, Service service, TaskSpec policies) {
        return state.revisionsOf(service.getId()).stream()
                .filter(revision -> !hasPolicies(revision.getTask(), policies))
                .map(revision -> revision.toBuilder().setTask(withPolicies(revision.getTask(), policies)).build())
                .toList();
    }

    /** True if the service has a command that finds its primaries. */
    public static boolean hasPrimaryCommand(ClusterState state, Service service) {
        return state.currentRevision(service).filter(current -> current.getTask().getPrimaryCommandCount() > 0)
                .isPresent();
    }

    /** True if a task spec has the same policies as another. */
    public static boolean hasPolicies(TaskSpec task, TaskSpec policies) {
        return task.getRestart().equals(policies.getRestart())
                && task.getPreStopList().equals(policies.getPreStopList())
                && task.getPrimaryCommandList().equals(policies.getPrimaryCommandList())
                && task.getUnhealthyActionValue() == policies.getUnhealthyActionValue()
                && task.getContainer().getStopGracePeriod().equals(policies.getContainer().getStopGracePeriod());
    }
}
