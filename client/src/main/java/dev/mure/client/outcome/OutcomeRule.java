package dev.mure.client.outcome;

import com.google.protobuf.Duration;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateGoal.Kind;
import dev.mure.v1.UpdateGoal.Observed;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.UpdateOutcome.Result;
import java.math.BigDecimal;

/**
 * Decides the outcome of an update. A rollout monitors its own tasks and reports its completion. Without a rollout, all
 * tasks must either have completed or keep running for the service's monitor period. Pure: earlier observations travel
 * in the goal, and the time is a parameter.
 */
public final class OutcomeRule {
    private static final long DEFAULT_MONITOR_MILLIS = 5_000;
    private static final long DEFAULT_PROGRESS_DEADLINE_MILLIS = 600_000;

    private final ServiceProgress progress;
    private final ServiceView service;
    private final Rollout rollout;
    private final long nowMillis;
    private final int slots;
    private final int converged;
    private final UpdateGoal goal;

    private OutcomeRule(UpdateGoal goal, ServiceProgress progress, long nowMillis) {
        this.progress = progress;
        this.service = progress.getService();
        this.rollout = service.getRollout();
        this.nowMillis = nowMillis;
        this.slots = SlotCounts.slotCount(progress);
        this.converged = SlotCounts.convergedCount(progress);
        this.goal = goal.toBuilder().setObserved(observe(goal.getObserved())).build();
    }

    /**
     * Returns the outcome so far.
     *
     * @param goal the goal of the previous outcome, or at first that of the request
     * @param nowMillis the state clock
     */
    public static UpdateOutcome decide(UpdateGoal goal, ServiceProgress progress, long nowMillis) {
        OutcomeRule rule = new OutcomeRule(goal, progress, nowMillis);
        return rule.evaluate().setGoal(rule.goal).build();
    }

    /** True if the outcome ends the wait. */
    public static boolean isFinal(UpdateOutcome outcome) {
        return outcome.getResult() != Result.PENDING;
    }

    private Observed observe(Observed before) {
        Observed.Builder observed = before.toBuilder();
        if (CurrentRollout.state(service) == RolloutState.ROLLOUT_STATE_UPDATING) {
            observed.setUpdate(true);
        }
        if (converged == slots) {
            // A task may have been restarted between two observations.
            long since = before.hasConvergedClockMillis()
                    ? Math.max(before.getConvergedClockMillis(), latestStartMillis())
                    : nowMillis;
            observed.setConvergedClockMillis(Math.min(since, nowMillis));
        } else {
            observed.clearConvergedClockMillis();
        }
        if (CurrentRollout.isInProgress(service) || (SlotCounts.isJob(progress) && service.getRunningTasks() > 0)
                || awaitedKillMillis() > 0) {
            // A rollout has its own progress deadline, and none applies to a running job or to an old task's work.
            observed.clearMaxConverged().clearProgressClockMillis();
        } else if (!before.hasProgressClockMillis() || converged > before.getMaxConverged()) {
            observed.setMaxConverged(converged).setProgressClockMillis(nowMillis);
        }
        return observed.build();
    }

    /** Returns the time until which the service may wait for an old task to stop; 0 if it does not. */
    private long awaitedKillMillis() {
        long latest = progress.getAwaitedKillClockMillis();
        for (TaskView view : progress.getTasksList()) {
            latest = Math.max(latest, view.getAwaitedKillClockMillis());
        }
        return latest > nowMillis ? latest : 0;
    }

    private long latestStartMillis() {
        long latest = 0;
        for (TaskView view : progress.getTasksList()) {
            latest = Math.max(latest, view.getTask().getStatus().getRunningClockMillis());
        }
        return latest;
    }

