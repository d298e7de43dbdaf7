package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.HealthChecks;
import dev.mure.v1.Rollout;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.Optional;

/** Computes how long a new task must run before it counts as healthy and the old task may be stopped in its favor. */
final class MinHealthy {

    private static final long DEFAULT_MONITOR_MILLIS = 5_000;

    private MinHealthy() {}

    /**
     * Returns the policy's min-healthy time. If none is set and the task has no health check, a task that runs
     * alongside an old task gets the monitor time instead, so that a new task that exits right after starting does not
     * displace a working one.
     */
    static long millis(ClusterState state, UpdateConfig policy, Task task) {
        long configured = StateTime.millis(policy.getMinHealthy());
        return configured == 0 && !hasHealthCheck(state, task) && taskAlongside(state, task).isPresent()
                ? monitorMillis(policy)
                : configured;
    }

    /** Returns the upper bound of {@link #millis} for tasks under this policy. Deadlines must allow for this time. */
    static long maxMillis(UpdateConfig policy) {
        long configured = StateTime.millis(policy.getMinHealthy());
        return configured > 0 ? configured : switch (policy.getOrder()) {
            case START_FIRST, AUTO -> monitorMillis(policy);
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> 0;
        };
    }

    /** Returns the value of {@link #millis} that estimates assume for the slots of a rollout. */
    static long expectedMillis(ClusterState state, Rollout rollout) {
        boolean hasHealthCheck = state.revision(rollout.getServiceId(), rollout.getToRevision())
                .filter(HealthChecks::isDefined).isPresent();
        return hasHealthCheck ? StateTime.millis(rollout.getPolicy().getMinHealthy()) : maxMillis(rollout.getPolicy());
    }

    static long monitorMillis(UpdateConfig policy) {
        long millis = StateTime.millis(policy.getMonitor());
        return millis > 0 ? millis : DEFAULT_MONITOR_MILLIS;
    }

    /** Returns another task that serves in the same slot. */
    static Optional<Task> taskAlongside(ClusterState state, Task task) {
        return state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> !other.getId().equals(task.getId()) && EffectiveTaskState.mayBeRunning(state, other)
                        && EffectiveTaskState.isRunning(state, other))
                .findFirst();
    }

    private static boolean hasHealthCheck(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).filter(HealthChecks::isDefined).isPresent();
    }
}
