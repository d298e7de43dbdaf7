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

    private final ClusterState state;
    private final Service service;
    private final ActiveSlots active;
    private final List<SlotTransition> transitions;
    private final UpdatePolicy policy;
    private final RolloutDraft progress;
    private final SlotTimeline.Rules timing;
    private final SlotSwaps swaps;
    private final Plan.Builder plan;
    private final long nowMillis;
    private Probation probation;

    private RolloutRound(ClusterState state, Service service, Rollout rollout, ActiveSlots active,
            List<SlotTransition> transitions, IdSource ids, long nowMillis, Plan.Builder plan) {
        this.state = state;
        this.service = service;
        this.active = active;
        this.transitions = transitions;
        this.policy = UpdatePolicy.of(service, rollout.getPolicy(), active.total());
        this.progress = new RolloutDraft(rollout, active.finished());
        this.timing = new SlotTimeline.Rules(state, service, rollout, nowMillis);
        this.probation = timing.probation();
        this.swaps = new SlotSwaps(state, service, policy, progress, ids, nowMillis, plan);
        this.plan = plan;
        this.nowMillis = nowMillis;
    }

    /** Returns the rollout after one step, and adds the task mutations to the plan. */
    static Rollout advance(ClusterState state, Service service, Rollout rollout, ActiveSlots active,
            List<SlotTransition> transitions, IdSource ids, long nowMillis, Plan.Builder plan) {
        if (!RolloutStates.isInProgress(rollout) && !RolloutStates.isPaused(rollout)) {
            return LateVerdicts.actOn(state, service, rollout, nowMillis);
        }
        return new RolloutRound(state, service, rollout, active, transitions, ids, nowMillis, plan).run();
    }

    /** Any phase up to the stages may pause the rollout, and scaling may let it continue. */
    private Rollout run() {
        trackSlots();
        Optional<Task> failedTask =
                new SlotOutcomes(state, service, policy, timing, nowMillis).record(transitions, progress, plan);
        if (failedTask.isPresent()) {
            probation = new Probation(state, service, progress.build());
        }
        Optional<Rollout> rollback = actOnFailures(failedTask);
        if (rollback.isPresent()) {
            return rollback.get();
        }
        ShareStages shares = new ShareStages(state, service, policy, transitions, progress, nowMillis);
        advanceStartedSlots(shares);
        if (progress.isAdvancing()) {
            endReachedStage(List.of(shares, new SlotStages(state, policy, transitions, progress, nowMillis)));
        }
        if (progress.isAdvancing()) {
            startNextSlots(shares);
            completeIfDone();
        } else {
            swaps.cancelPreparedTasks(transitions);
        }
        return progress.build();
    }

    // ---- tracking slots

    /** Brings the recorded progress in line with the slots as they are now. */
    private void trackSlots() {
        progress.retain(active.slots().stream().map(Slot::number).collect(Collectors.toSet()), nowMillis);
        Set<Integer> updatable = transitions.stream()
                .filter(transition -> !transition.waitsForRegistry() && transition.nodeRefusal().isEmpty()
                        && swaps.dataWaitReason(transition).isEmpty() && !isHeldByOtherSlot(transition))
                .map(SlotTransition::number)
                .collect(Collectors.toSet());
        progress.suspendDeadlines(updatable, policy.startDeadline(nowMillis));
        adoptOverlappingSlots();
        if (progress.nextStage(policy).isPresent()) {
            // A scale-up before a stage adds slots that have to be updated.
            int toUpdate = active.queued() + progress.finishedCount() + (int) transitions.stream()
                    .filter(transition -> transition.isDirty() || progress.started(transition.number())).count();
            progress.rollout().setSlotsTotal(Math.max(progress.rollout().getSlotsTotal(), toUpdate));
        }
    }

    private boolean isHeldByOtherSlot(SlotTransition transition) {
        return timing.isHeld() && !transition.serving().isEmpty()
                && !progress.timelineOf(transition, timing).failsCheck();
    }

    /**
     * Adopts slots whose new task already runs alongside the old one, because of an earlier rollout or from before a
     * node was lost. Such a slot counts as in progress even out of order, and is finished first, even while this
     * rollout is paused.
     */
    private void adoptOverlappingSlots() {
        for (SlotTransition transition : transitions) {
            if (transition.runsAlongside() && !progress.started(transition.number())) {
                progress.start(transition.number(), nowMillis, policy.slotDeadline(transition, nowMillis))
                        .setOrder(UpdateConfig.Order.START_FIRST);
            }
        }
    }

    // ---- failures

    /** Returns the rollback that replaces the rollout, if a failed task, a verdict or the deadline causes one. */
    private Optional<Rollout> actOnFailures(Optional<Task> failedTask) {
        FailureActions failures = new FailureActions(state, service, policy, progress, nowMillis);
        Optional<Rollout> rollback = Optional.empty();
        if (failedTask.isPresent()) {
            rollback = failures.onFailedTask(failedTask.get());
        }
        if (rollback.isEmpty()) {
            rollback = failures.onVerdict();
        }
        if (rollback.isEmpty() && isProgressDeadlineRunning()) {
            if (nowMillis >= progress.rollout().getProgressDeadlineClockMillis()) {
                swaps.lastMovingMillis().ifPresent(at -> progress.recordProgress(at, policy));
            }
            long deadline = progress.rollout().getProgressDeadlineClockMillis();
            wakeAt(deadline);
            if (nowMillis >= deadline) {
                rollback = failures.onMissedDeadline(describeBlocker());
            }
        }
        return rollback;
    }

    private boolean isProgressDeadlineRunning() {
        return progress.isAdvancing() && !allSlotsUpdated() && progress.rollout().getProgressDeadlineClockMillis() != 0
                && progress.rollout().getCanaryUntilClockMillis() == 0;
    }

    /** Describes what the first in-progress or failed slot is waiting for; empty if that is unknown. */
    private String describeBlocker() {
        if (timing.isHeld()) {
            return "a new task fails its health check";
        }
        for (SlotTransition transition : transitions) {
            int slot = transition.number();
            if (progress.find(slot).isPresent() && (transition.isDirty() || progress.isInProgress(slot))) {
                String reason = swaps.dataWaitReason(transition).or(transition::nodeRefusal)
                        .or(() -> transition.successor().map(RolloutRound::errorOrMessage))
                        .orElse(progress.rollout().getFailure().getError());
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
        shares.enforceStartFirst();
        swaps.advance(transitions, active.omitted(), shares, probation.holdsSwaps(), timing);
        for (SlotTransition transition : SlotTransition.waitingForNode(state, service, active.slots())) {
            swaps.cancelIfNotStarted(transition);
        }
    }

    /** Pauses at or passes the first stage that the rollout has reached. */
    private void endReachedStage(List<Stages> kinds) {
        for (Stages stages : kinds) {
            boolean reached = stages.isReached();
            stages.updateTimers(reached);
            if (reached) {
                OptionalLong nextCheck = timing.isHeld() ? OptionalLong.empty() : stages.pauseOrPass();
                nextCheck.ifPresent(this::wakeAt);
                return;
            }
        }
    }

    private void startNextSlots(ShareStages shares) {
        Lanes lanes = new Lanes(state, policy, timing, transitions, progress, nowMillis, this::wakeAt);
        if (!shares.awaitsOldTask()) {
            for (SlotTransition transition : lanes.slotsToStart(probation)) {
                swaps.start(transition);
            }
        }
        shares.enforceStartFirst();
        for (SlotTransition transition : transitions) {
            if (transition.serving().isEmpty()) {
                swaps.cancelIfNotStarted(transition);
            }
        }
        for (SlotTransition transition : lanes.slotsToPrepare()) {
            swaps.createTask(transition);
        }
    }

    // ---- completion

    /** True if every slot is on the new revision and none is in progress. */
    private boolean allSlotsUpdated() {
        return transitions.stream()
                .noneMatch(transition -> transition.isDirty() || progress.isInProgress(transition.number()));
    }

    private void completeIfDone() {
        if (!allSlotsUpdated() || timing.isHeld()) {
            return;
        }
        Rollout.Builder rollout = progress.rollout();
        long completeAt = TrafficWatches.holdUntilMillis(service, rollout).orElse(rollout.getWatchUntilClockMillis());
        if (nowMillis < completeAt) {
            wakeAt(completeAt);
            return;
        }
        TrafficWatches.onCompletion(service, rollout, nowMillis);
        RolloutTransitions.complete(rollout, state, nowMillis);
    }

    private void wakeAt(long atMillis) {
        if (atMillis != Long.MAX_VALUE) {
            plan.wakeAt(TimerKey.service(service.getId()), atMillis);
        }
    }
}
