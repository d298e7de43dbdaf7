package dev.mure.agent.runtime.health;

import dev.mure.agent.runtime.FailedCheck;
import dev.mure.v1.ErrorReason.Code;
import java.util.Optional;

/**
 * The result of one health check.
 *
 * @param output the text to report if this check makes the task unhealthy
 * @param failureCode the code to report with it
 */
public record HealthCheckResult(Optional<FailedCheck> failure, String output, Code failureCode) {

    public static HealthCheckResult passed(String output) {
        return new HealthCheckResult(Optional.empty(), output, Code.UNHEALTHY);
    }

    public static HealthCheckResult failed(FailedCheck failure, String output) {
        return new HealthCheckResult(Optional.of(failure), output, Code.UNHEALTHY);
    }

    public boolean succeeded() {
        return failure.isEmpty();
    }
}
