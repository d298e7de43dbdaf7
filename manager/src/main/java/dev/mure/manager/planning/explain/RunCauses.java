package dev.mure.manager.planning.explain;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.RunTimers;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.Action;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.Service;
import java.util.Optional;

/** Finds and describes the runs of jobs that take too long. */
final class RunCauses {

    private RunCauses() {}

    static Optional<Cause> of(ClusterState state, Service job, long nowMillis) {
        Optional<String> error = RunTimers.error(state, job);
        if (error.isPresent()) {
            return Optional.of(new Cause.RunTimedOut(job, error.get()));
        }
        return job.hasSchedule()
                && ScheduledRuns.delaysNextRun(job.getScheduleStatus(), StateTime.wallTime(state, nowMillis))
                        ? Optional.of(new Cause.RunOverdue(job))
                        : Optional.empty();
    }

    static String summary(Cause.RunOverdue overdue) {
        ScheduleStatus status = overdue.job().getScheduleStatus();
        ScheduleText text = new ScheduleText(overdue.job().getSchedule());
        Timestamp started = status.getRunsList().getLast().getStartedAt();
        return "the run that started at " + text.time(started) + " is still in progress, and delays the run due at "
                + text.timeInZone(status.getNextDue());
    }

    static Advice advice(Cause.RunOverdue overdue) {
        Service job = overdue.job();
        if (!job.getJob().hasTimeout()) {
            return new Advice("if it hangs, limit the duration of runs, including this one" + composeKey(job),
                    "mure service update --job-timeout DURATION " + job.getName());
        }
        return new Advice("wait until it ends or reaches its timeout of "
                + GoDuration.formatMillis(StateTime.millis(job.getJob().getTimeout())) + ", or start it over",
                "mure service update --force " + job.getName()).withAction(Action.Kind.RESTART, job);
    }

    static Advice advice(Cause.RunTimedOut timedOut) {
        return new Advice("fix what makes it slow or raise its --job-timeout" + composeKey(timedOut.job())
                + ", then run it again",
                "mure service update --force " + timedOut.job().getName())
                .withAction(Action.Kind.RESTART, timedOut.job());
    }

    private static String composeKey(Service job) {
        return Remediation.inComposeFile(job, "x-mure.job-timeout");
    }
}
