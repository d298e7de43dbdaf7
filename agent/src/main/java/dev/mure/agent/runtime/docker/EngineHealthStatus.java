package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.HealthStateLog;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.HealthCheck;
import dev.mure.agent.runtime.ContainerHealth;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * What an engine says of a container's health. One that hangs, or has no containerd for a while, counts checks as failed that it could not make.
 *
 * @param said
 *            in its own words
 * @param unfinished
 *            the start of the last check, if the container is unhealthy by one that came to no end of its own
 */
record EngineHealthStatus(ContainerHealth said, Optional<Instant> unfinished) {

    /** Of an engine's own default where the check says nothing. */
    private static final int DEFAULT_RETRIES = 3;
    private static final int NO_EXIT_CODE = -1;
    /** As everything in a container is when its program ends. */
    private static final long KILLED = 137;
    /** What the engine says of a check that began when the container had ended. */
    private static final String NOT_RUN = "cannot exec in a stopped";

    /** Of a program that nobody checks, and which has not begun with its work. */
    static final EngineHealthStatus BEGINNING = new EngineHealthStatus(new ContainerHealth.Starting(), Optional.empty());

    /**
     * The engine also says `unhealthy` when it does not check any more, since the container was paused or has ended: only as
     * many failures as are allowed make it true.
     */
    static EngineHealthStatus of(InspectContainerResponse answer) {
        HealthState health = answer.getState().getHealth();
        return switch (health == null ? "" : Objects.requireNonNullElse(health.getStatus(), "")) {
            case "starting" -> certain(new ContainerHealth.Starting());
            case "healthy" -> certain(new ContainerHealth.Healthy());
            case "unhealthy" -> Objects.requireNonNullElse(health.getFailingStreak(), 0) >= retries(answer)
                    ? new EngineHealthStatus(new ContainerHealth.Unhealthy(lastOutput(health)), unfinished(health))
                    : certain(new ContainerHealth.Starting());
            default -> certain(new ContainerHealth.None());
        };
    }

    boolean isBad() {
        return said instanceof ContainerHealth.Unhealthy;
    }

    /**
     * Whether it tells of the program, and not of the engine.
     *
     * @param able
     *            when the engine is known to have been able to make checks
     */
    boolean isCertain(Instant able) {
        return unfinished.filter(began -> !began.isAfter(able)).isEmpty();
    }

    private static EngineHealthStatus certain(ContainerHealth health) {
        return new EngineHealthStatus(health, Optional.empty());
    }

    private static int retries(InspectContainerResponse answer) {
        return Optional.ofNullable(answer.getConfig().getHealthcheck()).map(HealthCheck::getRetries)
                .filter(retries -> retries > 0)
                .orElse(DEFAULT_RETRIES);
    }

    private static Optional<Instant> unfinished(HealthState health) {
        return log(health).stream().reduce((_, later) -> later)
                .filter(EngineHealthStatus::cameToNoEnd)
                .map(HealthStateLog::getStart)
                .map(Instant::parse);
    }

    /** Of the last check, but for the one during which the container was stopped, which could say nothing. */
    private static String lastOutput(HealthState health) {
        return log(health).reversed().stream()
                .filter(check -> !(wasCut(check) && (output(check).isBlank() || output(check).contains(NOT_RUN))))
                .map(EngineHealthStatus::output)
                .findFirst()
                .orElse("");
    }

    private static boolean wasCut(HealthStateLog check) {
        return cameToNoEnd(check) || exitCode(check) == KILLED;
    }

    private static boolean cameToNoEnd(HealthStateLog check) {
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
