package dev.mure.agent.runtime.health;

import java.time.Duration;

/** The settings that all kinds of health checks have. All times are in nanoseconds. */
public interface HealthTimings {

    long DEFAULT_INTERVAL = Duration.ofSeconds(30).toNanos();
    long DEFAULT_TIMEOUT = Duration.ofSeconds(30).toNanos();
    long DEFAULT_START_INTERVAL = Duration.ofSeconds(5).toNanos();
    long MIN_EARLY_CHECK_DELAY = Duration.ofMillis(100).toNanos();

    /**
     * Returns the time between two early checks. They slow down with the task's age, and add at most a quarter to the
     * time it takes to start.
     */
    static long earlyCheckDelay(long age, long startInterval) {
        return Math.min(startInterval, Math.max(MIN_EARLY_CHECK_DELAY, age / 4));
    }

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
