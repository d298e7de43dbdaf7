package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.NewTask;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Performs one step of a rollout: records the outcomes of slots, pauses or rolls back after too many failures, advances
 * the slots in progress, assigns free lanes, prepares the next slots, and completes the rollout.
 *
 * <p>A slot's new task is prepared while the old task serves. The old task is asked to stop only when the new one is
 * ready (or, with start-first, healthy), so a task that cannot be prepared causes no downtime.
 */
final class RolloutRound {

    private final ClusterState state;
    private final Service service;
    private final List<SlotTransition> transitions;
    private final List<Slot> slots;
    private final UpdatePolicy policy;
    private final SlotOrder order;
    private final RemovalFence fence;
    private final IdSource ids;
    private final long nowMillis;

    RolloutRound(ClusterState state, Service service, UpdateConfig config, List<Slot> slots,
            List<SlotTransition> transitions,
            IdSource ids, long nowMillis) {
        this.state = state;
        this.service = service;
        this.transitions = transitions;
        this.slots = slots;
        this.policy = UpdatePolicy.of(service, config, slots.size());
        this.order = new SlotOrder(state, service, config.getOrder());
        this.fence = new RemovalFence(state);
        this.ids = ids;
        this.nowMillis = nowMillis;
    }

    /** Returns the rollout after this step, and adds the task mutations to the plan. */
    Rollout advance(Rollout existing, Plan.Builder plan) {
        if (!RolloutStates.isInProgress(existing) && !RolloutStates.isPaused(existing)) {
            return existing;
        }
        RolloutDraft progress = new RolloutDraft(existing);
        progress.retain(slots.stream().map(Slot::number).collect(Collectors.toSet()), nowMillis);
        progress.suspendDeadlines(
                transitions.stream()
                        .filter(transition -> !transition.waitsForRegistry() && dataWaitReason(transition).isEmpty())
                        .map(SlotTransition::number)
                        .collect(Collectors.toSet()),
                nowMillis + policy.startDeadlineMillis() + policy.minHealthyMillis());
        adoptOverlappingSlots(progress);
        Optional<Task> failedTask =
                new SlotOutcomes(state, service, policy, nowMillis).record(transitions, progress, plan);
        FailureActions failures = new FailureActions(state, service, policy, progress, nowMillis);
        Optional<Rollout> rollback = failedTask.flatMap(failures::onFailedTask)
                .or(failures::onVerdict)
                .or(() -> isInProgress(progress) && progressDeadlineExceeded(progress, plan)
                        ? failures.onMissedDeadline(describeBlocker(progress))
                        : Optional.empty());
        if (rollback.isPresent()) {
            return rollback.get();
        }
        ShareStages shares = new ShareStages(state, service, policy, transitions, progress, nowMillis);
        shares.requeueLostSlots();
        shares.enforceStartFirst();
        advanceStartedSlots(progress, shares, plan);
        SlotTransition.waitingForNode(state, service, slots)
                .forEach(transition -> cancelIfNotStarted(transition, progress, plan));
        if (isInProgress(progress)) {
            OptionalLong nextCheck = shares.updateReached()
                    ? shares.pauseOrPass()
                    : new Stages(policy, nowMillis).pauseOrPass(state, transitions, progress);
            nextCheck.ifPresent(at -> wakeAt(at, plan));
        }
        if (isInProgress(progress)) {
            assignLanes(progress, plan);
            shares.enforceStartFirst();
            transitions.stream()
                    .filter(transition -> transition.serving().isEmpty())
                    .forEach(transition -> cancelIfNotStarted(transition, progress, plan));
            prepareAhead(progress, plan);
            completeIfDone(progress, plan);
        } else {
            cancelPreparedTasks(progress, plan);
        }
        return progress.build();
    }

    /**
     * Adopts slots whose new task already runs alongside the old one, because of an earlier rollout or from before a
     * node was lost. Such a slot counts as in progress even out of order, and is finished first, even while this
     * rollout is paused.
     */
    private void adoptOverlappingSlots(RolloutDraft progress) {
        transitions.stream()
                .filter(transition -> transition.runsAlongside() && !progress.started(transition.number()))
                .forEach(transition -> progress.start(transition.number(), nowMillis, deadline(transition))
                        .setOrder(UpdateConfig.Order.START_FIRST));
    }

    private static boolean isInProgress(RolloutDraft progress) {
        return RolloutStates.isInProgress(progress.rollout().buildPartial());
    }

    // ---- progress deadline

