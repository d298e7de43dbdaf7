package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.agent.runtime.health.HealthTimings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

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
    static Optional<HealthCommand> of(InspectedContainer response) {
        ProcessConfig.HealthCheck check = response.config().healthCheck();
        InspectedContainer.State state = response.state();
        if (check.test().size() < 2 || state.health().isEmpty()) {
            return Optional.empty();
        }
        Instant idleSince = state.startedAt();
        Duration lastWait = Duration.ZERO;
        Optional<FailedCheck> lastFailure = Optional.empty();
        for (InspectedContainer.Check entry : state.health().get().checks()) {
            lastWait = Duration.between(idleSince, entry.start());
            idleSince = entry.end();
            lastFailure = EngineHealthStatus.failure(entry);
        }
        return Optional.of(new HealthCommand(commandLine(check.test(), response.config().shell()),
                orDefault(check.interval(), HealthTimings.DEFAULT_INTERVAL),
                orDefault(check.timeout(), HealthTimings.DEFAULT_TIMEOUT),
                ContainerLabels.startInterval(response.config().labels())
                        .orElse(orDefault(check.startInterval(), HealthTimings.DEFAULT_START_INTERVAL)),
                state.startedAt().plus(orDefault(check.startPeriod(), 0)), idleSince, lastWait,
                !state.status().equals("running"), response.execIds(), lastFailure));
    }

    private static List<String> commandLine(List<String> test, List<String> shell) {
        List<String> commandLine = new ArrayList<>();
        if (test.getFirst().equals("CMD-SHELL")) {
            commandLine.addAll(shell.isEmpty() ? DEFAULT_SHELL : shell);
        }
        commandLine.addAll(test.subList(1, test.size()));
        return List.copyOf(commandLine);
    }

    private static Duration orDefault(long nanos, long defaultNanos) {
        return Duration.ofNanos(nanos <= 0 ? defaultNanos : nanos);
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
