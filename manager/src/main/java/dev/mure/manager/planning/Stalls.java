package dev.mure.manager.planning;

import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The services and named objects for which a planner has made a mutation that fits into no log entry, during one round.
 * Later steps may rely on that mutation, so for the rest of the round such an object is not written, and a service's
 * tasks are not created, started or shut down. They are still placed and removed, so that the service holds up no other
 * and can be scaled down or removed.
 */
final class Stalls {

    private final NavigableSet<String> ids = new TreeSet<>();

    SortedSet<String> ids() {
        return Collections.unmodifiableSortedSet(ids);
    }

    /** Records the objects that stall in this plan, and returns its mutations without those that have to wait. */
    List<Mutation> committable(ClusterState state, Plan plan) {
        for (Mutation mutation : plan.mutations()) {
            if (EntryLimit.sizeOf(mutation) > EntryLimit.CHANGE_BYTES) {
                ids.add(subject(state, mutation).orElseThrow(
                        () -> new IllegalStateException(mutation.getKindCase() + " does not fit into a log entry")));
            }
        }
        return ids.isEmpty()
                ? plan.mutations()
                : plan.mutations().stream()
                        .filter(mutation -> subject(state, mutation).filter(ids::contains).isEmpty()).toList();
    }

    /** Returns the id of the object whose stall holds up the mutation. */
    private static Optional<String> subject(ClusterState state, Mutation mutation) {
        return switch (mutation.getKindCase()) {
            case PUT_SERVICE -> Optional.of(mutation.getPutService().getId());
            case PUT_REVISION -> Optional.of(mutation.getPutRevision().getServiceId());
            case PUT_ROLLOUT -> Optional.of(mutation.getPutRollout().getServiceId());
            case PUT_OBJECT -> Optional.of(mutation.getPutObject().getId());
            case CREATE_TASK -> Optional.of(mutation.getCreateTask().getServiceId());
            case SET_DESIRED_STATE -> state.task(mutation.getSetDesiredState().getTaskId()).map(Task::getServiceId)
                    .filter(_ -> mutation.getSetDesiredState().getState() != TaskState.TASK_STATE_REMOVE);
            default -> Optional.empty();
        };
    }
}
