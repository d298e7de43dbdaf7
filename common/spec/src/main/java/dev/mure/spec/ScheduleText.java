package dev.mure.spec;

import com.google.protobuf.Timestamp;
import dev.mure.v1.Schedule;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Formats a schedule and its times. Times are shown in the schedule's zone, where they match its expression. */
public final class ScheduleText {

    private static final String UTC = "UTC";
    private static final DateTimeFormatter MINUTES = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT);

    private final Schedule schedule;
    private final ZoneId zone;

    public ScheduleText(Schedule schedule) {
        this.schedule = schedule;
        // This Java runtime may be older than the leader's.
        this.zone = ZoneId.of(isKnownZone(schedule.getTimeZone()) ? schedule.getTimeZone() : UTC);
    }

    public static boolean isKnownZone(String name) {
        return !name.isEmpty() && ZoneId.getAvailableZoneIds().contains(name);
    }

    /** Returns, for example, {@code 17 3 * * * (UTC)}. */
    public String expression() {
        return schedule.getCron() + " (" + (schedule.getTimeZone().isEmpty() ? UTC : schedule.getTimeZone()) + ")";
    }

    /** Returns, for example, {@code 2031-05-04 03:17}. */
    public String time(Timestamp time) {
        return MINUTES.format(Instant.ofEpochSecond(time.getSeconds()).atZone(zone));
    }

    /** Returns, for example, {@code 2031-05-04 03:17 UTC}. */
    public String timeInZone(Timestamp time) {
        return time(time) + " " + zone.getId();
    }

    /** Returns, for example, {@code next run 2031-05-04 03:17 UTC}. That time can pass while a run is in progress. */
    public String nextRun(ScheduleStatus status) {
        if (!status.hasNextDue()) {
            return "no run scheduled";
        }
        boolean running = status.getRunsList().stream().anyMatch(run -> run.getState() == ScheduledRun.State.RUNNING);
        return "next run " + timeInZone(status.getNextDue())
                + (running ? ", but not before the run in progress has ended" : "");
    }
}
