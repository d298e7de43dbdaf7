package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * A task that was asked to stop, and may still be finishing its work.
 *
 * @param sinceMillis the state time of the request
 * @param killAtMillis the state time by which its shutdown delay, drain period and grace period have all passed. Only
 *     the agent knows when it sent the signal, so the task may be killed earlier.
 */
public record TaskStop(Task task, long sinceMillis, long killAtMillis) {

    private static final long OVERDUE_MARGIN_MILLIS = 10_000;
    public static final long DEFAULT_GRACE_MILLIS = 10_000;

    /** Returns empty unless the task has been started and is stopping, on a node that is not down. */
    public static Optional<TaskStop> of(ClusterState state, Task task) {
        if (TaskStates.isDesired(task) || EffectiveTaskState.isReleased(state, task)
                || TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING)) {
            return Optional.empty();
        }
        // An older manager has recorded only the second time.
        long since = Math.max(task.getDesired().getClockMillis(), task.getLeaving().getClockMillis());
        return Optional.of(new TaskStop(task, since, killAtMillis(state, task, since)));
    }

    /** Returns the state time by which the task is killed, if it is asked to stop at the given time. */
    public static long killAtMillis(ClusterState state, Task task, long sinceMillis) {
        // An update that shortens the periods ends them then, not in the past.
        long updatedAt = state.service(task.getServiceId())
                .map(service -> service.getPrevious().getUpdatedClockMillis()).orElse(0L);
        return Math.max(updatedAt, sinceMillis + maxMillis(state, task));
    }

    /** Returns the maximum time from the request to stop the task until it is killed. */
    public static long maxMillis(ClusterState state, Task task) {
        return maxMillis(state, task.getServiceId(), task.getRevision());
    }

    public static long maxMillis(ClusterState state, String serviceId, long revisionNumber) {
        return state.service(serviceId).map(DeferredStops::maxStopDelayMillis).orElse(0L)
                + graceMillis(state, serviceId, revisionNumber);
    }

    public static long graceMillis(ClusterState state, Task task) {
        return graceMillis(state, task.getServiceId(), task.getRevision());
    }

    private static long graceMillis(ClusterState state, String serviceId, long revisionNumber) {
        return state.revision(serviceId, revisionNumber)
                .map(revision -> revision.getTask().getContainer())
                .filter(ContainerSpec::hasStopGracePeriod)
                .map(container -> StateTime.millis(container.getStopGracePeriod()))
                .orElse(DEFAULT_GRACE_MILLIS);
    }

    /** True if the stop has taken longer than ordinary stops do, but is not overdue. */
    public boolean isSlow(long nowMillis) {
        return nowMillis >= sinceMillis + DEFAULT_GRACE_MILLIS && nowMillis < killAtMillis;
    }

    /** Returns the time after which a task of the revision that was asked to stop is overdue. */
    public static long overdueMillis(ClusterState state, String serviceId, long revision) {
        return maxMillis(state, serviceId, revision) + OVERDUE_MARGIN_MILLIS;
    }
}
