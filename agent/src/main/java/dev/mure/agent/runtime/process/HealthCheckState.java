package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerHealth;

/**
 * The health of a task, derived from its checks so far by Docker's rules. Immutable.
 *
 * @param failures consecutive failures, excluding failures in the start period
 */
record HealthCheckState(ContainerHealth health, int failures) {

    /** Returns the state before the first check. */
    static HealthCheckState initial() {
        return new HealthCheckState(new ContainerHealth.Starting(), 0);
    }

    /**
     * Returns the state after one more check.
     *
     * @param ageNanos the time from the start of the task to the start of the check
     */
    HealthCheckState after(HealthCheckResult result, long ageNanos, HealthCheck check) {
        if (result.succeeded()) {
            return new HealthCheckState(new ContainerHealth.Healthy(), 0);
        }
        if (isInStartPeriod(ageNanos, check)) {
            return this;
        }
        int newFailures = failures + 1;
        return new HealthCheckState(
                newFailures >= check.retries() ? new ContainerHealth.Unhealthy(result.output()) : health, newFailures);
    }

    /** Returns the time from the end of a check, or from the start of the task, to the next check. */
    long delayNanos(long ageNanos, HealthCheck check) {
        return isInStartPeriod(ageNanos, check) ? check.startInterval() : check.interval();
    }

    private boolean isInStartPeriod(long ageNanos, HealthCheck check) {
        return health instanceof ContainerHealth.Starting && ageNanos < check.startPeriod();
    }
}
