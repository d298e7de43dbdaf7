package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.health.HealthCheckResult;
import dev.mure.agent.runtime.health.HealthCheckState;
import dev.mure.agent.runtime.health.HealthTimings;

/**
 * Decides when to probe a task, and derives its health. Regular probes follow Docker's rules for a command. Until the
 * first success there are extra probes in between, whose failures do not count, so that a task gets traffic as soon as
 * it can serve. Immutable; times are nanoseconds since probing began.
 *
 * @param due the time of the next regular probe
 */
record ProbeSchedule(HealthTimings timings, HealthCheckState state, long due) {

    static ProbeSchedule ofStartingTask(HealthTimings timings) {
        HealthCheckState state = HealthCheckState.initial();
        return new ProbeSchedule(timings, state, state.delayNanos(0, timings));
    }

    /** Returns the schedule of a task that an earlier agent has reported as running. Its probe may be overdue. */
    static ProbeSchedule ofRunningTask(HealthTimings timings) {
        return new ProbeSchedule(timings, new HealthCheckState(new ContainerHealth.Healthy(), 0), 0);
    }

    /** Returns the time to wait before the next probe. */
    long delay(long now) {
        long untilDue = Math.max(0, due - now);
        if (!(state.health() instanceof ContainerHealth.Starting)) {
            return untilDue;
        }
        return Math.min(untilDue, HealthTimings.earlyCheckDelay(now, timings.startInterval()));
    }

    /** Returns the schedule after one more probe. */
    ProbeSchedule after(HealthCheckResult result, long began, long ended) {
        if (!result.succeeded() && began < due) {
            return this;
        }
        HealthCheckState next = state.after(result, began, timings);
        return new ProbeSchedule(timings, next, ended + next.delayNanos(ended, timings));
    }
}
