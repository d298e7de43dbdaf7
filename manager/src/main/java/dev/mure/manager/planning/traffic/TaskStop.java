package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * A task that was asked to stop, and may still be finishing its work.
 *
 * @param sinceMillis the state time of the request
 * @param killAtMillis the state time by which its shutdown delay, drain period, hooks and grace period have all passed. Only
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
        long since = task.getDesired().getClockMillis();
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
        return state.service(task.getServiceId()).map(DeferredStops::maxStopDelayMillis).orElse(0L)
                + hooksAndGraceMillis(state, task);
    }

    /** Returns the maximum time from the end of the task's drain until it is killed. Hooks get a grace period too. */
    public static long hooksAndGraceMillis(ClusterState state, Task task) {
        boolean hasHooks = task.getStatus().getContainer().getHooksBegun()
                || state.revision(task.getServiceId(), task.getRevision())
                        .filter(revision -> revision.getTask().getPreStopCount() > 0).isPresent();
        return (hasHooks ? 2 : 1) * graceMillis(state, task);
    }

    public static long graceMillis(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> revision.getTask().getContainer())
                .filter(ContainerSpec::hasStopGracePeriod)
                .map(container -> StateTime.millis(container.getStopGracePeriod()))
                .orElse(DEFAULT_GRACE_MILLIS);
    }

    /** True if the stop has taken longer than ordinary stops do, but is not overdue. */
    public boolean isSlow(long nowMillis) {
        return nowMillis >= sinceMillis + DEFAULT_GRACE_MILLIS && nowMillis < killAtMillis;
    }

    /** Returns the time after which a task that was asked to stop is overdue. */
    public static long overdueMillis(ClusterState state, Task task) {
        return maxMillis(state, task) + OVERDUE_MARGIN_MILLIS;
    }

    /** Returns that time for a task of the service's current revision. */
    public static long overdueMillis(ClusterState state, Service service) {
        return overdueMillis(state,
                Task.newBuilder().setServiceId(service.getId()).setRevision(service.getRevision()).build());
    }
}
