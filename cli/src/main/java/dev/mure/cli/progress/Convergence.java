package dev.mure.cli.progress;

import dev.mure.cli.format.FailureReport;
import dev.mure.cli.format.TaskProblemText;
import dev.mure.cli.format.VerdictText;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ProgressSnapshot.Verification;
import dev.mure.client.outcome.CurrentRollout;
import dev.mure.client.outcome.OutcomeRule;
import dev.mure.client.outcome.SlotCounts;
import dev.mure.features.ProtoTime;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns the progress of a service and the outcome of its update into display lines, an exit code and advice. Pure: the
 * current time is a parameter.
 */
public final class Convergence {
    /** Above this number of slots, only totals are shown. */
    private static final int MAX_SLOT_LINES = 20;
    private static final int MAX_ERROR_LINES = 5;

    private final String name;
    private final UpdateGoal.Kind goal;

    private @Nullable ServiceProgress latest;
    private long latestNanos;
    private UpdateOutcome outcome = UpdateOutcome.getDefaultInstance();
    private boolean allRunning;
    private boolean failureDetected;
    /** Reason for the rollback, as reported when the rollback started. */
    private String rollbackReason = "";
    private boolean sawUpdate;
    private final List<String> crashOutput = new ArrayList<>();
    private final ServiceWaits waits = new ServiceWaits();

    /**
     * @param name the service name as the user typed it
     * @param goal the outcome that the command waits for
     */
    public Convergence(String name, UpdateGoal goal) {
        this.name = name;
        this.goal = goal.getKind();
    }