    private boolean progressDeadlineExceeded(RolloutDraft progress, Plan.Builder plan) {
        long deadline = progress.rollout().getProgressDeadlineClockMillis();
        if (allSlotsUpdated(progress) || deadline == 0 || progress.rollout().getCanaryUntilClockMillis() > 0) {
            return false;
        }
        wakeAt(deadline, plan);
        return nowMillis >= deadline;
    }

    /** Describes what the first in-progress or failed slot is waiting for, using its task's status message. */
    private String describeBlocker(RolloutDraft progress) {
        return transitions.stream()
                .filter(transition -> transition.isDirty() || progress.isInProgress(transition.number()))
                .filter(transition -> progress.find(transition.number()).isPresent())
                .findFirst()
                .flatMap(transition -> dataWaitReason(transition)
                        .or(() -> transition.successor()
                                .map(task -> task.getStatus().getError().isEmpty()
                                        ? task.getStatus().getMessage()
                                        : task.getStatus().getError()))
                        .or(() -> Optional.of(progress.rollout().getFailure().getError()))
                        .filter(text -> !text.isEmpty())
                        .map(text -> "slot " + transition.number() + ": " + text))
                .orElse("");
    }

    /**
     * Returns the reason why the new task cannot start, if a task of a removed service still uses its data. The old
     * task keeps serving meanwhile.
     */
    private Optional<String> dataWaitReason(SlotTransition transition) {
        return transition.successor().flatMap(fence::blockerOf).map(fence::describe);
    }

    // ---- slots in progress

    /**
     * Advances the started slots. While the rollout is paused, no further serving task is stopped to make way for a new
     * one.
     */
    private void advanceStartedSlots(RolloutDraft progress, ShareStages shares, Plan.Builder plan) {
        boolean inProgress = isInProgress(progress);
        DisruptionBudget budget =
                new DisruptionBudget(state, service, transitions.stream().map(SlotTransition::slot).toList(),
                        nowMillis);
        int mayStop = budget.remaining();
        long maySurge = policy.lanes() - transitions.stream().filter(SlotTransition::runsAlongside).count();
        for (SlotTransition transition : transitions) {
            Optional<SlotProgress.Builder> slot =
                    progress.find(transition.number()).filter(existing -> progress.started(transition.number()));
            if (slot.isEmpty()) {
                continue;
            }
            if (transition.successor().isEmpty()) {
                retryIfDue(transition, slot.get(), progress, plan);
            } else if (isStartFirst(transition, slot.get())) {
                maySurge -= advanceStartFirst(transition, slot.get(), inProgress && maySurge > 0,
                        shares.retainsOldTask(transition.number()), progress, plan) ? 1 : 0;
            } else if (transition.isDirty()) {
                if (mayStop <= 0 && transition.isRunning() && transition.isReadyToSwap()) {
                    budget.growsAtMillis().ifPresent(at -> wakeAt(at, plan));
                }
                mayStop -= swap(transition, inProgress, mayStop > 0, slot.get(), plan) ? 1 : 0;
            }
        }
    }

    /**
     * True if the slot is updated start-first. An old task that is not running does not justify an extra task, and is
     * stopped as soon as the new one is prepared.
     */
    private static boolean isStartFirst(SlotTransition transition, SlotProgress.Builder slot) {
        return transition.isDirty() && slot.getOrder() == UpdateConfig.Order.START_FIRST
                && (transition.isRunning() || transition.runsAlongside());
    }

    /**
     * Restarts a slot that has a lane but no new task. That happens if the new task was lost with its node before the
     * swap, failed and must be retried before the slot serves, or was removed by a resume.
     */
    private void retryIfDue(SlotTransition transition, SlotProgress.Builder slot, RolloutDraft progress,
            Plan.Builder plan) {
        boolean missing =
                transition.isDirty() || (slot.getRetryClockMillis() > 0 && transition.isPermanentlyTerminated());
        if (!missing || slot.getSettledClockMillis() > 0 || !isInProgress(progress)) {
            return;
        }
        if (slot.getRetryClockMillis() > nowMillis) {
            wakeAt(slot.getRetryClockMillis(), plan);
        } else {
            startSlot(transition, progress, plan);
        }
    }

