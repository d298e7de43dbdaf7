package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.SocketTables;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the health command of one starting container before the engine would, so that its task gets traffic as soon as
 * it can serve. The engine never learns the results, so the checks go on until one of its own passes. Used by one
 * thread.
 *
 * <p>The container must listen on an address other than loopback: the temporary server with which a database image
 * initializes its data would pass the check too.
 */
final class EarlyChecker {

    private static final Logger log = LoggerFactory.getLogger(EarlyChecker.class);

    private static final ApiVersion START_INTERVAL_API = new ApiVersion(1, 44);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final long MIN_POLL_MILLIS = 100;
    private static final long MAX_POLL_MILLIS = 1_000;
    /** Polls slow down with the container's age, because some containers never listen. */
    private static final int POLL_AGE_DIVISOR = 20;
    /** The engine sends no event when one of its checks fails. */
    private static final Duration MAX_FOLLOW_UP_POLL = Duration.ofSeconds(5);

    private final EngineConnection engine;
    private final ContainerRef container;
    private final Instant watchedSince = Instant.now();
    /** Null until the container listens. */
    private @Nullable EarlyCheckSchedule schedule;
    private Optional<FailedCheck> lastFailure = Optional.empty();

    EarlyChecker(EngineConnection engine, ContainerRef container) {
        this.engine = engine;
        this.container = container;
    }

    /** True if the container's command may run early, and this host can tell whether the container listens. */
    boolean appliesTo(ContainerInspection inspection) {
        return inspection.healthCommand().filter(command -> !command.mayKill()).isPresent()
                && !inspection.usesHostNetwork() && inspection.state() instanceof ContainerState.Running(long pid)
                && ContainerProcesses.belongsTo(container, pid);
    }

    /** Kills a check whose timeout nobody enforces any more, for example because the agent was restarted. */
    void killAbandonedCheck(ContainerInspection inspection) throws ContainerRuntimeException, InterruptedException {
        if (!appliesTo(inspection)) {
            return;
        }
        HealthCommand command = inspection.healthCommand().orElseThrow();
        for (String id : command.execIds()) {
            try {
                new HealthCheckExec(engine, container).killIfEarlyCheck(id, command.commandLine());
            } catch (EngineApiException e) {
                log.debug("Task {}: cannot inspect the exec {}", container.taskId(), id, e);
            }
        }
    }

    /**
     * Runs a check if one is due, and returns the resulting health. Requires {@link #appliesTo}, and that the engine
     * reports the container as starting.
     *
     * @param known starting or provisional
     */
    ContainerHealth checkIfDue(ContainerInspection inspection, ContainerHealth known)
            throws ContainerRuntimeException, InterruptedException {
        boolean hasPassed = known instanceof ContainerHealth.Provisional;
        if (!hasPassed && !isListening(inspection)) {
            return known;
        }
        Instant now = Instant.now();
        EarlyCheckSchedule next = schedule != null
                ? schedule
                : new EarlyCheckSchedule(now, watchedSince, Duration.ZERO, Optional.of(now).filter(_ -> hasPassed));
        HealthCommand command = inspection.healthCommand().orElseThrow();
        ContainerHealth failed = hasPassed ? new ContainerHealth.Provisional(false) : known;
        // If the engine has checked last, its check has failed.
        ContainerHealth health = command.idleSince().isAfter(next.lastEnd()) ? failed : known;
        try {
            Optional<Duration> timeout = next.timeout(command, now, engineHasStartInterval());
            if (timeout.isPresent()) {
                Optional<FailedCheck> failure =
                        new HealthCheckExec(engine, container).run(command.commandLine(), timeout.get());
                // A check that had to make way for the engine's next one says nothing about the program.
                if (!failure.equals(Optional.of(FailedCheck.TIMED_OUT))) {
                    lastFailure = failure;
                }
                health = failure.isEmpty() ? new ContainerHealth.Provisional(true) : failed;
                next = next.after(now, Instant.now());
            }
        } catch (EngineApiException e) {
            log.debug("Task {}: the engine rejected an early health check", container.taskId(), e);
            next = next.after(now, Instant.now());
        }
        schedule = health.equals(known) ? next : next.withNewResult(Instant.now());
        return health;
    }

    /** Returns the last early check that ended by itself; empty if it passed or there is none. */
    Optional<FailedCheck> lastFailure() {
        return lastFailure;
    }

    /** Returns the time until the next call of {@link #checkIfDue}. */
    Duration pollInterval(ContainerInspection inspection) {
        if (schedule != null && schedule.resultSince().isPresent()) {
            Duration untilDue = Duration.between(Instant.now(), schedule.due(inspection.healthCommand().orElseThrow()));
            return untilDue.isPositive()
                    ? Collections.min(List.of(untilDue, MAX_FOLLOW_UP_POLL))
                    : Duration.ofMillis(MAX_POLL_MILLIS);
        }
        Instant since = schedule == null ? watchedSince : schedule.since();
        long ageMillis = Duration.between(since, Instant.now()).toMillis();
        return Duration.ofMillis(Math.clamp(ageMillis / POLL_AGE_DIVISOR, MIN_POLL_MILLIS, MAX_POLL_MILLIS));
    }

    /** Returns how long a container that has passed the engine's check waited for it without frequent early checks. */
    Duration waitForEngine(ContainerInspection inspection) throws InterruptedException {
        Optional<HealthCommand> command = inspection.healthCommand();
        if (command.isEmpty()
                || (appliesTo(inspection) && !command.get().hasLongStartInterval() && isListening(inspection))) {
            return Duration.ZERO;
        }
        return command.get().lastWait();
    }

    private boolean engineHasStartInterval()
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.call("version", REQUEST_TIMEOUT, _ -> engine.version())
                .filter(version -> version.isAtLeast(START_INTERVAL_API)).isPresent();
    }

    private static boolean isListening(ContainerInspection inspection) throws InterruptedException {
        try {
            return inspection.state() instanceof ContainerState.Running(long pid)
                    && new SocketTables(Path.of("/proc", Long.toString(pid), "net")).hasNonLoopbackListener();
        } catch (IOException e) {
            return false;
        }
    }
}
