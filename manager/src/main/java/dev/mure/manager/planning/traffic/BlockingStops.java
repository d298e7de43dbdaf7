package dev.mure.manager.planning.traffic;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;

/**
 * Identifies the stopping tasks that keep a service's domains down: no task serves, and their successors wait for them.
 * Draining them prolongs the outage, so it is cut short unless a user has set the drain period.
 */
public final class BlockingStops {

    static final Duration DRAIN_PERIOD = Durations.fromSeconds(5);

    private BlockingStops() {}

    static boolean isBlocking(ClusterState state, Task task) {
        return holdsUpSuccessor(state, task) && state.service(task.getServiceId())
                .filter(service -> hasDefaultDrainPeriod(service) && !isServing(state, service))
                .isPresent();
    }

    /** Returns the ids of the service's blocking tasks. */
    public static List<String> taskIds(ClusterState state, Service service) {
        if (!hasDefaultDrainPeriod(service) || isServing(state, service)) {
            return List.of();
        }
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> holdsUpSuccessor(state, task))
                .map(Task::getId)
                .toList();
    }

    private static boolean hasDefaultDrainPeriod(Service service) {
        return service.getEndpoint().getDomainsCount() > 0 && !service.getEndpoint().hasDrainPeriod();
    }

    private static boolean isServing(ClusterState state, Service service) {
        if (state.slotIndex(service.getId()).steadyCount() > 0) {
            return true; // Spares each stop of a large service the visit to all its tasks.
        }
        return state.tasksOfService(service.getId()).stream()
                .anyMatch(task -> TaskStates.isAvailable(task) && EffectiveTaskState.mayBeRunning(state, task));
    }

    private static boolean holdsUpSuccessor(ClusterState state, Task task) {
        return task.hasLeaving() && EffectiveTaskState.isRunning(state, task)
                && state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                        .anyMatch(other -> EffectiveTaskState.fillsSlot(state, other));
    }
}
