package dev.mure.cli.command.service;

import dev.mure.cli.format.Table;
import dev.mure.docker.DockerText;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServiceView;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/** Formats the next due time and the last runs of a scheduled job, for {@code service ps}. */
final class ScheduleReport {

    /** The leader notices a due time within a minute. */
    private static final long OVERDUE_AFTER_SECONDS = 60;

    private final ServiceView job;
    private final ScheduleText text;

    ScheduleReport(ServiceView job) {
        this.job = job;
        this.text = new ScheduleText(job.getSpec().getSchedule());
    }

    String print(Instant now) {
        ScheduleStatus status = job.getScheduleStatus();
        String name = job.getSpec().getName();
        String heading = job.getSpec().hasSchedule()
                ? name + " runs on schedule " + text.expression() + ": " + text.nextRun(status) + overdueNote(now)
                : name + " has no schedule any more";
        if (status.getRunsCount() == 0) {
            return "\n" + heading + "\nIt has not run yet; 'mure service update --force " + name + "' runs it now.\n";
        }
        Table table = new Table().row("RUN", "STARTED", "DURATION", "RESULT", "TRIGGER", "ERROR");
        for (ScheduledRun run : status.getRunsList().reversed()) {
            table.row(Long.toString(run.getNumber()), text.time(run.getStartedAt()), duration(run),
                    DockerText.capitalize(run.getState().name().toLowerCase(Locale.ROOT)), trigger(run),
                    run.getError().isEmpty() ? "" : "\"" + run.getError() + "\"");
        }
        return "\n" + heading + "\n" + table.print();
    }

    /** Explains a due time that has passed although no run is in the way. */
    private String overdueNote(Instant now) {
        ScheduleStatus status = job.getScheduleStatus();
        boolean overdue = status.hasNextDue() && status.getRunsList().stream().allMatch(ScheduledRun::hasEndedAt)
                && now.getEpochSecond() - status.getNextDue().getSeconds() > OVERDUE_AFTER_SECONDS;
        return overdue
                ? "\nThat time has passed on this machine. The cluster has no leader, or the leader's clock is behind or"
                        + " it lacks the time zone."
                : "";
    }

    /** The clock may have been set back during the run. */
    private static String duration(ScheduledRun run) {
        long seconds = run.getEndedAt().getSeconds() - run.getStartedAt().getSeconds();
        return run.hasEndedAt() ? GoDuration.format(Duration.ofSeconds(Math.max(0, seconds))) : "";
    }

    private String trigger(ScheduledRun run) {
        if (!run.hasDue()) {
            return "manual";
        }
        if (!run.hasMissedSince()) {
            return "schedule";
        }
        return run.getMissedSince().equals(run.getDue())
                ? "late, was due " + text.time(run.getDue())
                : "late, for all times from " + text.time(run.getMissedSince()) + " to " + text.time(run.getDue());
    }
}
