package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.v1.ServiceSpec;

/** The flags that run a job on a schedule. */
final class ScheduleFlags {

    private static final String SCHEDULE = "--schedule";
    private static final String TIME_ZONE = "--schedule-timezone";

    private ScheduleFlags() {}

    static void declare(FlagSpecs specs) {
        specs.value(SCHEDULE, "CRON",
                "Run a job at these times instead of now: minute, hour, day, month and weekday, such as '17 3 * * *',"
                        + " or @hourly, @daily, @weekly, @monthly or @yearly; none = no schedule (default)."
                        + " 'service update --force' runs it now.")
                .value(TIME_ZONE, "ZONE", "Time zone of the schedule, such as Europe/Berlin. Default UTC.");
    }

    /** True if the flags give the service a schedule. */
    static boolean setsSchedule(Flags flags) {
        String cron = flags.value(SCHEDULE);
        return cron != null && !cron.equals("none");
    }

    static void apply(Flags flags, ServiceSpec.Builder spec) {
        if (setsSchedule(flags)) {
            spec.getScheduleBuilder().setCron(String.valueOf(flags.value(SCHEDULE)));
        } else if (flags.has(SCHEDULE)) {
            spec.clearSchedule();
        }
        String zone = flags.value(TIME_ZONE);
        if (zone != null) {
            if (!spec.hasSchedule()) {
                throw new CliUsageException("schedule-timezone can only be used with a schedule: add --schedule");
            }
            spec.getScheduleBuilder().setTimeZone(zone);
        }
    }
}
