package dev.mure.cli.progress;

import dev.mure.cli.format.FailureReport;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.cli.progress.ProgressSnapshot.Verification;
import dev.mure.docker.DockerText;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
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

    private @Nullable ServiceProgress newest;
    private long newestNanos;
    /** Time since which all tasks have been running or complete; valid only while {@link #allRunning}. */
    private long allRunSinceNanos;
    private boolean allRun;
    private boolean failureDetected;
    /**
     * Highest number of tasks that were converged at the same time while no rollout was in progress. The next field is
     * the time of that progress.
     */
    private int mostAsAsked = -1;
    private long progressSinceNanos;
    /** Reason for the rollback, as reported when the rollback started. */
    private String rollback = "";
    private boolean sawUpdate;
    private final WaitReasonTracker waiting = new WaitReasonTracker();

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
        newest = progress;
        newestNanos = nowNanos;
        int asAsked = SlotLines.asAsked(progress);
        boolean run = asAsked == SlotLines.slots(progress);
        if (run && !allRun) {
            allRunSinceNanos = nowNanos;
            failureDetected = false;
        } else if (!run && allRun) {
            failureDetected = true;
        }
        allRun = run;
        RolloutState state = state(progress.getService());
        if (isUnderWay(state)) {
            mostAsAsked = -1;
        } else if (asAsked > mostAsAsked) {
            mostAsAsked = asAsked;
            progressSinceNanos = nowNanos;
        }
        waiting.observe(progress.getRollout().getWaitingForList(), nowNanos);
        sawUpdate |= state == RolloutState.ROLLOUT_STATE_UPDATING;
        if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            rollback = progress.getService().getRollout().getMessage();
        } else if (state == RolloutState.ROLLOUT_STATE_UPDATING) {
            rollback = "";
        }
    }

    /** Returns the outcome so far, which determines whether the command can exit. */
    public ConvergenceResult verdict(long nowNanos) {
        if (newest == null) {
            return new ConvergenceResult.Pending();
        }
        ServiceView service = newest.getService();
        RolloutState state = state(service);
        if (isReplaced(service, state)) {
            return new ConvergenceResult.Stopped(ExitCode.FAILURE,
                    "service update replaced: revision " + service.getRevision() + " was asked for in the meantime",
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
                    isPlanned(rollout.getPauseCause()) ? ExitCode.PAUSED : ExitCode.ROLLBACK_FAILED,
                    "service rollback paused: ", rollout);
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> new ConvergenceResult.Pending();
            case ROLLOUT_STATE_COMPLETED ->
                    goal instanceof ConvergenceGoal.Stable ? afterWatching(nowNanos) : new ConvergenceResult.Done();
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> switch (goal) {
                case ConvergenceGoal.Stable() -> sawUpdate
                        ? stopped(ExitCode.ROLLED_BACK, "service rolled back: ", rollout)
                        : afterWatching(nowNanos);
                case ConvergenceGoal.TakenBack(_) -> new ConvergenceResult.Done();
                case ConvergenceGoal.Updated(_) -> stopped(ExitCode.ROLLED_BACK, "service rolled back: ", rollout);
                case ConvergenceGoal.RolloutOver() -> sawUpdate || rollout.hasFailure()
                        ? stopped(ExitCode.ROLLED_BACK, "service rolled back: ", rollout)
                        : new ConvergenceResult.Done();
            };
            case ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> afterWatching(nowNanos);
        };
    }

    private ConvergenceResult afterWatching(long nowNanos) {
        if (newest == null) {
            return new ConvergenceResult.Pending();
        }
        if (isCompleted(newest) || (allRun && watchLeft(nowNanos) <= 0)) {
            return new ConvergenceResult.Done();
        }
        int givenUp = SlotLines.givenUp(newest);
        if (givenUp > 0 && SlotLines.asAsked(newest) + givenUp == SlotLines.slots(newest)) {
            return notStable(newest, "nothing starts the others again");
        }
        if (SlotLines.isJob(newest) && newest.getService().getRunningTasks() > 0) {
            // The progress deadline does not apply while a job is running.
            progressSinceNanos = nowNanos;
        }
        Duration deadline = progressDeadline();
        return nowNanos - progressSinceNanos > deadline.toNanos()
                ? notStable(newest, "without progress for " + GoDuration.print(deadline))
                : new ConvergenceResult.Pending();
    }

    private ConvergenceResult notStable(ServiceProgress progress, String why) {
        return new ConvergenceResult.Stopped(ExitCode.TIMED_OUT, "service not stable: " + SlotLines.asAsked(progress) + " out of "
                + SlotLines.slots(progress) + (SlotLines.isJob(progress) ? " tasks are complete, " : " tasks run, ")
                + why,
                whatIsWrong(progress));
    }

    /** True if all tasks have completed, so that nothing is left to monitor. */
    private static boolean isCompleted(ServiceProgress progress) {
        return SlotLines.slots(progress) > 0 && SlotLines.completed(progress) == SlotLines.slots(progress);
    }

    private List<String> whatIsWrong(ServiceProgress progress) {
        List<String> lines = new ArrayList<>();
        for (SlotLine slot : SlotLines.of(progress, SlotLines.slots(progress))) {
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
    private boolean isReplaced(ServiceView service, RolloutState state) {
        long wanted = switch (goal) {
            case ConvergenceGoal.Updated(long revision) -> revision;
            case ConvergenceGoal.TakenBack(long revision) -> revision;
            case ConvergenceGoal.Stable(),ConvergenceGoal.RolloutOver() -> 0;
        };
        return wanted != 0 && service.getRevision() != wanted && !isRollback(state);
    }

    private ConvergenceResult stopped(ExitCode exitCode, String docker, Rollout rollout) {
        List<String> details = new ArrayList<>();
        boolean planned = isPlanned(rollout.getPauseCause());
        if (!planned) {
            details.addAll(FailureReport.of(serviceName(), rollout.getFailure()));
        }
        if (planned) {
            details.add(howToGoOn(name));
        }
        return new ConvergenceResult.Stopped(exitCode, docker + rollout.getMessage(), details);
    }

    /** Returns the progress to display; null before the first update from a manager. */
    public @Nullable ProgressSnapshot picture(long nowNanos) {
        if (newest == null) {
            return null;
        }
        int slots = SlotLines.slots(newest);
        String count = Math.min(SlotLines.asAsked(newest), slots) + " out of " + slots;
        String overall = SlotLines.isJob(newest)
                ? "job progress: " + count + " complete"
                : (followsRollback(newest.getService())
                        ? "overall progress: rolling back update: "
                        : "overall progress: ") + count + " tasks";
        boolean underWay = isUnderWay(state(newest.getService()));
        Verification verification = verification(newest, nowNanos);
        // The verification line already shows that tasks are being monitored.
        boolean waits = underWay && !(verification instanceof ProgressSnapshot.Waiting);
        return new ProgressSnapshot(rollback, overall, slots > MAX_SLOT_LINES ? List.of() : SlotLines.of(newest, slots),
                waits ? waiting.lines(nowNanos) : List.of(), underWay ? left(newest, nowNanos) : Optional.empty(),
                verification);
    }

    /** Returns a note on why no task runs or the service is not fully reachable; empty if there is nothing to add. */
    private String remark(ServiceProgress progress) {
        if (isCompleted(progress)) {
            return "complete: its tasks have done their work; 'mure service update --force " + serviceName()
                    + "' runs them again";
        }
        ServiceView service = progress.getService();
        if (service.getTrouble().isEmpty() || service.getRunningTasks() < service.getDesiredTasks()) {
            return "";
        }
        return (SlotLines.slots(progress) == 0 ? "no task: " : "") + service.getTrouble();
    }

    private Optional<Duration> left(ServiceProgress progress, long nowNanos) {
        if (!progress.getRollout().hasEstimate()) {
            return Optional.empty();
        }
        Duration left = DockerText.of(progress.getRollout().getEstimate()).minusNanos(nowNanos - newestNanos);
        return Optional.of(left.compareTo(Duration.ofSeconds(1)) < 0 ? Duration.ofSeconds(1) : left);
    }

    private Verification verification(ServiceProgress progress, long nowNanos) {
        ConvergenceResult verdict = verdict(nowNanos);
        RolloutState state = state(progress.getService());
        if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && followsRollback(progress.getService())
                && !(verdict instanceof ConvergenceResult.Pending)) {
            return new ProgressSnapshot.Converged(name, "rollback: " + progress.getService().getRollout().getMessage());
        }
        if (verdict instanceof ConvergenceResult.Done) {
            return new ProgressSnapshot.Converged(name, remark(progress));
        }
        if (!allRun) {
            return failureDetected ? new ProgressSnapshot.FailureDetected() : new ProgressSnapshot.NotYet();
        }
        if (verdict instanceof ConvergenceResult.Stopped) {
            return new ProgressSnapshot.NotYet();
        }
        long rolloutWatches =
                progress.getService().getRollout().getWatchUntilClockMillis() - progress.getClockMillis();
        if (isUnderWay(state) && rolloutWatches <= 0) {
            return new ProgressSnapshot.NotYet();
        }
        long left = isUnderWay(state)
                ? rolloutWatches * 1_000_000 - (nowNanos - newestNanos)
                : watchLeft(nowNanos);
        return new ProgressSnapshot.Waiting(Math.max(1, (left + 999_999_999) / 1_000_000_000));
    }

    private long watchLeft(long nowNanos) {
        Duration monitor =
                newest == null ? Duration.ZERO : DockerText.of(newest.getService().getSpec().getUpdate().getMonitor());
        return (monitor.isZero() ? DEFAULT_MONITOR : monitor).toNanos() - (nowNanos - allRunSinceNanos);
    }

    private Duration progressDeadline() {
        Duration deadline = newest == null
                ? Duration.ZERO
                : DockerText.of(newest.getService().getSpec().getUpdate().getProgressDeadline());
        return deadline.isZero() ? DEFAULT_PROGRESS_DEADLINE : deadline;
    }

    private String serviceName() {
        String known = newest == null ? "" : newest.getService().getSpec().getName();
        return known.isEmpty() ? name : known;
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
    public static String howToGoOn(String service) {
        return "go on with 'mure rollout resume " + service + "', go back with 'mure rollout abort " + service + "'";
    }

    private static boolean isUnderWay(RolloutState state) {
        return state == RolloutState.ROLLOUT_STATE_UPDATING || state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    private static boolean isRollback(RolloutState state) {
        return state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
    }

    /** True if the pause was requested, either explicitly or by the update policy. */
    private static boolean isPlanned(PauseCause cause) {
        return switch (cause) {
            case PAUSE_CAUSE_REQUEST, PAUSE_CAUSE_CANARY, PAUSE_CAUSE_STAGE, PAUSE_CAUSE_STEP -> true;
            case PAUSE_CAUSE_UNSPECIFIED, PAUSE_CAUSE_FAILURE, PAUSE_CAUSE_NO_PROGRESS, UNRECOGNIZED -> false;
        };
    }

    /**
     * True if a rollback is relevant to the goal. A command that only scales ignores a rollback that finished earlier.
     */
    private boolean followsRollback(ServiceView service) {
        RolloutState state = state(service);
        return isRollback(state) && (!(goal instanceof ConvergenceGoal.Stable) || isUnderWay(state) || !rollback.isEmpty());
    }
}
