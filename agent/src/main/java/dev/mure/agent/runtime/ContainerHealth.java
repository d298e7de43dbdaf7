package dev.mure.agent.runtime;

import dev.mure.v1.ErrorReason.Code;
import java.time.Duration;

/** The health check status of a task's container. */
public sealed interface ContainerHealth {

    /** The container has no health check. */
    record None() implements ContainerHealth {}

    /** No check has succeeded yet, and the failure threshold has not been reached. */
    record Starting() implements ContainerHealth {}

    /**
     * An early check has succeeded, but none of the engine's. Its failures never make the container unhealthy.
     *
     * @param passing the result of the latest check
     */
    record Provisional(boolean passing) implements ContainerHealth {}

    /**
     * A check has succeeded, and the failure threshold has not been reached since.
     *
     * @param checkWait the time for which the starting container went unchecked before it passed; zero if that was
     *     short or is unknown
     */
    record Healthy(Duration checkWait) implements ContainerHealth {

        /** Docker's default start interval. Waits up to this one are not worth the user's attention. */
        private static final long SHORT_WAIT_SECONDS = 5;

        public Healthy {
            long seconds = checkWait.plusMillis(500).toSeconds();
            checkWait = Duration.ofSeconds(seconds > SHORT_WAIT_SECONDS ? seconds : 0);
        }

        public Healthy() {
            this(Duration.ZERO);
        }
    }

    /**
     * The number of consecutive failures has reached the threshold.
     *
     * @param output the output of the last check, sanitized by {@link OutputSanitizer#oneLine}; may be empty
     * @param code UNHEALTHY, or a more specific code
     */
    record Unhealthy(String output, Code code) implements ContainerHealth {

        public Unhealthy {
            output = OutputSanitizer.oneLine(output);
        }

        public Unhealthy(String output) {
            this(output, Code.UNHEALTHY);
        }
    }
}
