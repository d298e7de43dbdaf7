package dev.mure.manager.api.control.service;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import java.util.List;

/**
 * The part of a task's spec that no container knows: when managers start it again, and how long agents let it end. A change of it holds at
 * once for what runs already, so it replaces nothing and belongs to no revision, although each has it.
 */
public final class TaskPolicies {

    private TaskPolicies() {}

    /** Whether two tasks are interchangeable but for their policies. */
    public static boolean onlyDiffer(TaskSpec one, TaskSpec other) {
        return with(one, other).equals(other);
    }

    /** The task with the policies of another. */
    public static TaskSpec with(TaskSpec task, TaskSpec policies) {
        TaskSpec.Builder changed = task.toBuilder().setRestart(policies.getRestart());
        changed.getContainerBuilder().setStopGracePeriod(policies.getContainer().getStopGracePeriod());
        return changed.build();
    }

    /** Gives the kept revisions the policies of a spec, so that a rollback leaves these as they are. */
    static List<Mutation> intoRevisions(ClusterState state, Service service, TaskSpec policies) {
        return state.revisionsOf(service.getId())
                .stream()
                .map(revision -> revision.toBuilder().setTask(with(revision.getTask(), policies)).build())
                .filter(revision -> state.revision(service.getId(), revision.getNumber())
                        .filter(revision::equals)
                        .isEmpty())
                .map(revision -> Mutation.newBuilder().setPutRevision(revision).build())
                .toList();
    }
}
