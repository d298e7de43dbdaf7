package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerHealth;

/**
 * What the checks of a task so far mean. Immutable; the rules are Docker's.
 *
 * @param failures
 *            in a row, those that don't count left out
 */
record HealthCheckState(ContainerHealth health, int failures) {

    /** Of a task that was not checked yet. */
    static HealthCheckState begun() {
        return new HealthCheckState(new ContainerHealth.Starting(), 0);
    }

    /**
     * After one more check.
     *
     * @param age
     *            nanoseconds from the task's start to the check's
     */
    HealthCheckState after(HealthCheckResult result, long age, HealthCheck check) {
        if (result.succeeded()) {
            return new HealthCheckState(new ContainerHealth.Healthy(), 0);
        }
        if (isStartingUp(age, check)) {
            return this;
        }
        int more = failures + 1;
        return new HealthCheckState(more >= check.retries() ? new ContainerHealth.Unhealthy(result.output()) : health, more);
    }

    /** Nanoseconds from the end of a check, or from the start, to the next check. */
    long pause(long age, HealthCheck check) {
        return isStartingUp(age, check) ? check.startInterval() : check.interval();
    }

    private boolean isStartingUp(long age, HealthCheck check) {
        return health instanceof ContainerHealth.Starting && age < check.startPeriod();
    }
}