    /** Records a progress update from a manager. */
    public void observe(ServiceProgress progress, long nowNanos) {
        latest = progress;
        latestNanos = nowNanos;
        outcome = progress.getService().getOutcome();
        sawUpdate = outcome.getGoal().getObserved().getUpdate();
        boolean allConverged = SlotCounts.convergedCount(progress) == SlotCounts.slotCount(progress);
        if (allConverged && !allRunning) {
            failureDetected = false;
        } else if (!allConverged && allRunning) {
            failureDetected = true;
        }
        allRunning = allConverged;
        RolloutState state = CurrentRollout.state(progress.getService());
        waits.observe(progress, nowNanos);
        // A rollback reports its own failure, and that of the update.
        if (progress.hasCrashedTask() && state != RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            crashOutput.clear();
            crashOutput.addAll(CrashReport.of(progress.getCrashedTask()));
            crashOutput.add(CrashReport.logHint(serviceName()));
        }
        if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            // The command that requests a rollback has already named the target.
            rollbackReason =
                    progress.getService().getRollout().getMessage() + (goal == UpdateGoal.Kind.ROLLBACK
                            ? ""
                            : " (target: revision " + progress.getService().getRevision() + ")");
        } else if (state == RolloutState.ROLLOUT_STATE_UPDATING) {
            rollbackReason = "";
        } else if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && sawUpdate && rollbackReason.isEmpty()) {
            // A rollback that has no task to replace completes at once.
            rollbackReason = "update rolled back (target: revision " + progress.getService().getRevision() + ")";
        }
    }

    private static boolean isStopping(ServiceProgress progress) {
        return progress.getAwaitedKillClockMillis() > 0;
    }

    /** Returns the outcome so far, which determines whether the command can exit. */
    public ConvergenceResult evaluate() {
        if (latest == null) {
            return new ConvergenceResult.Pending();
        }
        ExitCode exitCode = switch (outcome.getResult()) {
            case PENDING, SUCCEEDED -> ExitCode.OK;
            case PAUSED -> ExitCode.PAUSED;
            case ROLLED_BACK -> ExitCode.ROLLED_BACK;
            case ROLLBACK_FAILED -> ExitCode.ROLLBACK_FAILED;
            case STALLED, NOT_STABLE, JOB_FAILED -> ExitCode.TIMED_OUT;
            case REPLACED, NOT_SERVING, UNRECOGNIZED -> ExitCode.FAILURE;
        };
        if (exitCode != ExitCode.OK) {
            return new ConvergenceResult.Stopped(exitCode, outcome.getReason(), details(outcome.getResult(), latest));
        }
        return OutcomeRule.isFinal(outcome) ? new ConvergenceResult.Done() : new ConvergenceResult.Pending();
    }

    private List<String> details(UpdateOutcome.Result result, ServiceProgress progress) {
        return switch (result) {
            case PAUSED, STALLED, ROLLED_BACK, ROLLBACK_FAILED ->
                    rolloutLines(result, progress.getService().getRollout());
            case NOT_STABLE, NOT_SERVING -> problemLines(progress);
            case JOB_FAILED -> jobLines(progress);
            case PENDING, SUCCEEDED, REPLACED, UNRECOGNIZED -> List.of();
        };
    }

    private List<String> jobLines(ServiceProgress progress) {
        String logs = "see 'mure service logs " + serviceName() + "'";
        if (progress.getService().hasScheduleStatus()) {
            return List.of(logs);
        }
        return progress.getService().getTimeoutError().isEmpty()
                ? problemLines(progress)
                : List.of(logs + "; 'mure service update --force " + serviceName() + "' runs it again");
    }

    private List<String> problemLines(ServiceProgress progress) {
        List<String> lines = new ArrayList<>();
        for (TaskView view : progress.getTasksList()) {
            String problem = TaskProblemText.describe(view).replace('\n', ' ');
            if (view.getUpToDate() && !problem.isEmpty() && lines.size() < MAX_ERROR_LINES) {
                lines.add(SlotPhases.name(view) + ": " + problem);
            }
        }
        lines.addAll(crashOutput);
        lines.add("see 'mure explain " + serviceName() + "'");
        return lines;
    }

    private List<String> rolloutLines(UpdateOutcome.Result result, Rollout rollout) {
        if (CurrentRollout.isIntentional(rollout.getPauseCause())) {
            return List.of(resumeHint(name));
        }
        boolean judged = CurrentRollout.isVerdict(rollout.getFailure());
        if (judged && result == UpdateOutcome.Result.ROLLED_BACK) {
            return List.of(); // The reason is the verdict.
        }
        if (judged && result == UpdateOutcome.Result.PAUSED) {
            return List.of("roll back with 'mure rollout abort " + name + "', judge again with 'mure rollout resume "
                    + name + "', overrule with 'mure rollout promote " + name + "'");
        }
        List<String> lines = new ArrayList<>(FailureReport.of(serviceName(), rollout.getFailure()));
        if (rollout.getFailure().getLastOutputCount() > 0) {
            lines.add(CrashReport.logHint(serviceName()));
        }
        return List.copyOf(lines);
    }

    /** Returns the warning about an update that succeeded although tasks failed; empty otherwise. */
    public Optional<String> degradedWarning() {
        return outcome.getDegraded()
                ? Optional.of(outcome.getReason() + ": see 'mure explain " + serviceName() + "'")
                : Optional.empty();
    }

    /** Returns the warnings that only running tasks can reveal, one line each. */
    public List<String> warnings() {
        return latest == null
                ? List.of()
                : latest.getTasksList().stream().filter(SlotCounts::isActive)
                        .map(view -> view.getTask().getStatus().getContainer().getProbeWarning())
                        .filter(warning -> !warning.isEmpty()).limit(1).toList();
    }

    /** Returns the line on where the followed rollout lost time; empty if it lost none, or none was followed. */
    public Optional<String> lostTime() {
        boolean followed =
                sawUpdate || goal == UpdateGoal.Kind.UPDATE || goal == UpdateGoal.Kind.ROLLBACK;
        if (latest == null || !followed
                || CurrentRollout.state(latest.getService()) == RolloutState.ROLLOUT_STATE_UNSPECIFIED) {
            return Optional.empty();
        }
        return LostTimeText.of(serviceName(), latest.getRollout().getLostTime());
    }

    /** Returns the progress to display; null before the first update from a manager. */
    public @Nullable ProgressSnapshot snapshot(long nowNanos) {
        if (latest == null) {
            return null;
        }
        if (latest.getService().hasScheduleStatus() && goal != UpdateGoal.Kind.RUN) {
            return waitingForSchedule(latest.getService());
        }
        int slots = SlotCounts.slotCount(latest);
        String count = Math.min(SlotCounts.convergedCount(latest), slots) + " out of " + slots;
        String overall = SlotCounts.isJob(latest)
                ? "job progress: " + count + " complete"
                : (isFollowingRollback(latest.getService())
                        ? "overall progress: rolling back update: "
                        : "overall progress: ") + count + " tasks";
        boolean inProgress = CurrentRollout.isInProgress(latest.getService());
        Verification verification = verification(latest, nowNanos);
        long clockMillis = latest.getClockMillis() + (nowNanos - latestNanos) / 1_000_000;
        // The verification line already shows that tasks are being monitored.
        boolean showWaits = !(verification instanceof ProgressSnapshot.Waiting);
        return new ProgressSnapshot(rollbackReason, overall,
                slots > MAX_SLOT_LINES ? List.of() : SlotLines.of(latest, slots),
                slots > MAX_SLOT_LINES
                        ? List.of(SlotPhases.summary(latest))
                        : waits.phases(latest, clockMillis, nowNanos),
                evaluate() instanceof ConvergenceResult.Pending ? crashOutput : List.of(),
                showWaits ? waits.listed(latest, clockMillis, nowNanos) : List.of(),
                inProgress ? estimateRemaining(latest, nowNanos) : Optional.empty(),
                verification);
    }

    private ProgressSnapshot waitingForSchedule(ServiceView job) {
        String nextRun = new ScheduleText(job.getSpec().getSchedule()).nextRun(job.getScheduleStatus());
        String hint = "'mure service update --force " + serviceName() + "' runs it now";
        return new ProgressSnapshot("", "job: " + nextRun, List.of(), List.of(), List.of(), List.of(), Optional.empty(),
                new ProgressSnapshot.Converged(name, hint));
    }

    /** Returns a note on why no task runs or the service is not fully reachable; empty if there is nothing to add. */
    private String convergedNote(ServiceProgress progress) {
        if (SlotCounts.allCompleted(progress)) {
            return "complete: its tasks have finished; 'mure service update --force " + serviceName()
                    + "' runs them again";
        }
        ServiceView service = progress.getService();
        if (service.getTrouble().isEmpty() || service.getRunningTasks() < service.getDesiredTasks()) {
            return "";
        }
        return (SlotCounts.slotCount(progress) == 0 ? "no task: " : "") + service.getTrouble();
    }

    /** Returns the verdict on the update that was followed; empty if there is none. */
    private String verdictNote(ServiceView service) {
        boolean followed = sawUpdate || goal == UpdateGoal.Kind.UPDATE;
        return followed && CurrentRollout.state(service) == RolloutState.ROLLOUT_STATE_COMPLETED
                && service.getRollout().hasVerdict()
                        ? "verdict: " + VerdictText.of(service.getRollout().getVerdict())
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
        if (outcome.getDegraded() || outcome.getResult() == UpdateOutcome.Result.NOT_SERVING) {
            return new ProgressSnapshot.NotStarted();
        }
        ConvergenceResult result = evaluate();
        RolloutState state = CurrentRollout.state(progress.getService());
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
        if (result instanceof ConvergenceResult.Stopped || isStopping(progress)) {
            return new ProgressSnapshot.NotStarted();
        }
        long remainingMonitorMillis =
                progress.getService().getRollout().getWatchUntilClockMillis() - progress.getClockMillis();
        if (CurrentRollout.isInProgress(progress.getService()) && remainingMonitorMillis <= 0) {
            return new ProgressSnapshot.NotStarted();
        }
        long remainingMillis = CurrentRollout.isInProgress(progress.getService())
                ? remainingMonitorMillis
                : outcome.getDueClockMillis() - progress.getClockMillis();
        long remaining = remainingMillis * 1_000_000 - (nowNanos - latestNanos);
        return new ProgressSnapshot.Waiting(Math.max(1, (remaining + 999_999_999) / 1_000_000_000));
    }

    private String serviceName() {
        String specName = latest == null ? "" : latest.getService().getSpec().getName();
        return specName.isEmpty() ? name : specName;
    }

    /** Returns a hint with the commands that resume or abort a paused rollout. */
    public static String resumeHint(String service) {
        return "continue with 'mure rollout resume " + service + "', roll back with 'mure rollout abort " + service
                + "'";
    }

    /**
     * True if a rollback is relevant to the goal. A command that only scales ignores a rollback that finished earlier.
     */
    private boolean isFollowingRollback(ServiceView service) {
        return CurrentRollout.isRollback(service)
                && (goal != UpdateGoal.Kind.STABLE || CurrentRollout.isInProgress(service)
                        || !rollbackReason.isEmpty());
    }
}
