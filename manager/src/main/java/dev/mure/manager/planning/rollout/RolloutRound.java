package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Performs one step of a rollout, in the phases that {@link #run} lists. {@link SlotSwaps} replaces the tasks of a
 * slot, and {@link Lanes} decides which slots are next. The rules see only the {@link ActiveSlots}.
 */
final class RolloutRound {

    private final RoundContext round;
    private final SlotSwaps swaps;
    private final UpdateHolds holds;
    private final Plan.Builder plan;
    private Probation probation;

    private RolloutRound(RoundContext round, IdSource ids, Plan.Builder plan) {
        this.round = round;
        this.probation = round.timing().probation();
        this.swaps = new SlotSwaps(round, ids, plan);
        this.holds = new UpdateHolds(round);
        this.plan = plan;
    }

    /** Returns the rollout after one step, and adds the task mutations to the plan. */
    static Rollout advance(ClusterState state, Service service, Rollout rollout, ActiveSlots active,
            List<SlotTransition> transitions, IdSource ids, long nowMillis, Plan.Builder plan) {
        if (!RolloutStates.isUnfinished(rollout)) {
            return LateVerdicts.actOn(state, service, rollout, nowMillis);
        }
        return new RolloutRound(RoundContext.of(state, service, rollout, active, transitions, nowMillis), ids, plan)
                .run();
    }

    /** Any phase up to the stages may pause the rollout, and scaling may let it continue. */
    private Rollout run() {
        trackSlots();
        Optional<Task> failedTask =
                new SlotOutcomes(round, plan).record();
        if (failedTask.isPresent()) {
            probation = new Probation(round.state(), round.service(), round.progress().build());
        }
        wakeAt(holds.act());
        Optional<Rollout> rollback = actOnFailures(failedTask);
        if (rollback.isPresent()) {
            return rollback.get();
        }
        new Lanes(round, this::wakeAt).slotsToRequeue().forEach(swaps::requeue);
        ShareStages shares = new ShareStages(round);
        advanceStartedSlots(shares);
        if (round.progress().isAdvancing()) {
            endReachedStage(List.of(shares, new SlotStages(round)));
        }
        // An update waits with its passed slots, so that a node that returns bypasses no stage.
        if (round.progress().isAdvancing()
                && (allSlotsUpdated() || RolloutStates.isRollback(round.progress().rollout()))) {
            round.passed().stream().filter(SlotTransition::isDirty).forEach(swaps::prepare);
        }
        if (round.progress().isAdvancing()) {
            startNextSlots(shares);
            completeIfDone();
        } else {
            swaps.cancelPreparedTasks();
        }
        wakeAt(new LateSlots(round).nextChangeAt());
        return round.progress().build();
    }

    // ---- tracking slots

    /** Brings the recorded progress in line with the slots as they are now. */
    private void trackSlots() {
        round.progress().retain(round.active().slots().stream().map(Slot::number).collect(Collectors.toSet()),
                round.nowMillis());
        round.passed().forEach(slot -> round.progress().pass(slot.number()));
        for (SlotTransition transition : round.transitions()) {
            if (transition.isExcluded() && round.progress().isInProgress(transition.number())
                    && !round.progress().find(transition.number()).orElseThrow().getExcluded()) {
                // Its node has changed during its turn, and is given up only when its new turn has come.
                round.progress().requeue(transition.number());
            }
            round.progress().find(transition.number()).filter(_ -> round.progress().started(transition.number()))
                    .ifPresent(slot -> slot
                            .setExcluded(transition.isExcluded())
                            .setWithoutNode(
                                    slot.getWithoutNode() && !PassedSlots.hasNode(round.state(), transition.slot())));
        }
        Set<Integer> updatable = round.transitions().stream()
                .filter(transition -> !transition.waitsForRegistry() && transition.nodeRefusal().isEmpty()
                        && swaps.dataConflict(transition).isEmpty() && !isFrozenByOtherSlot(transition))
                .map(SlotTransition::number)
                .collect(Collectors.toSet());
        round.progress().suspendDeadlines(updatable, round.policy().startDeadline(round.nowMillis()));
        adoptOverlappingSlots();
        if (round.progress().nextStage(round.policy()).isPresent()) {
            // A scale-up before a stage adds slots that have to be updated.
            int toUpdate = round.nodesToAdd().size() + round.givenUp().size() + round.active().queued()
                    + round.progress().finishedCount()
                    + (int) round.transitions().stream()
                            .filter(transition -> transition.isDirty() || round.progress().started(transition.number()))
                            .count();
            round.progress().rollout().setSlotsTotal(Math.max(round.progress().rollout().getSlotsTotal(), toUpdate));
        }
    }

    private boolean isFrozenByOtherSlot(SlotTransition transition) {
        boolean held = holds.forbidStops() && transition.isRunning() && transition.successor().isPresent()
                && !transition.runsAlongside();
        return (round.timing().isFrozen() || held) && !transition.serving().isEmpty()
                && !round.timelineOf(transition).failsCheck();
    }

    /**
     * Adopts slots whose new task already runs alongside the old one, because of an earlier rollout or from before a
     * node was lost. Such a slot counts as in progress even out of order, and is finished first, even while this
     * rollout is paused.
     */
    private void adoptOverlappingSlots() {
        for (SlotTransition transition : round.transitions()) {
            if (transition.runsAlongside() && !round.progress().started(transition.number())) {
                round.progress()
                        .start(transition.number(), round.nowMillis(),
                                round.policy().slotDeadline(transition, round.nowMillis()))
                        .setOrder(UpdateConfig.Order.START_FIRST);
            }
        }
    }

    // ---- failures

    /** Returns the rollback that replaces the rollout, if a failed task, a verdict or the deadline causes one. */
    private Optional<Rollout> actOnFailures(Optional<Task> failedTask) {
        FailureActions failures = new FailureActions(round);
        Optional<Rollout> rollback = Optional.empty();
        if (failedTask.isPresent()) {
            rollback = failures.onFailedTask(failedTask.get());
        }
        if (rollback.isEmpty()) {
            rollback = failures.onVerdict();
        }
        if (rollback.isEmpty() && isProgressDeadlineRunning()) {
            if (round.nowMillis() >= round.progress().rollout().getProgressDeadlineClockMillis()) {
                swaps.lastMovingMillis().ifPresent(at -> round.progress().recordProgress(at, round.policy()));
            }
            long deadline = round.progress().rollout().getProgressDeadlineClockMillis();
            wakeAt(deadline);
            if (round.nowMillis() >= deadline) {
                rollback = describeUsedUpBudget().map(failures::onUsedUpBudget)
                        .orElseGet(() -> failures.onMissedDeadline(describeBlocker()));
            }
        }
        return rollback;
    }

    private boolean isProgressDeadlineRunning() {
        return round.progress().isAdvancing() && !allSlotsUpdated()
                && round.progress().rollout().getProgressDeadlineClockMillis() != 0
                && round.progress().rollout().getCanaryUntilClockMillis() == 0;
    }

    /** Describes an explicit budget that keeps a slot waiting, if slots without any task have used it up. */
    private Optional<String> describeUsedUpBudget() {
        boolean waits = round.transitions().stream().anyMatch(
                slot -> round.progress().isInProgress(slot.number()) && slot.isRunning() && slot.isReadyToSwap());
        return SwapGate.stopGateOf(round).budget(round.stopCause()).emptySlotsThatUseItUp().stream().findFirst()
                .filter(_ -> waits)
                .map(slot -> "max-unavailable allows no further task to stop while slot " + slot.number()
                        + " has none: raise the limit");
    }

    /** Describes what the first in-progress or failed slot is waiting for; empty if that is unknown. */
    private String describeBlocker() {
        if (round.timing().isFrozen()) {
            return "a new task fails its health check";
        }
        if (!round.transitions().isEmpty() && round.transitions().stream().allMatch(SlotTransition::isExcluded)) {
            return "no available node meets the placement";
        }
        for (SlotTransition transition : round.transitions()) {
            int slot = transition.number();
            if (round.progress().find(slot).isPresent()
                    && (transition.isDirty() || round.progress().isInProgress(slot))) {
                String reason = swaps.dataConflict(transition).map(conflict -> conflict.describe(round.state()))
                        .or(transition::nodeRefusal)
                        .or(() -> transition.successor().map(RolloutRound::errorOrMessage))
                        .orElse(round.progress().rollout().getFailure().getError());
                return reason.isEmpty() ? "" : "slot " + slot + ": " + reason;
            }
        }
        return "";
    }

    private static String errorOrMessage(Task task) {
        return task.getStatus().getError().isEmpty() ? task.getStatus().getMessage() : task.getStatus().getError();
    }

    // ---- slots and stages

    private void advanceStartedSlots(ShareStages shares) {
        shares.requeueLostSlots();
        shares.followScaling();
        new SlotStages(round).followScaling();
        shares.enforceStartFirst();
        swaps.advance(shares, probation, holds);
        for (SlotTransition transition : SlotTransition.waitingForNode(round.state(), round.service(),
                round.active().slots())) {
            swaps.cancelIfNotStarted(transition);
        }
    }

    /** Pauses at or passes the first stage that the rollout has reached. */
    private void endReachedStage(List<Stages> kinds) {
        for (Stages stages : kinds) {
            boolean reached = stages.isReached();
            stages.updateTimers(reached);
            if (reached) {
                OptionalLong nextCheck = round.timing().isFrozen() ? OptionalLong.empty() : stages.pauseOrPass();
                nextCheck.ifPresent(this::wakeAt);
                return;
            }
        }
    }

    private void startNextSlots(ShareStages shares) {
        Lanes lanes = new Lanes(round, this::wakeAt);
        Lanes.Choice choice = lanes.choose(shares, probation, holds);
        swaps.add(choice.nodes());
        choice.slots().forEach(swaps::start);
        shares.enforceStartFirst();
        for (SlotTransition transition : round.transitions()) {
            if (transition.serving().isEmpty()) {
                swaps.cancelIfNotStarted(transition);
            }
        }
        for (SlotTransition transition : lanes.slotsToPrepare()) {
            swaps.createTask(transition);
        }
    }

    // ---- completion

    /** True if every slot that is not passed is on the new revision, and none is in progress. */
    private boolean allSlotsUpdated() {
        return !round.hasWorkLeft() && !round.hasSlotInProgress();
    }

    private void completeIfDone() {
        if (!allSlotsUpdated() || round.timing().isFrozen()
                || round.passed().stream().anyMatch(SlotTransition::isDirty)) {
            return;
        }
        Rollout.Builder rollout = round.progress().rollout();
        long completeAt =
                TrafficWatches.holdUntilMillis(round.service(), rollout).orElse(rollout.getWatchUntilClockMillis());
        if (round.nowMillis() < completeAt) {
            wakeAt(completeAt);
            return;
        }
        round.passed().forEach(slot -> rollout.addPassedSlots(slot.number()));
        TrafficWatches.onCompletion(round.service(), rollout, round.nowMillis());
        RolloutTransitions.complete(rollout, round.state(), round.nowMillis());
    }

    private void wakeAt(long atMillis) {
        if (atMillis != Long.MAX_VALUE) {
            plan.wakeAt(TimerKey.service(round.service().getId()), atMillis);
        }
    }
}
