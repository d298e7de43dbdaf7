package dev.mure.cli.progress;

import dev.mure.cli.format.FailureReport;
import dev.mure.cli.format.VerdictText;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.cli.progress.ProgressSnapshot.Verification;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutView;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a service has converged. A rollout monitors its own tasks and reports its completion. Without a rollout,
 * all tasks must either have completed or keep running for the service's monitor period, as observed by this command.
 * Pure: the current time is a parameter.
 */
public final class Convergence {
    /** Above this number of slots, only the total is shown. */
    private static final int MAX_SLOT_LINES = 20;
    private static final int MAX_ERROR_LINES = 5;
    private static final Duration DEFAULT_MONITOR = Duration.ofSeconds(5);
    private static final Duration DEFAULT_PROGRESS_DEADLINE = Duration.ofMinutes(10);

    private final String name;
    private final ConvergenceGoal goal;

    private @Nullable ServiceProgress latest;
    private long latestNanos;
    /** Time since which all tasks have been running or complete; valid only while {@link #allRunning}. */
    private long allRunningSinceNanos;
    private boolean allRunning;
    private boolean failureDetected;
    /**
     * Highest number of tasks that were converged at the same time while no rollout was in progress. The next field is
     * the time of that progress.
     */
    private int maxConverged = -1;
    private long progressSinceNanos;
    /** Reason for the rollback, as reported when the rollback started. */
    private String rollbackReason = "";
    private boolean sawUpdate;
    private final WaitReasonTracker waitReasons = new WaitReasonTracker();

    /**
     * @param name the service name as the user typed it
     * @param goal the outcome that the command waits for
     */
    public Convergence(String name, ConvergenceGoal goal) {
        this.name = name;
        this.goal = goal;
    }

