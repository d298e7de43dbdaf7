package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cluster;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Implements the stages by share of requests, for one step of a rollout. Both revisions must serve during such a stage,
 * so one slot retains its old task: if its turn comes, it is updated start-first and runs both tasks.
 */
final class ShareStages implements Stages {

    private final RoundContext round;
    /** Chosen once, because the transitions do not reflect the stops that this step plans. */
    private final Optional<Integer> retainingSlot;

    ShareStages(RoundContext round) {
        this.round = round;
        this.retainingSlot = remain() && mayOverlap() ? chooseRetainingSlot() : Optional.empty();
    }

    private boolean remain() {
        return !RolloutStates.remainingShares(round.progress().rollout()).isEmpty();
    }

    /** Two tasks share their data only on request. */
    private boolean mayOverlap() {
        boolean hasData = round.state().currentRevision(round.service())
                .filter(revision -> PersistentData.isUsedBy(revision.getTask())).isPresent();
        // A release without data shares none with the old task, whatever that one writes.
        if (!hasData
                && MountClasses.surelyExclusiveTargets(MountClasses.of(round.state(), round.service())).isEmpty()) {
            return true;
        }
        return round.policy().config().getOrder() == Order.START_FIRST && round.transitions().stream()
                .allMatch(
                        transition -> SlotOrder.exclusiveReason(round.state(), round.service(), transition).isEmpty());
    }

    /** Prefers a slot that needs no extra task for this, and otherwise the slot that would be updated last. */
    private Optional<Integer> chooseRetainingSlot() {
        return round.transitions().stream()
                .filter(transition -> transition.serving().stream().anyMatch(TaskStates::isAvailable))
                .max(Comparator.comparing((SlotTransition transition) -> !round.progress().started(transition.number()))
                        .thenComparing(transition -> round.progress().find(transition.number())
                                .filter(slot -> slot.getOrder() == Order.START_FIRST)
                                .isPresent())
                        .thenComparing(transition -> !isHealthy(transition))
                        .thenComparing(SlotPriority.comparator(round.progress())))
                .map(SlotTransition::number);
    }

    private boolean isHealthy(SlotTransition transition) {
        return round.progress().find(transition.number()).filter(SlotProgress.Builder::getGood).isPresent();
    }

    /** True if the slot's old task must keep serving. */
    boolean retainsOldTask(int slot) {
        return retainingSlot.equals(Optional.of(slot)) && remain();
    }

    /** Switches the retaining slot to start-first, once it has a lane. */
    void enforceStartFirst() {
        retainingSlot.filter(slot -> retainsOldTask(slot) && round.progress().started(slot))
                .flatMap(round.progress()::find)
                .ifPresent(slot -> slot.setOrder(Order.START_FIRST).clearOrderReason());
    }

    /**
     * Queues a slot for another update if it has lost its healthy new task without a failure, for example with its
     * node. The restart policy does not replace that task, because the old task still fills the slot.
     */
    void requeueLostSlots() {
        if (!remain()) {
            return;
        }
        for (SlotTransition transition : round.transitions()) {
            if (!transition.serving().isEmpty() && transition.successor().isEmpty() && isHealthy(transition)) {
                round.progress().requeue(transition.number());
            }
        }
    }

    /**
     * Without replicas the rollout pauses, because it would otherwise complete. A rollout that is paused at the stage
     * continues if it has too few new tasks, and so reaches the same stage again.
     */
    @Override
    public void followScaling() {
        Rollout.Builder rollout = round.progress().rollout();
        if (!remain() || !round.service().hasReplicated()) {
            return;
        }
        boolean pausedAtStage = rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY;
        if (round.service().getReplicated().getReplicas() > 0) {
            if (pausedAtStage && mustReachStageAgain()) {
                RolloutStart.resume(rollout, round.policy(), round.nowMillis()).clearShareSinceClockMillis();
            }
        } else if (round.progress().isAdvancing() || (pausedAtStage && rollout.getShareSinceClockMillis() > 0)) {
            RolloutTransitions.pause(rollout.clearShareSinceClockMillis(), PauseCause.PAUSE_CAUSE_CANARY,
                    "because the service was scaled to 0: scale it up to continue its stage, or promote or abort it",
                    StateTime.wallTime(round.state(), round.nowMillis()));
        }
    }

    private boolean mustReachStageAgain() {
        boolean wasScaledToZero = round.progress().rollout().getShareSinceClockMillis() == 0;
        return wasScaledToZero || (oldTasks().anyMatch(TaskStates::isRunning) && !hasStartedSlotsFor(currentShare()));
    }

