package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.health.HealthTimings;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Decides when to run a starting container's health command between the engine's own checks. Immutable.
 *
 * @param since the time at which the container was first seen to listen; after a pass, the time of that first pass
 * @param lastEnd the end of the last early check, or else the time at which the agent began to watch the container
 * @param lastDuration the duration of the last early check
 * @param resultSince the time at which the result last changed; empty until a check has passed
 */
record EarlyCheckSchedule(Instant since, Instant lastEnd, Duration lastDuration, Optional<Instant> resultSince) {

    /** An early check is killed this long before the engine's next check. */
    private static final Duration KILL_MARGIN = Duration.ofMillis(300);
    /** A check begins only if it may take this much longer than the last one, so that few are killed. */
    private static final Duration SPARE_TIME = Duration.ofMillis(1_700);
    /** A result that has lasted this long is left to the engine's checks. */
    private static final Duration FOLLOW_UP_TIME = Duration.ofMinutes(1);
    private static final Duration MIN_FOLLOW_UP_SPACING = Duration.ofSeconds(1);
    private static final int FOLLOW_UP_AGE_DIVISOR = 10;

    /** Returns the earliest time of the next check. A slow command runs for at most half of the time. */
    Instant due(HealthCommand command) {
        Instant previous = Collections.max(List.of(lastEnd, command.idleSince()));
        return previous.plus(Collections.max(List.of(spacing(command), lastDuration)));
    }

    private Duration spacing(HealthCommand command) {
        if (resultSince.isPresent() && lastEnd.isAfter(resultSince.get().plus(FOLLOW_UP_TIME))) {
            return command.interval();
        }
        if (command.hasLongStartInterval()) {
            return command.startInterval();
        }
        Duration age = Duration.between(since, lastEnd);
        if (resultSince.isEmpty()) {
            return Duration.ofNanos(HealthTimings.earlyCheckDelay(age.toNanos(), command.startInterval().toNanos()));
        }
        Duration slowed = Collections.min(List.of(age.dividedBy(FOLLOW_UP_AGE_DIVISOR), command.startInterval()));
        return Collections.max(List.of(MIN_FOLLOW_UP_SPACING, slowed));
    }

    /** Returns the timeout of a check that begins now; empty if none may begin. */
    Optional<Duration> timeout(HealthCommand command, Instant now, boolean engineHasStartInterval) {
        Duration available =
                Duration.between(now, command.nextEngineCheck(now, engineHasStartInterval)).minus(KILL_MARGIN);
        if (command.isBusy() || now.isBefore(due(command)) || available.compareTo(lastDuration.plus(SPARE_TIME)) < 0) {
            return Optional.empty();
        }
        return Optional.of(Collections.min(List.of(available, command.timeout())));
    }

    /** Returns the schedule after one more check. */
    EarlyCheckSchedule after(Instant began, Instant ended) {
        return new EarlyCheckSchedule(since, ended, Duration.between(began, ended), resultSince);
    }

    /** Returns the schedule after the first pass, or after a later change of the result. */
    EarlyCheckSchedule withNewResult(Instant now) {
        return new EarlyCheckSchedule(resultSince.isPresent() ? since : now, lastEnd, lastDuration, Optional.of(now));
    }
}
