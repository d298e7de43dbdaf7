package dev.mure.agent.task;

import java.time.Duration;

/**
 * The timeouts and delays of task supervision.
 *
 * @param minRetryDelay the delay after the first failed runtime call; doubles up to {@code maxRetryDelay}
 * @param engineTimeout the time for which a task that is to run waits for an unresponsive engine before it fails, so
 *     that the cluster can try another node
 * @param exitConfirmationTimeout the time to wait for the engine to confirm the exit of a container whose process is
 *     gone
 * @param defaultGrace the time between the stop signal and the kill, unless the spec sets one
 * @param outputTimeout the maximum time for which the status of a failed task waits for the last output lines
 * @param checkReportDelay the time for which a task may be starting before its last health check is reported
 */
public record SupervisionSettings(Duration minRetryDelay, Duration maxRetryDelay, Duration engineTimeout,
        Duration exitConfirmationTimeout,
        Duration defaultGrace, Duration outputTimeout, Duration checkReportDelay) {

    public static SupervisionSettings defaults() {
        return new SupervisionSettings(Duration.ofMillis(100), Duration.ofSeconds(5), Duration.ofSeconds(30),
                Duration.ofSeconds(5), Duration.ofSeconds(10), Duration.ofSeconds(1), Duration.ofSeconds(5));
    }
}