    /**
     * True if no slot may start, because the only old tasks were added by a scale-up and are still starting. They would
     * be replaced like broken ones, which would end the stages.
     */
    boolean awaitsOldTask() {
        long updateVersion =
                round.state().currentRevision(round.service()).map(current -> current.getMeta().getCreatedVersion())
                        .orElse(0L);
        return remain() && oldTasks().noneMatch(TaskStates::isRunning) && oldTasks()
                .anyMatch(task -> task.getMeta().getCreatedVersion() > updateVersion && !task.hasRestart());
    }

    private Stream<Task> oldTasks() {
        return round.transitions().stream().flatMap(transition -> transition.oldTasks().stream())
                .filter(task -> EffectiveTaskState.fillsSlot(round.state(), task));
    }

    private int currentShare() {
        return RolloutStates.remainingShares(round.progress().rollout()).getFirst();
    }

    /** The current stage's share is in effect once its slots have settled, provided that an old task is left. */
    @Override
    public boolean isReached() {
        return remain() && round.hasWorkLeft() && !round.hasSlotInProgress()
                && hasStartedSlotsFor(currentShare());
    }

    @Override
    public void updateTimers(boolean reached) {
        Rollout.Builder rollout = round.progress().rollout();
        if (reached && rollout.getShareSinceClockMillis() == 0) {
            rollout.setShareSinceClockMillis(Math.max(1, round.nowMillis()));
        } else if (!reached && rollout.getShareSinceClockMillis() > 0) {
            // The time in the stage does not count against the progress deadline. Restarting the deadline instead
            // would let a slot that keeps failing postpone it forever.
            round.progress().excludeFromDeadline(rollout.getShareSinceClockMillis(), round.nowMillis(), round.policy());
            rollout.clearShareSinceClockMillis().clearCanaryUntilClockMillis();
        }
    }

    private boolean hasStartedSlotsFor(int percent) {
        return round.progress().started() >= Stage.ofShare(percent, round.policy().slots()).slots()
                || (round.nodesToAdd().isEmpty() && round.transitions().stream()
                        .allMatch(transition -> !transition.isDirty() || transition.isExcluded()
                                || round.progress().started(transition.number())));
    }

    /** Pauses if the policy has no wait, and otherwise passes the stage after the wait and the verdict. */
    @Override
    public OptionalLong pauseOrPass() {
        Rollout.Builder rollout = round.progress().rollout();
        long monitoredUntil = round.progress().lastSettledMillis() + round.policy().monitorMillis();
        if (round.policy().canaryWaitMillis() == 0) {
            rollout.clearCanaryUntilClockMillis();
            if (round.nowMillis() < monitoredUntil) {
                return OptionalLong.of(monitoredUntil);
            }
            RolloutTransitions.pause(rollout, PauseCause.PAUSE_CAUSE_CANARY,
                    "at a share of " + currentShare() + " % of the requests: promote, resume or abort it",
                    StateTime.wallTime(round.state(), round.nowMillis()));
            return OptionalLong.empty();
        }
        boolean judged = RolloutStates.isJudged(round.service(), rollout);
        // A new leader has lost the scores, so it repeats the wait.
        long leaderSince = judged ? round.state().cluster().map(Cluster::getLeaderSinceClockMillis).orElse(0L) : 0;
        long until = Math.max(monitoredUntil,
                Math.max(rollout.getShareSinceClockMillis(), leaderSince) + round.policy().canaryWaitMillis());
        rollout.setCanaryUntilClockMillis(until);
        if (round.nowMillis() < until) {
            return OptionalLong.of(until);
        }
        if (!judged || Verdicts.coversCurrentStage(rollout.buildPartial())) {
            pass(rollout);
            round.progress().recordProgress(round.nowMillis(), round.policy());
        }
        return OptionalLong.empty();
    }

    private static void pass(Rollout.Builder rollout) {
        rollout.setPassedShares(rollout.getPassedShares() + 1).clearShareSinceClockMillis()
                .clearCanaryUntilClockMillis();
    }

    /**
     * Passes the stage if it was only waiting for the user who resumes the rollout. Any other stage is repeated, so a
     * resume never cuts a wait short or skips a verdict.
     */
    static void onResume(Rollout paused, Rollout.Builder resumed) {
        boolean approved = paused.getShareSinceClockMillis() > 0 && !RolloutStates.hasCanaryWait(paused)
                && (paused.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                        || (paused.getPauseCause() == PauseCause.PAUSE_CAUSE_REQUEST && !paused.hasFailure()));
        if (approved) {
            pass(resumed);
            return;
        }
        resumed.clearShareSinceClockMillis();
        boolean outdated = Verdicts.isFailing(paused.getVerdict())
                || (paused.getVerdict().getStage() > 0 && Verdicts.coversCurrentStage(paused));
        if (outdated && !RolloutStates.isRollback(paused)) {
            resumed.clearVerdict();
        }
    }
}
