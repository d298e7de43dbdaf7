package dev.mure.manager.planning.schedule;

import static dev.mure.manager.planning.schedule.WallTimes.instant;
import static dev.mure.manager.planning.schedule.WallTimes.timestamp;

import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides which due time of a schedule starts a run, and which one is next. The clock may show any time: it may have
 * been stepped, or belong to a new leader.
 *
 * @param now the leader's wall time
 */
public record DueTimes(CronSchedule schedule, Instant now) {

    /** A run that starts this long after its due time is late. */
    static final Duration LATE_AFTER = Duration.ofMinutes(1);

    /**
     * Clocks that differ by less than this are taken to disagree, and the times that one of them has passed stay
     * handled. A larger difference is taken for a wrong clock, and only the end of its jump stays handled.
     */
    static final Duration MAX_CLOCK_SKEW = Duration.ofHours(3);

    /** True if {@link #advance} may change the status. Checking this needs no cron expression. */
    public static boolean needsAdvance(ScheduleStatus status, Instant now) {
        return !status.hasNextDue() || now.isBefore(instant(status.getComputedAt()))
                || (isDue(status, now) && !ScheduledRuns.isRunning(status));
    }

    static boolean isDue(ScheduleStatus status, Instant now) {
        return status.hasNextDue() && !now.isBefore(instant(status.getNextDue()));
    }

    /** Starts a run if one is due and none is in progress, and updates the next due time. */
    public ScheduleStatus advance(ScheduleStatus status) {
        HandledTimes handled = new HandledTimes(status.getHandledList());
        if (!status.hasNextDue()) {
            // A new schedule has missed nothing.
            return withNextDue(status, handled.plus(now.minus(MAX_CLOCK_SKEW), now));
        }
        if (!isDue(status, now)) {
            return now.isBefore(instant(status.getComputedAt())) ? withNextDue(status, handled) : status;
        }
        if (ScheduledRuns.isRunning(status)) {
            return status;
        }
        Instant firstMissed = instant(status.getNextDue());
        Instant due = schedule.last(firstMissed, now);
        if (handled.contains(due)) {
            // The clock was behind, and has been corrected.
            return withNextDue(status, handled);
        }
        Instant skewLimit = due.minus(MAX_CLOCK_SKEW);
        // An ordinary run also covers the wait before it, so that only steps of the clock leave large gaps.
        Instant handledFrom = firstMissed.isAfter(skewLimit) ? instant(status.getComputedAt()) : skewLimit;
        return withNextDue(ScheduledRuns.start(status, run(firstMissed, due)), handled.plus(handledFrom, due));
    }

    private ScheduledRun.Builder run(Instant firstMissed, Instant due) {
        ScheduledRun.Builder run = ScheduledRun.newBuilder().setDue(timestamp(due)).setStartedAt(timestamp(now));
        return now.isBefore(firstMissed.plus(LATE_AFTER)) ? run : run.setMissedSince(timestamp(firstMissed));
    }

    private ScheduleStatus withNextDue(ScheduleStatus status, HandledTimes handled) {
        Optional<Instant> next = schedule.next(now);
        while (next.filter(handled::contains).isPresent()) {
            next = next.flatMap(handled::handledUntil).flatMap(schedule::next);
        }
        return next.map(due -> status.toBuilder()
                .setNextDue(timestamp(due))
                .setComputedAt(timestamp(now))
                .clearHandled()
                .addAllHandled(handled.ranges())
                .build()).orElse(status);
    }
}
