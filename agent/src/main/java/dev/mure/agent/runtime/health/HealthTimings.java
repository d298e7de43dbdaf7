package dev.mure.agent.runtime.health;

/** The settings that all kinds of health checks have. All times are in nanoseconds. */
public interface HealthTimings {

    /** The time between two checks. */
    long interval();

    long timeout();

    /** The number of consecutive failures that make the task unhealthy. */
    int retries();

    /** The time after the start in which failures do not count, until a check has succeeded. */
    long startPeriod();

    /** The time between two checks during the start period. */
    long startInterval();
}
