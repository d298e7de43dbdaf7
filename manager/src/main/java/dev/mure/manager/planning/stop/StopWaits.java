package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.storage.location.ServiceFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the old task for whose stop a new task waits. Until the old task is due to be killed, the wait is progress.
 * Caches lookups for one state.
 */
public final class StopWaits {

    private static final Comparator<TaskStop> BY_KILL_TIME = Comparator.comparingLong(TaskStop::killAtMillis);

    private final ClusterState state;
    private final ServiceFence fence;
    private final Map<String, Optional<TaskStop>> lastOutdatedByService = new HashMap<>();

    public StopWaits(ClusterState state) {
        this.state = state;
        this.fence = new ServiceFence(state);
    }

    /** Returns the stop that a task of the slot waits for, unless it is overdue. */
    public Optional<TaskStop> of(Slot slot, long nowMillis) {
        return slot.desiredTasks().stream().flatMap(task -> awaitedBy(task).stream())
                .filter(stop -> nowMillis < stop.killAtMillis()).max(BY_KILL_TIME);
    }

    /**
     * Returns the stop that the task waits for. A prepared task waits for a task of its slot, or for one of a removed
     * service on its data. An unschedulable task waits for the outdated tasks of its service, which hold capacity.
     */
    public Optional<TaskStop> awaitedBy(Task task) {
        if (!EffectiveTaskState.fillsSlot(state, task)) {
            return Optional.empty();
        }
        if (EffectiveTaskState.isUnschedulable(task)) {
            return lastOutdatedByService.computeIfAbsent(task.getServiceId(), this::lastOutdatedStop);
        }
        if (!EffectiveTaskState.waitsToStart(state, task)
                || task.getStatus().getState() != TaskState.TASK_STATE_READY) {
            return Optional.empty();
        }
        List<TaskStop> stops = new ArrayList<>();
        fence.blockerOf(task).flatMap(blocker -> TaskStop.of(state, blocker.task())).ifPresent(stops::add);
        boolean olderTaskServes = false;
        for (Task other : state.tasksOfSlot(task.getServiceId(), task.getSlot())) {
            // If stopping a failed attempt were progress, its retries would never reach a deadline.
            boolean isFailedAttempt = olderTaskServes && other.getRevision() == task.getRevision();
            if (!isFailedAttempt) {
                TaskStop.of(state, other).ifPresent(stops::add);
            }
            olderTaskServes |= EffectiveTaskState.mayBeRunning(state, other);
        }
        return stops.stream().max(BY_KILL_TIME);
    }

    private Optional<TaskStop> lastOutdatedStop(String serviceId) {
        long current = state.service(serviceId).map(Service::getRevision).orElse(0L);
        return state.tasksOfSlots(serviceId, state.slotIndex(serviceId).unsteady()).stream()
                .filter(task -> task.getRevision() != current)
                .flatMap(task -> TaskStop.of(state, task).stream()).max(BY_KILL_TIME);
    }

    /**
     * Returns the state time at which the task's wait has ended, or ends at the latest; 0 if it was not gated, or is
     * not prepared. The old task may have been pruned since.
     */
    public long endMillis(Task task) {
        Optional<TaskStop> stop = awaitedBy(task);
        if (stop.isPresent()) {
            return stop.get().killAtMillis();
        }
        TaskState observed = task.getStatus().getState();
        if (!EffectiveTaskState.mayBeRunning(state, task)
                || TaskStates.isBefore(observed, TaskState.TASK_STATE_READY)) {
            return 0;
        }
        DesiredState desired = task.getDesired();
        if (desired.getStartAfterStopOf().isEmpty()) {
            boolean wasGated = desired.getVersion() > task.getMeta().getCreatedVersion();
            // A running task no longer has the time at which it was allowed to start.
            return wasGated && TaskStates.isRunning(task)
                    ? task.getStatus().getClockMillis()
                    : desired.getClockMillis();
        }
        // The agent ends this wait, and reports the exit before the start.
        return observed == TaskState.TASK_STATE_READY
                ? TaskStop.killAtMillis(state, task, desired.getClockMillis())
                : task.getStatus().getClockMillis();
    }
}