    private UpdateOutcome.Builder evaluate() {
        if (service.hasScheduleStatus()) {
            return goal.getKind() == Kind.RUN ? evaluateRun() : outcome(Result.SUCCEEDED, "job scheduled");
        }
        if (!service.getTimeoutError().isEmpty()) {
            return outcome(Result.JOB_FAILED, "job failed: " + service.getTimeoutError());
        }
        if (progress.getSingleSlot() && progress.getTasksCount() == 0) {
            return outcome(Result.REPLACED, "restart replaced: the service was scaled down in the meantime");
        }
        // A rollback does not replace the update: it is its outcome.
        if (goal.getRevision() != 0 && goal.getRevision() != service.getRevision()
                && !CurrentRollout.isRollback(service)) {
            return outcome(Result.REPLACED,
                    "service update replaced: revision " + service.getRevision() + " was requested in the meantime");
        }
        return switch (CurrentRollout.state(service)) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> pendingUntil(0);
            case ROLLOUT_STATE_PAUSED -> outcome(
                    rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS ? Result.STALLED : Result.PAUSED,
                    "service update paused: " + rollout.getMessage());
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> outcome(
                    CurrentRollout.isIntentional(rollout.getPauseCause()) ? Result.PAUSED : Result.ROLLBACK_FAILED,
                    "service rollback paused: " + rollout.getMessage());
            case ROLLOUT_STATE_COMPLETED -> goal.getKind() == Kind.STABLE ? evaluateStability() : evaluateUpdate();
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> evaluateRollback();
            case ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> evaluateStability();
        };
    }

    /** Uses the run's recorded result, because the tasks may already be those of the next run. */
    private UpdateOutcome.Builder evaluateRun() {
        ScheduledRun run = service.getScheduleStatus().getRunsList().stream()
                .filter(candidate -> candidate.getNumber() == goal.getRun())
                .findFirst().orElse(ScheduledRun.getDefaultInstance());
        return switch (run.getState()) {
            case RUNNING -> evaluateStability();
            case SUCCEEDED -> outcome(Result.SUCCEEDED, "job completed");
            case FAILED -> outcome(Result.JOB_FAILED, "job failed: " + run.getError());
            case INTERRUPTED, STATE_UNSPECIFIED, UNRECOGNIZED ->
                    outcome(Result.REPLACED, "job interrupted: it was forced to start over, or is scaled to 0");
        };
    }

    /** An update that was not blamed, because the old revision failed too, is still no success if it does not serve. */
    private UpdateOutcome.Builder evaluateUpdate() {
        String failedRequests = progress.getRollout().getFailedRequests();
        return failedRequests.isEmpty()
                ? evaluateToleratedFailures("service updated")
                : outcome(Result.NOT_SERVING, "service updated, but it fails its requests: " + failedRequests);
    }

    private UpdateOutcome.Builder evaluateRollback() {
        boolean undoesTheGoal = switch (goal.getKind()) {
            case UPDATE, UNRECOGNIZED -> true;
            case ROLLBACK, RUN -> false;
            case STABLE -> goal.getObserved().getUpdate();
            case LATEST_ROLLOUT -> goal.getObserved().getUpdate() || rollout.hasFailure();
        };
        if (undoesTheGoal) {
            boolean judged = CurrentRollout.isVerdict(rollout.getFailure());
            return outcome(Result.ROLLED_BACK,
                    "service rolled back: " + (judged ? rollout.getFailure().getError() : rollout.getMessage()));
        }
        // A global service's rollback refills its nodes outside the rollout, which may therefore complete first.
        boolean refills = SlotCounts.isGlobal(progress) && progress.getRollout().getFailed() == 0
                && progress.getTasksList().stream().anyMatch(SlotCounts::isStarting);
        return goal.getKind() == Kind.STABLE || refills
                ? evaluateStability()
                : evaluateToleratedFailures("service rolled back");
    }

    /**
     * Checks a completed rollout, whose failure action or ratio may have let slots fail, and which may have passed slots. A task then counts only after
     * the monitor period, because one in a crash loop runs now and then.
     */
    private UpdateOutcome.Builder evaluateToleratedFailures(String event) {
        String passed = progress.getRollout().getPassedSlots();
        if (progress.getRollout().getFailed() == 0) {
            return passed.isEmpty()
                    ? outcome(Result.SUCCEEDED, rollout.getMessage())
                    : outcome(Result.SUCCEEDED, event + ", but " + passed).setDegraded(true);
        }
        long monitor = millis(rollout.getPolicy().getMonitor(), DEFAULT_MONITOR_MILLIS);
        int unproven = 0;
        long nextProof = Long.MAX_VALUE;
        for (TaskView view : progress.getTasksList()) {
            long proof = view.getTask().getStatus().getRunningClockMillis() + monitor;
            if (SlotCounts.isRunning(view) && proof > nowMillis) {
                unproven++;
                nextProof = Math.min(nextProof, proof);
            }
        }
        int proven = converged - unproven;
        if (proven >= slots) {
            return outcome(Result.SUCCEEDED, rollout.getMessage());
        }
        // With start-first, the old tasks of failed slots keep running.
        if (proven > 0 || service.getRunningTasks() > unproven) {
            return outcome(Result.SUCCEEDED, event + ", but " + (slots - proven) + " out of " + slots
                    + " new tasks are not stable" + (passed.isEmpty() ? "" : ", and " + passed)).setDegraded(true);
        }
        return unproven > 0 ? pendingUntil(nextProof) : outcome(Result.NOT_SERVING, event + ", but no task runs");
    }

    private UpdateOutcome.Builder evaluateStability() {
        Observed observed = goal.getObserved();
        boolean job = SlotCounts.isJob(progress);
        boolean stopping = progress.getAwaitedKillClockMillis() > 0;
        String count = stopping
                ? "its tasks are still stopping"
                : converged + " out of " + slots + (job ? " tasks are complete" : " tasks run");
        if (SlotCounts.allCompleted(progress)) {
            return outcome(Result.SUCCEEDED, "all tasks are complete");
        }
        if (observed.hasConvergedClockMillis() && !stopping) {
            long stableAt = observed.getConvergedClockMillis()
                    + millis(service.getSpec().getUpdate().getMonitor(), DEFAULT_MONITOR_MILLIS);
            return nowMillis >= stableAt ? outcome(Result.SUCCEEDED, count) : pendingUntil(stableAt);
        }
        int permanentlyFailed = SlotCounts.permanentlyFailedCount(progress);
        if (permanentlyFailed > 0 && converged + permanentlyFailed == slots) {
            return outcome(job ? Result.JOB_FAILED : Result.NOT_STABLE,
                    "service not stable: " + count + ", the others will not be restarted");
        }
        if (!observed.hasProgressClockMillis()) {
            return pendingUntil(awaitedKillMillis());
        }
        long limit = millis(service.getSpec().getUpdate().getProgressDeadline(), DEFAULT_PROGRESS_DEADLINE_MILLIS);
        long deadline = observed.getProgressClockMillis() + limit;
        return nowMillis > deadline
                ? outcome(Result.NOT_STABLE, "service not stable: " + count + ", without progress for " + format(limit))
                : pendingUntil(deadline + 1);
    }

    private static UpdateOutcome.Builder outcome(Result result, String reason) {
        return UpdateOutcome.newBuilder().setResult(result).setReason(reason);
    }

    private static UpdateOutcome.Builder pendingUntil(long dueMillis) {
        return UpdateOutcome.newBuilder().setDueClockMillis(dueMillis);
    }

    // ProtoTime and GoDuration are in modules on which this library must not depend.
    private static long millis(Duration duration, long defaultMillis) {
        return duration.equals(Duration.getDefaultInstance())
                ? defaultMillis
                : duration.getSeconds() * 1000 + duration.getNanos() / 1_000_000;
    }

    private static String format(long millis) {
        if (millis < 1000) {
            return millis + "ms";
        }
        long minutes = millis / 60_000;
        return (minutes >= 60 ? minutes / 60 + "h" : "") + (minutes > 0 ? minutes % 60 + "m" : "")
                + BigDecimal.valueOf(millis % 60_000, 3).stripTrailingZeros().toPlainString() + "s";
    }
}
