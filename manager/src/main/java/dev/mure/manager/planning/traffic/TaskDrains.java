package dev.mure.manager.planning.traffic;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.domain.DrainPeriod;
import dev.mure.v1.Service;
import dev.mure.v1.Task;

/**
 * Derives the drain period of a task. A service with neither a domain nor a drain period drains only those tasks whose
 * successor already serves, where waiting causes no outage.
 */
public final class TaskDrains {

    private static final Duration START_FIRST_PERIOD = Durations.fromSeconds(5);

    private TaskDrains() {}

    /** Returns the time for which the task's agent waits for open connections before it sends the stop signal. */
    public static Duration period(ClusterState state, Service service, Task task) {
        if (BlockingStops.isBlocking(state, task)) {
            return BlockingStops.DRAIN_PERIOD;
        }
        return hasStartFirstDefault(state, task) ? START_FIRST_PERIOD : DrainPeriod.of(service.getEndpoint());
    }

    /** Returns the longest period of any task. Ignores the update order, because a rollout may have another one. */
    static long maxMillis(Service service) {
        return hasOwnPeriod(service)
                ? DrainPeriod.millis(service.getEndpoint())
                : Durations.toMillis(START_FIRST_PERIOD);
    }

    /** False while the stop is deferred, so that the agent gets the period and the stop in one message. */
    public static boolean hasStartFirstDefault(ClusterState state, Task task) {
        if (!task.hasLeaving() || !TaskStates.isRunning(task) || DeferredStops.isDeferred(state, task)
                || state.service(task.getServiceId()).filter(service -> !hasOwnPeriod(service)).isEmpty()
                || isRolledBack(state, task)) {
            return false;
        }
        for (Task successor : state.tasksOfSlot(task.getServiceId(), task.getSlot())) {
            if (TaskStates.isDesired(successor) && TaskStates.isAvailable(successor)) {
                // Two writers should overlap no longer than necessary.
                return !PersistentData.isUsedBy(state, task) || !PersistentData.isUsedBy(state, successor);
            }
        }
        return false;
    }

    private static boolean hasOwnPeriod(Service service) {
        return service.getEndpoint().hasDrainPeriod() || service.getEndpoint().getDomainsCount() > 0;
    }

    /** A completed rollback stays in the state, but does not concern the tasks that stop for a later reason. */
    private static boolean isRolledBack(ClusterState state, Task task) {
        return state.rollout(task.getServiceId()).filter(RolloutStates::isRollback)
                .filter(rollback -> !rollback.hasCompletedAt() || task.getRevision() == rollback.getFromRevision())
                .isPresent();
    }
}
