package dev.mure.agent.session;

import dev.mure.node.ExponentialBackoff;
import java.time.Duration;

/**
 * The timeouts and intervals of a session.
 *
 * @param minRetryDelay the delay after a failed attempt during the first round; doubles with every round in which no
 *     manager accepted the session
 * @param maxRoundDelay the maximum sum of the delays in one round, however long the outage. Every manager must be tried
 *     within the grace period that a new leader gives a node to reconnect, five seconds by default; otherwise the
 *     node's tasks are rescheduled
 * @param welcomeTimeout the maximum time from the connection attempt to the welcome message
 * @param probeInterval the time between two liveness probes of the manager, each limited by {@code probeTimeout}
 * @param ackTimeout the maximum time to wait for the acknowledgement of a report before trying another manager
 * @param linger the time for which a non-urgent status is held back; see {@link StatusOutbox}. Longer than a container
 *     takes to start, because otherwise the RUNNING report would have to wait behind an in-flight STARTING report
 */
public record SessionSettings(Duration minRetryDelay, Duration maxRoundDelay, Duration welcomeTimeout,
        Duration probeInterval,
        Duration probeTimeout, Duration ackTimeout, Duration linger) {

    public static SessionSettings defaults() {
        return new SessionSettings(Duration.ofMillis(50), Duration.ofSeconds(2), Duration.ofSeconds(5),
                Duration.ofSeconds(1), Duration.ofSeconds(3), Duration.ofSeconds(10), Duration.ofSeconds(1));
    }

    /**
     * Returns the maximum delay before the next attempt.
     *
     * @param failedAttempts the number of attempts since the last session
     * @param managers the number of managers to try
     */
    Duration maxRetryDelay(int failedAttempts, int managers) {
        int rounds = failedAttempts / managers;
        return new ExponentialBackoff(minRetryDelay, maxRoundDelay.dividedBy(managers)).delay(rounds);
    }
}
