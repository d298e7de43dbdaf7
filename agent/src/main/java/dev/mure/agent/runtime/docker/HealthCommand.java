package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.HealthStateLog;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.HealthCheck;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.health.HealthTimings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A running container's health command, as the engine has merged it from the spec and the image, and the engine's
 * schedule for it.
 *
 * @param commandLine the program and its arguments, including the shell
 * @param idleSince the end of the engine's last check, or else the start of the container
 * @param lastWait the time that the engine waited before its last check
 * @param execIds the commands that are being executed in the container
 * @param lastFailure the engine's last check, if it failed
 */
record HealthCommand(List<String> commandLine, Duration interval, Duration timeout, Duration startInterval,
        Instant startPeriodEnd, Instant idleSince, Duration lastWait, boolean paused, List<String> execIds,
        Optional<FailedCheck> lastFailure) {

    private static final List<String> DEFAULT_SHELL = List.of("/bin/sh", "-c");
    /** A check that the engine has not begun this long after its expected time was not due then. */
    private static final Duration TIMER_TOLERANCE = Duration.ofSeconds(1);

    /** Interprets the inspect response of a running container; empty if the engine runs no check. */
    static Optional<HealthCommand> of(InspectContainerResponse response) {
        HealthCheck check = response.getConfig().getHealthcheck();
        HealthState health = response.getState().getHealth();
        String startedAt = response.getState().getStartedAt();
        if (check == null || check.getTest() == null || check.getTest().size() < 2 || health == null
                || startedAt == null) {
            return Optional.empty();
        }
        Instant started = Instant.parse(startedAt);
        Instant idleSince = started;
        Duration lastWait = Duration.ZERO;
        Optional<FailedCheck> lastFailure = Optional.empty();
        for (HealthStateLog entry : Objects.requireNonNullElse(health.getLog(), List.<HealthStateLog>of())) {
            lastWait = Duration.between(idleSince, Instant.parse(entry.getStart()));
            idleSince = Instant.parse(entry.getEnd());
            lastFailure = EngineHealthStatus.failure(entry);
        }
        boolean paused = !"running".equals(response.getState().getStatus());
        return Optional.of(new HealthCommand(commandLine(check.getTest(), response),
                orDefault(check.getInterval(), HealthTimings.DEFAULT_INTERVAL),
                orDefault(check.getTimeout(), HealthTimings.DEFAULT_TIMEOUT),
                ContainerLabels.startInterval(Objects.requireNonNullElse(response.getConfig().getLabels(), Map.of()))
                        .orElse(orDefault(check.getStartInterval(), HealthTimings.DEFAULT_START_INTERVAL)),
                started.plus(orDefault(check.getStartPeriod(), 0)), idleSince, lastWait, paused,
                Objects.requireNonNullElse(response.getExecIds(), List.of()), lastFailure));
    }

    private static List<String> commandLine(List<String> test, InspectContainerResponse response) {
        List<String> commandLine = new ArrayList<>();
        if (test.getFirst().equals("CMD-SHELL")) {
            commandLine.addAll(shell(response));
        }
        commandLine.addAll(test.subList(1, test.size()));
        return List.copyOf(commandLine);
    }

    /** The Docker library has no field for the shell. */
    private static List<String> shell(InspectContainerResponse response) {
        if (response.getRawValues().get("Config") instanceof Map<?, ?> config
                && config.get("Shell") instanceof List<?> shell && !shell.isEmpty()) {
            return shell.stream().map(String::valueOf).toList();
        }
        return DEFAULT_SHELL;
    }

    private static Duration orDefault(@Nullable Long nanos, long defaultNanos) {
        return Duration.ofNanos(nanos == null || nanos <= 0 ? defaultNanos : nanos);
    }

    /** True if no check may begin now. Any command in the container may be a check. */
    boolean isBusy() {
        return paused || !execIds.isEmpty();
    }

    /** True for a command such as {@code curl … || kill 1}, whose failure is not harmless. */
    boolean mayKill() {
        return commandLine.stream().anyMatch(argument -> argument.contains("kill"));
    }

    boolean hasLongStartInterval() {
        return startInterval.toNanos() > HealthTimings.DEFAULT_START_INTERVAL;
    }

    /**
     * Returns the earliest time at which the engine may begin its next check of a starting container.
     *
     * @param engineHasStartInterval true from Engine 25 on. Those versions differ in their default start interval, and
     *     in whether they check at the end of the start period
     */
    Instant nextEngineCheck(Instant now, boolean engineHasStartInterval) {
        List<Instant> candidates = new ArrayList<>(List.of(idleSince.plus(interval)));
        if (engineHasStartInterval && idleSince.isBefore(startPeriodEnd)) {
            candidates.add(idleSince.plus(startInterval));
            candidates.add(startPeriodEnd);
        }
        return candidates.stream().filter(time -> time.plus(TIMER_TOLERANCE).isAfter(now))
                .min(Comparator.naturalOrder()).orElse(now);
    }
}
