package dev.mure.agent.session;

import java.time.Duration;

/**
 * The timeouts and intervals of a session. In a large cluster, the reconnect window is added to the waits for a commit:
 * for the welcome, and for acknowledgements.
 *
 * @param minRetryDelay the delay after a failed attempt during the first round; doubles with every round in which no
 *     manager accepted the session
 * @param maxRoundDelay the maximum sum of the delays in one round, however long the outage. Every manager must be tried
 *     within the grace period that a new leader gives a node to reconnect, five seconds by default; otherwise the
 *     node's tasks are rescheduled
 * @param welcomeTimeout the maximum time to connect, and then again to be welcomed
 * @param probeInterval the silence after which the manager is probed; it then has {@code probeTimeout} to respond
 * @param ackTimeout the maximum time to wait for the acknowledgement of a report before trying another manager
 * @param linger the time for which a non-urgent status is held back; see {@link StatusOutbox}. Longer than a container
 *     takes to start, because otherwise the RUNNING report would have to wait behind an in-flight STARTING report
 */
public record SessionSettings(Duration minRetryDelay, Duration maxRoundDelay, Duration welcomeTimeout,
        Duration probeInterval,
        Duration probeTimeout, Duration ackTimeout, Duration linger) {

    public static SessionSettings defaults() {
        return new SessionSettings(Duration.ofMillis(50), Duration.ofSeconds(2), Duration.ofSeconds(5),
                Duration.ofMillis(1_500), Duration.ofMillis(2_500), Duration.ofSeconds(10), Duration.ofSeconds(1));
    }
}
