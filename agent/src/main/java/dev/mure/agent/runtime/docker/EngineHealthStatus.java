package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.InspectedContainer.Check;
import dev.mure.agent.runtime.docker.engine.InspectedContainer.Health;
import java.time.Instant;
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
    static EngineHealthStatus of(InspectedContainer response) {
        return response.state().health().map(health -> of(health, retries(response)))
                .orElse(conclusive(new ContainerHealth.None()));
    }

    private static EngineHealthStatus of(Health health, long retries) {
        return switch (health.status()) {
            case "starting" -> conclusive(new ContainerHealth.Starting());
            case "healthy" -> conclusive(new ContainerHealth.Healthy());
            case "unhealthy" -> health.failingStreak() >= retries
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
    static boolean mayFailForLackOfDns(InspectedContainer response, Predicate<Instant> countsFailedCheck) {
        return !response.nameServers().isEmpty() && of(response).isUnhealthy()
                && response.state().health().orElseThrow().checks().reversed().stream().limit(retries(response))
                        .anyMatch(check -> !countsFailedCheck.test(check.start()));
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

    private static long retries(InspectedContainer response) {
        long retries = response.config().healthCheck().retries();
        return retries > 0 ? retries : DEFAULT_RETRIES;
    }

    private static Optional<Instant> incompleteCheckStart(Health health) {
        return health.checks().stream().reduce((_, later) -> later)
                .filter(EngineHealthStatus::isIncomplete)
                .map(Check::start);
    }

    /**
     * Returns the output of the last check, skipping checks without useful output that were aborted because the
     * container stopped.
     */
    private static String lastOutput(Health health) {
        return health.checks().reversed().stream()
                .filter(check -> !(wasAborted(check)
                        && (check.output().isBlank() || check.output().contains(NOT_RUN_MESSAGE))))
                .map(Check::output)
                .findFirst()
                .orElse("");
    }

    /** Returns empty if the check passed. */
    static Optional<FailedCheck> failure(Check check) {
        if (isIncomplete(check)) {
            return Optional.of(FailedCheck.incomplete(check.output()));
        }
        return check.exitCode() == 0
                ? Optional.empty()
                : Optional.of(FailedCheck.exited(check.exitCode(), check.output()));
    }

    private static boolean wasAborted(Check check) {
        return isIncomplete(check) || check.exitCode() == SIGKILL_EXIT_CODE;
    }

    private static boolean isIncomplete(Check check) {
        return check.exitCode() == NO_EXIT_CODE;
    }
}