    /** Performs a stop-first swap if possible. Returns true if a running task is asked to stop. */
    private boolean swap(SlotTransition transition, boolean inProgress, boolean mayStop, SlotProgress.Builder slot,
            Plan.Builder plan) {
        // An old task whose node was lost may reappear alongside a new task that has taken over meanwhile.
        boolean shouldSwap =
                slot.getGood() || (inProgress && transition.isReadyToSwap() && dataWaitReason(transition).isEmpty()
                        && (mayStop || !transition.isRunning()));
        boolean stopsRunningTask = false;
        if (shouldSwap && !transition.serving().isEmpty()) {
            slot.setDeadlineClockMillis(deadline(transition));
        }
        for (Task old : transition.oldTasks()) {
            if (!TaskStates.isTerminal(old) && (shouldSwap || !EffectiveTaskState.mayBeRunning(state, old))) {
                plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN);
                stopsRunningTask |= TaskStates.isRunning(old);
            }
        }
        return stopsRunningTask;
    }

    /**
     * Advances a start-first slot: the new task runs alongside the old one and takes over once it is healthy. Returns
     * true if this call starts the new task.
     *
     * @param retainsOldTask true if the old task must keep serving for a share stage
     */
    private boolean advanceStartFirst(SlotTransition transition, SlotProgress.Builder slot, boolean maySurge,
            boolean retainsOldTask, RolloutDraft progress, Plan.Builder plan) {
        Task successor = transition.successor().orElseThrow();
        if (slot.getGood()) {
            if (!retainsOldTask) {
                transition.oldTasks().forEach(old -> plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN));
            }
        } else if (!retainsOldTask && order.mustStopFirst(successor)) {
            slot.setOrder(UpdateConfig.Order.STOP_FIRST).setOrderReason(successor.getStatus().getError());
            plan.setDesiredState(successor, TaskState.TASK_STATE_REMOVE);
            if (isInProgress(progress)) {
                createTask(transition, plan);
            }
        } else if (successor.getDesired().getState() == TaskState.TASK_STATE_READY && maySurge
                && transition.canStartAlongside() && !fence.holdsBack(successor)) {
            if (ClusterCapacity.fitsAlongside(state, successor)) {
                plan.setDesiredState(successor, TaskState.TASK_STATE_RUNNING);
                return true;
            }
            // An earlier rollout placed the successor to take over the old task's resources, so both cannot run
            // together.
            plan.cancel(successor);
            createTask(transition, plan);
        }
        return false;
    }

    /**
     * Cancels tasks that were only prepared, because the rollout is paused. Slots in the middle of a swap are left
     * alone.
     */
    private void cancelPreparedTasks(RolloutDraft progress, Plan.Builder plan) {
        for (SlotTransition transition : transitions) {
            if (transition.isDirty() && transition.preparedAhead().isPresent()) {
                plan.setDesiredState(transition.preparedAhead().get(), TaskState.TASK_STATE_REMOVE);
            } else {
                cancelIfNotStarted(transition, progress, plan);
            }
            boolean untouched = transition.isDirty() && !transition.serving().isEmpty()
                    && (transition.successor().isEmpty() || transition.preparedAhead().isPresent());
            if (untouched && progress.isInProgress(transition.number())) {
                progress.releaseLane(transition.number());
            }
        }
    }

    /**
     * Removes a task that was prepared ahead for a slot that has not started. Otherwise the task would start when its
     * predecessor terminates on its own, bypassing lanes, stages and monitoring. The restart policy handles the old
     * task instead. A task that the restart policy created to replace a lost task stays, even if it happens to match
     * the current revision.
     */
    private static void cancelIfNotStarted(SlotTransition transition, RolloutDraft progress, Plan.Builder plan) {
        if (transition.isDirty() && !progress.started(transition.number()) && !transition.isLost()) {
            transition.successor()
                    .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                    .ifPresent(task -> plan.setDesiredState(task, TaskState.TASK_STATE_REMOVE));
        }
    }

    // ---- lanes

    /** Assigns free lanes to the next slots. A stage that has not been passed limits how many slots start. */
    private void assignLanes(RolloutDraft progress, Plan.Builder plan) {
        long occupied = transitions.stream().filter(transition -> occupiesLane(transition, progress)).count();
        long free = Math.min(policy.lanes() - occupied, new Stages(policy, nowMillis).slotsUntilNextStage(progress));
        List<SlotTransition> due = dueSlots(progress, plan);
        if (free > 0) {
            byPriority(due, progress).limit(free).forEach(transition -> startSlot(transition, progress, plan));
        }
        if (due.size() > free) {
            transitions.stream()
                    .filter(transition -> occupiesLane(transition, progress))
                    .mapToLong(transition -> progress.find(transition.number())
                            .map(slot -> RolloutDraft.laneFreeAt(slot, policy))
                            .orElse(0L))
                    .min()
                    .ifPresent(at -> wakeAt(at, plan));
        }
    }

    private List<SlotTransition> dueSlots(RolloutDraft progress, Plan.Builder plan) {
        return transitions.stream().filter(transition -> transition.isDirty() && isDue(transition, progress, plan))
                .toList();
    }

    private Stream<SlotTransition> byPriority(List<SlotTransition> due, RolloutDraft progress) {
        return due.stream().sorted(SlotPriority.comparator(state, progress));
    }

    private boolean occupiesLane(SlotTransition transition, RolloutDraft progress) {
        return progress.find(transition.number()).filter(slot -> nowMillis < RolloutDraft.laneFreeAt(slot, policy))
                .isPresent();
    }

    private boolean isDue(SlotTransition transition, RolloutDraft progress, Plan.Builder plan) {
        Optional<SlotProgress.Builder> slot = progress.find(transition.number());
        if (slot.isEmpty()) {
            return true;
        }
        if (slot.get().getRetryClockMillis() > nowMillis) {
            wakeAt(slot.get().getRetryClockMillis(), plan);
            return false;
        }
        return !progress.started(transition.number())
                || (slot.get().getSettledClockMillis() > 0 && transition.successor().isEmpty());
    }

    /**
     * Starts the slot and creates its new task, unless one exists. Old tasks that are not serving are shut down
     * immediately.
     */
    private void startSlot(SlotTransition transition, RolloutDraft progress, Plan.Builder plan) {
        SlotProgress.Builder slot = progress.start(transition.number(), nowMillis, deadline(transition));
        order.decide(transition, slot);
        if (transition.successor().isEmpty()) {
            createTask(transition, plan);
        }
        for (Task old : transition.oldTasks()) {
            if (!EffectiveTaskState.mayBeRunning(state, old)) {
                plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN);
            }
        }
    }

    /** Prepares the tasks of the slots that are updated next, so that each update can begin with the swap. */
    private void prepareAhead(RolloutDraft progress, Plan.Builder plan) {
        if (!policy.preparesAhead()) {
            return;
        }
        long started = progress.started();
        long limit = Math.min(policy.lanes(), new Stages(policy, nowMillis).slotsUntilNextStage(progress));
        long prepared = transitions.stream()
                .filter(transition -> !progress.started(transition.number()) && transition.preparedAhead().isPresent())
                .count();
        if (started == 0 || prepared >= limit) {
            return;
        }
        byPriority(dueSlots(progress, plan), progress)
                .filter(transition -> !progress.started(transition.number()) && transition.isRunning()
                        && transition.successor().isEmpty())
                .limit(limit - prepared)
                .forEach(transition -> createTask(transition, plan));
    }

    private void createTask(SlotTransition transition, Plan.Builder plan) {
        Slot slot = transition.slot();
        Task predecessor = transition.serving().stream().findFirst().orElseGet(() -> slot.tasks().getLast());
        plan.create(NewTask.heldBack(ids, slot.id(), service.getRevision(), Optional.of(predecessor)).build());
    }

    private long deadline(SlotTransition transition) {
        return nowMillis + transition.graceMillis() + policy.startDeadlineMillis() + policy.minHealthyMillis();
    }

    // ---- completion

    /** True if every slot is on the new revision and none is in progress. */
    private boolean allSlotsUpdated(RolloutDraft progress) {
        return transitions.stream()
                .noneMatch(transition -> transition.isDirty() || progress.isInProgress(transition.number()));
    }

    private void completeIfDone(RolloutDraft progress, Plan.Builder plan) {
        if (!allSlotsUpdated(progress)) {
            return;
        }
        Rollout.Builder rollout = progress.rollout();
        if (nowMillis < rollout.getWatchUntilClockMillis()) {
            wakeAt(rollout.getWatchUntilClockMillis(), plan);
            return;
        }
        if (!rollout.hasVerdict() && RolloutStates.isJudged(service, rollout)) {
            rollout.setVerdict(Verdicts.missed(rollout.build()));
        }
        RolloutTransitions.complete(rollout, state, nowMillis);
    }

    private void wakeAt(long atMillis, Plan.Builder plan) {
        if (atMillis != Long.MAX_VALUE) {
            plan.wakeAt(TimerKey.service(service.getId()), atMillis);
        }
    }
}
