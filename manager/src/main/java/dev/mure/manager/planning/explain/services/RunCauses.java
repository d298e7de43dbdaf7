package dev.mure.manager.planning.explain.services;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Finds and describes the runs of jobs that take too long. */
final class RunCauses {

    private RunCauses() {}

    static Optional<Cause> of(ClusterState state, Service job, long nowMillis) {
        Optional<String> error = RunTimers.error(state, job);
        if (error.isPresent()) {
            return Optional.of(timedOut(state, job, error.get()));
        }
        return job.hasSchedule()
                && ScheduledRuns.delaysNextRun(job.getScheduleStatus(), StateTime.wallTime(state, nowMillis))
                        ? Optional.of(overdue(job))
                        : Optional.empty();
    }

    /** A scheduled run is still in progress at the next due time. */
    private static Cause overdue(Service job) {
        ScheduleStatus status = job.getScheduleStatus();
        ScheduleText text = new ScheduleText(job.getSchedule());
        Timestamp started = status.getRunsList().getLast().getStartedAt();
        String summary = "the run that started at " + text.time(started)
                + " is still in progress, and delays the run due at " + text.timeInZone(status.getNextDue());
        return new Cause(ProblemKind.RUN_OVERDUE, Urgency.URGENCY_WAITS, summary, () -> adviseOnOverdue(job))
                .addDetails(() -> List.of(fullLogHint(job)))
                .setSince(status.getNextDue());
    }

    private static Advice adviseOnOverdue(Service job) {
        if (!job.getJob().hasTimeout()) {
            return new Advice("if it hangs, limit the duration of runs, including this one" + composeKey(job),
                    "mure service update --job-timeout DURATION " + job.getName());
        }
        return Advice.restart("wait until it ends or reaches its timeout of "
                + GoDuration.formatMillis(StateTime.millis(job.getJob().getTimeout())) + ", or start it over", job);
    }

    /** The current run of a job has exceeded its timeout. */
    private static Cause timedOut(ClusterState state, Service job, String error) {
        String step = "fix what makes it slow or raise its --job-timeout" + composeKey(job) + ", then run it again";
        return new Cause(ProblemKind.RUN_TIMED_OUT, Urgency.URGENCY_BROKEN, "the run " + error,
                () -> DeploymentCauses.adviseOnJob(state, job).orElseGet(() -> Advice.restart(step, job)))
                .addDetails(() -> List.of(fullLogHint(job)))
                .setKey(ProblemKeys.tasks(job.getId()))
                .setCovered(slotCause -> slotCause.problem() == ProblemKind.NOT_RESTARTED
                        && TaskProblem.describeExit(slotCause.failedTask().orElseThrow()).isEmpty());
    }

    /** Points to the full log of a job, because its last lines are often only the end of a stack trace. */
    static String fullLogHint(Service job) {
        return "full log: mure service logs " + job.getName();
    }

    private static String composeKey(Service job) {
        return Advice.inComposeFile(job, "x-mure.job-timeout");
    }
}
