package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.HealthStateLog;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.FailedCheck;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A container's health as the engine reports it. An engine that hangs, or temporarily loses containerd, counts checks
 * that it could not run as failed.
 *
 * @param reported the health according to the engine
 * @param incompleteCheckStart the start of the last check, if the container is unhealthy and that check did not exit by
 *     itself
 */
record EngineHealthStatus(ContainerHealth reported, Optional<Instant> incompleteCheckStart) {

    /** The engine's default for a check that sets no retries. */
    private static final int DEFAULT_RETRIES = 3;
    private static final int NO_EXIT_CODE = -1;
    /** The exit code of every process left in a container when its main process exits. */
    private static final long SIGKILL_EXIT_CODE = 137;
    /** The engine's output for a check that started after the container had exited. */
    private static final String NOT_RUN_MESSAGE = "cannot exec in a stopped";

    /** The status of a container without a health check that is not listening on a port yet. */
    static final EngineHealthStatus AWAITING_LISTEN =
            new EngineHealthStatus(new ContainerHealth.Starting(), Optional.empty());

    /**
     * Interprets an inspect response. The engine also reports {@code unhealthy} when it has stopped checking a paused
     * or exited container, so that status counts only if the failing streak has reached the retries.
     */
    static EngineHealthStatus of(InspectContainerResponse response) {
        HealthState health = response.getState().getHealth();
        return switch (health == null ? "" : Objects.requireNonNullElse(health.getStatus(), "")) {
            case "starting" -> conclusive(new ContainerHealth.Starting());
            case "healthy" -> conclusive(new ContainerHealth.Healthy());
            case "unhealthy" -> Objects.requireNonNullElse(health.getFailingStreak(), 0) >= retries(response)
                    ? new EngineHealthStatus(new ContainerHealth.Unhealthy(lastOutput(health)),
                            incompleteCheckStart(health))
                    : conclusive(new ContainerHealth.Starting());
            default -> conclusive(new ContainerHealth.None());
        };
    }

    /**
     * True if a container with name servers is unhealthy only with the help of a check that does not count. The engine
     * retains five checks, which then stand for any higher number of retries.
     */
    static boolean mayFailForLackOfDns(InspectContainerResponse response, Predicate<Instant> countsFailedCheck) {
        HealthState health = response.getState().getHealth();
        HostConfig host = response.getHostConfig();
        if (health == null || host == null || host.getDns() == null || host.getDns().length == 0
                || !of(response).isUnhealthy()) {
            return false;
        }
        return log(health).reversed().stream().limit(retries(response))
                .anyMatch(check -> !countsFailedCheck.test(Instant.parse(check.getStart())));
    }

    boolean isUnhealthy() {
        return reported instanceof ContainerHealth.Unhealthy;
    }

    /**
     * True if the status reflects the container rather than a failure of the engine.
     *
     * @param responsiveAt a time at which the engine was known to be able to run checks
     */
    boolean isConclusive(Instant responsiveAt) {
        return incompleteCheckStart.filter(start -> !start.isAfter(responsiveAt)).isEmpty();
    }

    private static EngineHealthStatus conclusive(ContainerHealth health) {
        return new EngineHealthStatus(health, Optional.empty());
    }

    private static int retries(InspectContainerResponse response) {
        return Optional.ofNullable(response.getConfig().getHealthcheck()).map(HealthCheck::getRetries)
                .filter(retries -> retries > 0)
                .orElse(DEFAULT_RETRIES);
    }

    private static Optional<Instant> incompleteCheckStart(HealthState health) {
        return log(health).stream().reduce((_, later) -> later)
                .filter(EngineHealthStatus::isIncomplete)
                .map(HealthStateLog::getStart)
                .map(Instant::parse);
    }

    /**
     * Returns the output of the last check, skipping checks without useful output that were aborted because the
     * container stopped.
     */
    private static String lastOutput(HealthState health) {
        return log(health).reversed().stream()
                .filter(check -> !(wasAborted(check)
                        && (output(check).isBlank() || output(check).contains(NOT_RUN_MESSAGE))))
                .map(EngineHealthStatus::output)
                .findFirst()
                .orElse("");
    }

    /** Returns empty if the check passed. */
    static Optional<FailedCheck> failure(HealthStateLog check) {
        if (isIncomplete(check)) {
            return Optional.of(FailedCheck.incomplete(output(check)));
        }
        return exitCode(check) == 0
                ? Optional.empty()
                : Optional.of(FailedCheck.exited(exitCode(check), output(check)));
    }

    private static boolean wasAborted(HealthStateLog check) {
        return isIncomplete(check) || exitCode(check) == SIGKILL_EXIT_CODE;
    }

    private static boolean isIncomplete(HealthStateLog check) {
        return exitCode(check) == NO_EXIT_CODE;
    }

    private static long exitCode(HealthStateLog check) {
        return Objects.requireNonNullElse(check.getExitCodeLong(), 0L);
    }

    private static String output(HealthStateLog check) {
        return Objects.requireNonNullElse(check.getOutput(), "");
    }

    private static List<HealthStateLog> log(HealthState health) {
        return Objects.requireNonNullElse(health.getLog(), List.of());
    }
}