    /** Records a progress update from a manager. */
    public void observe(ServiceProgress progress, long nowNanos) {
        latest = progress;
        latestNanos = nowNanos;
        int converged = SlotLines.convergedCount(progress);
        boolean allConverged = converged == SlotLines.slotCount(progress);
        if (allConverged && !allRunning) {
            allRunningSinceNanos = nowNanos;
            failureDetected = false;
        } else if (!allConverged && allRunning) {
            failureDetected = true;
        }
        allRunning = allConverged;
        RolloutState state = state(progress.getService());
        if (isInProgress(state)) {
            maxConverged = -1;
        } else if (converged > maxConverged) {
            maxConverged = converged;
            progressSinceNanos = nowNanos;
        }
        waitReasons.observe(progress.getRollout().getWaitingForList(), nowNanos);
        sawUpdate |= state == RolloutState.ROLLOUT_STATE_UPDATING;
        if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            // The command that requests a rollback has already named the target.
            rollbackReason =
                    progress.getService().getRollout().getMessage() + (goal instanceof ConvergenceGoal.RolledBack
                            ? ""
                            : " (target: revision " + progress.getService().getRevision() + ")");
        } else if (state == RolloutState.ROLLOUT_STATE_UPDATING) {
            rollbackReason = "";
        }
    }

    /** Returns the outcome so far, which determines whether the command can exit. */
    public ConvergenceResult evaluate(long nowNanos) {
        if (latest == null) {
            return new ConvergenceResult.Pending();
        }
        ServiceView service = latest.getService();
        if (service.hasScheduleStatus()) {
            return goal instanceof ConvergenceGoal.RunFinished(long run)
                    ? evaluateRun(service.getScheduleStatus(), run, nowNanos)
                    : new ConvergenceResult.Done();
        }
        if (!service.getTimeoutError().isEmpty()) {
            return new ConvergenceResult.Stopped(ExitCode.TIMED_OUT, "job failed: " + service.getTimeoutError(),
                    List.of("see 'mure service logs " + serviceName() + "'; 'mure service update --force "
                            + serviceName() + "' runs it again"));
        }
        RolloutState state = state(service);
        if (isSuperseded(service, state)) {
            return new ConvergenceResult.Stopped(ExitCode.FAILURE,
                    "service update replaced: revision " + service.getRevision() + " was requested in the meantime",
                    List.of());
        }
        Rollout rollout = service.getRollout();
        return switch (state) {
            case ROLLOUT_STATE_PAUSED -> stopped(
                    rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS
                            ? ExitCode.TIMED_OUT
                            : ExitCode.PAUSED,
                    "service update paused: ", rollout);
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> stopped(
                    isIntentional(rollout.getPauseCause()) ? ExitCode.PAUSED : ExitCode.ROLLBACK_FAILED,
                    "service rollback paused: ", rollout);
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> new ConvergenceResult.Pending();
            case ROLLOUT_STATE_COMPLETED ->
                    goal instanceof ConvergenceGoal.Stable
                            ? evaluateStability(nowNanos)
                            : completed(latest.getRollout());
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> switch (goal) {
                case ConvergenceGoal.Stable() -> sawUpdate
                        ? stopped(ExitCode.ROLLED_BACK, "service rolled back: ", rollout)
                        : evaluateStability(nowNanos);
                case ConvergenceGoal.RolledBack(_),ConvergenceGoal.RunFinished(_) -> new ConvergenceResult.Done();
                case ConvergenceGoal.Updated(_) -> stopped(ExitCode.ROLLED_BACK, "service rolled back: ", rollout);
                case ConvergenceGoal.RolloutFinished() -> sawUpdate || rollout.hasFailure()
                        ? stopped(ExitCode.ROLLED_BACK, "service rolled back: ", rollout)
                        : new ConvergenceResult.Done();
            };
            case ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> evaluateStability(nowNanos);
        };
    }

    /** An update that was not blamed, because the old revision failed too, is still no success if it does not serve. */
    private ConvergenceResult completed(RolloutView rollout) {
        return rollout.getFailedRequests().isEmpty()
                ? new ConvergenceResult.Done()
                : new ConvergenceResult.Stopped(ExitCode.FAILURE,
                        "service updated, but it fails its requests: " + rollout.getFailedRequests(),
                        List.of("see 'mure explain " + serviceName() + "'"));
    }

    /** Uses the run's recorded result, because the tasks may already be those of the next run. */
    private ConvergenceResult evaluateRun(ScheduleStatus status, long number, long nowNanos) {
        ScheduledRun run = status.getRunsList().stream().filter(candidate -> candidate.getNumber() == number)
                .findFirst().orElse(ScheduledRun.getDefaultInstance());
        return switch (run.getState()) {
            case RUNNING -> evaluateStability(nowNanos);
            case SUCCEEDED -> new ConvergenceResult.Done();
            case FAILED -> new ConvergenceResult.Stopped(ExitCode.TIMED_OUT, "job failed: " + run.getError(),
                    List.of("see 'mure service logs " + serviceName() + "'"));
            case INTERRUPTED, STATE_UNSPECIFIED, UNRECOGNIZED -> new ConvergenceResult.Stopped(ExitCode.FAILURE,
                    "job interrupted: it was forced to start over, or is scaled to 0", List.of());
        };
    }

    private ConvergenceResult evaluateStability(long nowNanos) {
        if (latest == null) {
            return new ConvergenceResult.Pending();
        }
        if (isCompleted(latest) || (allRunning && remainingMonitorNanos(nowNanos) <= 0)) {
            return new ConvergenceResult.Done();
        }
        int permanentlyFailed = SlotLines.permanentlyFailedCount(latest);
        if (permanentlyFailed > 0
                && SlotLines.convergedCount(latest) + permanentlyFailed == SlotLines.slotCount(latest)) {
            return notStable(latest, "the others will not be restarted");
        }
        if (SlotLines.isJob(latest) && latest.getService().getRunningTasks() > 0) {
            // The progress deadline does not apply while a job is running.
            progressSinceNanos = nowNanos;
        }
        Duration deadline = progressDeadline();
        return nowNanos - progressSinceNanos > deadline.toNanos()
                ? notStable(latest, "without progress for " + GoDuration.format(deadline))
                : new ConvergenceResult.Pending();
    }

    private ConvergenceResult notStable(ServiceProgress progress, String reason) {
        return new ConvergenceResult.Stopped(ExitCode.TIMED_OUT,
                "service not stable: " + SlotLines.convergedCount(progress) + " out of "
                        + SlotLines.slotCount(progress)
                        + (SlotLines.isJob(progress) ? " tasks are complete, " : " tasks run, ")
                        + reason,
                problemLines(progress));
    }

    /** True if all tasks have completed, so that nothing is left to monitor. */
    private static boolean isCompleted(ServiceProgress progress) {
        return SlotLines.slotCount(progress) > 0 && SlotLines.completedCount(progress) == SlotLines.slotCount(progress);
    }

    private List<String> problemLines(ServiceProgress progress) {
        List<String> lines = new ArrayList<>();
        for (SlotLine slot : SlotLines.of(progress, SlotLines.slotCount(progress))) {
            if (!slot.error().isEmpty() && lines.size() < MAX_ERROR_LINES) {
                lines.add(slot.id() + ": " + slot.error());
            }
        }
        lines.add("see 'mure explain " + serviceName() + "'");
        return lines;
    }

    /**
     * True if another request has superseded the revision being followed. A rollback does not count: it is an outcome
     * of the update.
     */
    private boolean isSuperseded(ServiceView service, RolloutState state) {
        long targetRevision = switch (goal) {
            case ConvergenceGoal.Updated(long revision) -> revision;
            case ConvergenceGoal.RolledBack(long revision) -> revision;
            case ConvergenceGoal.Stable(),ConvergenceGoal.RolloutFinished(),ConvergenceGoal.RunFinished(_) -> 0;
        };
        return targetRevision != 0 && service.getRevision() != targetRevision && !isRollback(state);
    }

    private ConvergenceResult stopped(ExitCode exitCode, String messagePrefix, Rollout rollout) {
        if (FailureReport.isVerdict(rollout.getFailure()) && exitCode == ExitCode.ROLLED_BACK) {
            return new ConvergenceResult.Stopped(exitCode, messagePrefix + rollout.getFailure().getError(), List.of());
        }
        List<String> details = new ArrayList<>();
        boolean intentional = isIntentional(rollout.getPauseCause());
        if (!intentional && FailureReport.isVerdict(rollout.getFailure()) && exitCode == ExitCode.PAUSED) {
            details.add("roll back with 'mure rollout abort " + name + "', judge again with 'mure rollout resume "
                    + name + "', overrule with 'mure rollout promote " + name + "'");
        } else if (!intentional) {
            details.addAll(FailureReport.of(serviceName(), rollout.getFailure()));
        }
        if (intentional) {
            details.add(resumeHint(name));
        }
        return new ConvergenceResult.Stopped(exitCode, messagePrefix + rollout.getMessage(), details);
    }

    /** Returns the warnings that only running tasks can reveal, one line each. */
    public List<String> warnings() {
        return latest == null
                ? List.of()
                : latest.getTasksList().stream().filter(SlotLines::isActive)
                        .map(view -> view.getTask().getStatus().getContainer().getProbeWarning())
                        .filter(warning -> !warning.isEmpty()).limit(1).toList();
    }

    /** Returns the line on where the followed rollout lost time; empty if it lost none, or none was followed. */
    public Optional<String> lostTime() {
        boolean followed =
                sawUpdate || goal instanceof ConvergenceGoal.Updated || goal instanceof ConvergenceGoal.RolledBack;
        if (latest == null || !followed || state(latest.getService()) == RolloutState.ROLLOUT_STATE_UNSPECIFIED) {
            return Optional.empty();
        }
        return LostTimeText.of(serviceName(), latest.getRollout().getLostTime());
    }

    /** Returns the progress to display; null before the first update from a manager. */
    public @Nullable ProgressSnapshot snapshot(long nowNanos) {
        if (latest == null) {
            return null;
        }
        if (latest.getService().hasScheduleStatus() && !(goal instanceof ConvergenceGoal.RunFinished)) {
            return waitingForSchedule(latest.getService());
        }
        int slots = SlotLines.slotCount(latest);
        String count = Math.min(SlotLines.convergedCount(latest), slots) + " out of " + slots;
        String overall = SlotLines.isJob(latest)
                ? "job progress: " + count + " complete"
                : (isFollowingRollback(latest.getService())
                        ? "overall progress: rolling back update: "
                        : "overall progress: ") + count + " tasks";
        boolean inProgress = isInProgress(state(latest.getService()));
        Verification verification = verification(latest, nowNanos);
        // The verification line already shows that tasks are being monitored.
        boolean showWaitReasons = inProgress && !(verification instanceof ProgressSnapshot.Waiting);
        return new ProgressSnapshot(rollbackReason, overall,
                slots > MAX_SLOT_LINES ? List.of() : SlotLines.of(latest, slots),
                showWaitReasons ? waitReasons.lines(nowNanos) : List.of(),
                inProgress ? estimateRemaining(latest, nowNanos) : Optional.empty(),
                verification);
    }

    private ProgressSnapshot waitingForSchedule(ServiceView job) {
        String nextRun = new ScheduleText(job.getSpec().getSchedule()).nextRun(job.getScheduleStatus());
        String hint = "'mure service update --force " + serviceName() + "' runs it now";
        return new ProgressSnapshot("", "job: " + nextRun, List.of(), List.of(), Optional.empty(),
                new ProgressSnapshot.Converged(name, hint));
    }

    /** Returns a note on why no task runs or the service is not fully reachable; empty if there is nothing to add. */
    private String convergedNote(ServiceProgress progress) {
        if (isCompleted(progress)) {
            return "complete: its tasks have finished; 'mure service update --force " + serviceName()
                    + "' runs them again";
        }
        ServiceView service = progress.getService();
        if (service.getTrouble().isEmpty() || service.getRunningTasks() < service.getDesiredTasks()) {
            return "";
        }
        return (SlotLines.slotCount(progress) == 0 ? "no task: " : "") + service.getTrouble();
    }

    /** Returns the verdict on the update that was followed; empty if there is none. */
    private String verdictNote(ServiceView service) {
        boolean followed = sawUpdate || goal instanceof ConvergenceGoal.Updated;
        return followed && state(service) == RolloutState.ROLLOUT_STATE_COMPLETED && service.getRollout().hasVerdict()
                ? "verdict: " + VerdictText.withCounts(service.getRollout().getVerdict())
                : "";
    }

    private Optional<Duration> estimateRemaining(ServiceProgress progress, long nowNanos) {
        if (!progress.getRollout().hasEstimate()) {
            return Optional.empty();
        }
        Duration remaining =
                ProtoTime.toDuration(progress.getRollout().getEstimate()).minusNanos(nowNanos - latestNanos);
        return Optional.of(remaining.compareTo(Duration.ofSeconds(1)) < 0 ? Duration.ofSeconds(1) : remaining);
    }

    private Verification verification(ServiceProgress progress, long nowNanos) {
        ConvergenceResult result = evaluate(nowNanos);
        RolloutState state = state(progress.getService());
        if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && isFollowingRollback(progress.getService())
                && !(result instanceof ConvergenceResult.Pending)) {
            return new ProgressSnapshot.Converged(name, "rollback: " + progress.getService().getRollout().getMessage());
        }
        if (result instanceof ConvergenceResult.Done) {
            String note = convergedNote(progress);
            return new ProgressSnapshot.Converged(name, note.isEmpty() ? verdictNote(progress.getService()) : note);
        }
        if (!allRunning) {
            return failureDetected ? new ProgressSnapshot.FailureDetected() : new ProgressSnapshot.NotStarted();
        }
        if (result instanceof ConvergenceResult.Stopped) {
            return new ProgressSnapshot.NotStarted();
        }
        long remainingMonitorMillis =
                progress.getService().getRollout().getWatchUntilClockMillis() - progress.getClockMillis();
        if (isInProgress(state) && remainingMonitorMillis <= 0) {
            return new ProgressSnapshot.NotStarted();
        }
        long remaining = isInProgress(state)
                ? remainingMonitorMillis * 1_000_000 - (nowNanos - latestNanos)
                : remainingMonitorNanos(nowNanos);
        return new ProgressSnapshot.Waiting(Math.max(1, (remaining + 999_999_999) / 1_000_000_000));
    }

    private long remainingMonitorNanos(long nowNanos) {
        Duration monitor =
                latest == null
                        ? Duration.ZERO
                        : ProtoTime.toDuration(latest.getService().getSpec().getUpdate().getMonitor());
        return (monitor.isZero() ? DEFAULT_MONITOR : monitor).toNanos() - (nowNanos - allRunningSinceNanos);
    }

    private Duration progressDeadline() {
        Duration deadline = latest == null
                ? Duration.ZERO
                : ProtoTime.toDuration(latest.getService().getSpec().getUpdate().getProgressDeadline());
        return deadline.isZero() ? DEFAULT_PROGRESS_DEADLINE : deadline;
    }

    private String serviceName() {
        String specName = latest == null ? "" : latest.getService().getSpec().getName();
        return specName.isEmpty() ? name : specName;
    }

    /**
     * Returns the state of the rollout to the current revision. A rollout to any other revision is stale and ignored.
     */
    private static RolloutState state(ServiceView service) {
        return service.hasRollout() && service.getRollout().getToRevision() == service.getRevision()
                ? service.getRollout().getState()
                : RolloutState.ROLLOUT_STATE_UNSPECIFIED;
    }

    /** True if the rollout to the current revision is paused. */
    public static boolean isPaused(ServiceView service) {
        RolloutState state = state(service);
        return state == RolloutState.ROLLOUT_STATE_PAUSED || state == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
    }

    /** Returns a hint with the commands that resume or abort a paused rollout. */
    public static String resumeHint(String service) {
        return "continue with 'mure rollout resume " + service + "', roll back with 'mure rollout abort " + service
                + "'";
    }

    private static boolean isInProgress(RolloutState state) {
        return state == RolloutState.ROLLOUT_STATE_UPDATING || state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    private static boolean isRollback(RolloutState state) {
        return state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
    }

    /** True if the pause was requested, either explicitly or by the update policy. */
    private static boolean isIntentional(PauseCause cause) {
        return switch (cause) {
            case PAUSE_CAUSE_REQUEST, PAUSE_CAUSE_CANARY, PAUSE_CAUSE_STAGE, PAUSE_CAUSE_STEP -> true;
            case PAUSE_CAUSE_UNSPECIFIED, PAUSE_CAUSE_FAILURE, PAUSE_CAUSE_NO_PROGRESS, UNRECOGNIZED -> false;
        };
    }

    /**
     * True if a rollback is relevant to the goal. A command that only scales ignores a rollback that finished earlier.
     */
    private boolean isFollowingRollback(ServiceView service) {
        RolloutState state = state(service);
        return isRollback(state)
                && (!(goal instanceof ConvergenceGoal.Stable) || isInProgress(state) || !rollbackReason.isEmpty());
    }
}
