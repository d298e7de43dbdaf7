package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.InPlaceUpdates;
import dev.mure.manager.planning.storage.MoveFence;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.planning.storage.VolumeMoves;
import dev.mure.manager.planning.task.NewTask;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;

/**
 * Replaces the tasks of a rollout's slots, stop-first or start-first.
 *
 * <p>A slot's new task is prepared while the old task serves. The old task is asked to stop only when the new one is
 * ready (or, with start-first, healthy), so a task that cannot be prepared causes no downtime.
 */
final class SlotSwaps {

    private final ClusterState state;
    private final Service service;
    private final UpdatePolicy policy;
    private final RolloutDraft progress;
    private final SlotOrder order;
    private final SlotFallback fallback;
    private final RemovalFence fence;
    private final MoveFence moves;
    private final IdSource ids;
    private final long nowMillis;
    private final Plan.Builder plan;

    SlotSwaps(ClusterState state, Service service, UpdatePolicy policy, RolloutDraft progress, IdSource ids,
            long nowMillis, Plan.Builder plan) {
        this.state = state;
        this.service = service;
        this.policy = policy;
        this.progress = progress;
        this.order = new SlotOrder(state, service, policy.config().getOrder());
        this.fallback = new SlotFallback(state, service, ids, plan);
        this.fence = new RemovalFence(state);
        this.moves = new MoveFence(state);
        this.ids = ids;
        this.nowMillis = nowMillis;
        this.plan = plan;
    }

    /**
     * Starts the slot and creates its new task, unless one exists. Old tasks that are not serving are shut down
     * immediately, so one that waits for its predecessor never starts.
     */
    void start(SlotTransition transition) {
        SlotProgress.Builder slot =
                progress.start(transition.number(), nowMillis, policy.slotDeadline(transition, nowMillis));
        order.decide(transition, slot);
        SlotFallback.track(transition, slot);
        if (transition.successor().isEmpty()) {
            createTask(transition);
        }
        for (Task old : transition.oldTasks()) {
            if (!transition.serving().contains(old)) {
                plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN);
            }
        }
    }

    void createTask(SlotTransition transition) {
        Slot slot = transition.slot();
        Task predecessor = transition.serving().stream().findFirst().orElseGet(() -> slot.tasks().getLast());
        plan.create(NewTask.heldBack(ids, slot.id(), service.getRevision(), Optional.of(predecessor)).build());
    }

    /**
     * Returns the reason why the new task cannot start, if a task of a removed service still uses its data, or the data is being moved. The old
     * task keeps serving meanwhile.
     */
    Optional<String> dataWaitReason(SlotTransition transition) {
        return transition.successor().flatMap(fence::blockerOf).map(fence::describe)
                .or(() -> transition.successor().flatMap(moves::awaitedBy)
                        .map(move -> VolumeMoves.describe(state, move)));
    }

    /** Returns the latest state time at which a move may have delayed one of the slots. */
    Optional<Long> lastMovingMillis() {
        return moves.lastMovingMillis(SlotTransition.allOf(state, service).stream()
                .flatMap(transition -> transition.slot().desiredTasks().stream()).toList(), nowMillis);
    }

    /**
     * Advances the started slots. While the rollout is paused, no further serving task is stopped to make way for a new
     * one. A {@link HealthHold} keeps the old tasks with either order.
     *
     * @param quietSlots the number of slots that the transitions omit
     * @param swapsHeld true if a {@link Probation} forbids such stops too
     */
    void advance(List<SlotTransition> transitions, int quietSlots, ShareStages shares, boolean swapsHeld,
            SlotTimeline.Rules timing) {
        boolean advancing = progress.isAdvancing();
        boolean held = timing.isHeld();
        DisruptionBudget budget = new DisruptionBudget(state, service,
                transitions.stream().map(SlotTransition::slot).toList(), quietSlots, nowMillis);
        // A slot can get its lane past a full first batch, if its old task did not run or another slot's node was away.
        List<Long> unprovenUntil = transitions.stream().filter(transition -> !transition.isDirty())
                .map(transition -> progress.timelineOf(transition, timing).inFirstBatchUntil())
                .filter(until -> until > nowMillis).toList();
        int stopsLeft = Math.min(budget.remaining(), policy.lanes() - unprovenUntil.size());
        long surgesLeft = policy.lanes() - transitions.stream().filter(SlotTransition::runsAlongside).count();
        for (SlotTransition transition : transitions) {
            if (!progress.started(transition.number())) {
                continue;
            }
            SlotProgress.Builder slot = progress.find(transition.number()).orElseThrow();
            SlotFallback.track(transition, slot);
            if (fallback.refill(transition, slot)) {
                continue;
            }
            if (transition.successor().isEmpty()) {
                retryIfDue(transition, slot);
            } else if (isStartFirst(transition, slot)) {
                if (held && slot.getGood()) {
                    continue;
                }
                boolean surged = advanceStartFirst(transition, slot, advancing && surgesLeft > 0,
                        shares.retainsOldTask(transition.number()));
                if (surged) {
                    surgesLeft--;
                }
            } else if (transition.isDirty()) {
                boolean withinBudget = stopsLeft > 0 || !transition.isRunning();
                if (!withinBudget && transition.isReadyToSwap()) {
                    budget.growsAtMillis().ifPresent(this::wakeAt);
                    unprovenUntil.stream().min(Long::compare).ifPresent(this::wakeAt);
                }
                boolean stopped = swap(transition, slot, advancing && withinBudget && !swapsHeld && !held);
                if (stopped) {
                    stopsLeft--;
                }
            } else if (progress.isInProgress(transition.number())) {
                slot.clearRetryClockMillis();
            }
        }
    }

    /**
     * True if the slot is updated start-first. An old task that is not running does not justify an extra task, and is
     * stopped as soon as the new one is prepared, which may first need the fallback to stop-first.
     */
    private boolean isStartFirst(SlotTransition transition, SlotProgress.Builder slot) {
        return transition.isDirty() && slot.getOrder() == UpdateConfig.Order.START_FIRST
                && (transition.isRunning() || transition.runsAlongside()
                        || transition.successor().flatMap(InPlaceUpdates::stopFirstReason).isPresent());
    }

    /**
     * Restarts a slot that has a lane but no new task. That happens if the new task was lost with its node before the
     * swap, failed and must be retried before the slot serves, or was removed by a resume. A slot
     * without an old task gets its task even during a pause, because nothing else would restart it.
     */
    private void retryIfDue(SlotTransition transition, SlotProgress.Builder slot) {
        boolean missing =
                transition.isDirty() || (slot.getRetryClockMillis() > 0 && transition.isPermanentlyTerminated());
        if (!missing || slot.getSettledClockMillis() > 0 || (transition.isDirty() && !progress.isAdvancing())) {
            return;
        }
        if (slot.getRetryClockMillis() > nowMillis) {
            wakeAt(slot.getRetryClockMillis());
        } else if (transition.isDirty()) {
            start(transition);
        } else {
            // The retry stays due until the task exists, in case only a part of the plan is applied.
            createTask(transition);
        }
    }

    /** Performs a stop-first swap if possible. Returns true if a running task is asked to stop. */
    private boolean swap(SlotTransition transition, SlotProgress.Builder slot, boolean mayStop) {
        // An old task whose node was lost may reappear alongside a new task that has taken over meanwhile.
        boolean shouldSwap = slot.getGood() || (mayStop && transition.isReadyToSwap()
                && dataWaitReason(transition).isEmpty());
        if (shouldSwap && !transition.serving().isEmpty()) {
            slot.setDeadlineClockMillis(policy.slotDeadline(transition, nowMillis));
        }
        boolean stopsRunningTask = false;
        for (Task old : transition.oldTasks()) {
            if (!TaskStates.isTerminal(old) && (shouldSwap || !transition.serving().contains(old))) {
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
            boolean retainsOldTask) {
        Task successor = transition.successor().orElseThrow();
        Optional<String> stopFirst =
                order.fallbackReason(successor).or(() -> InPlaceUpdates.stopFirstReason(successor));
        if (slot.getGood()) {
            if (!retainsOldTask) {
                transition.oldTasks().forEach(old -> plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN));
            }
        } else if (!retainsOldTask && stopFirst.isPresent()) {
            slot.setOrder(UpdateConfig.Order.STOP_FIRST).setOrderReason(stopFirst.get());
            plan.setDesiredState(successor, TaskState.TASK_STATE_REMOVE);
            if (progress.isAdvancing()) {
                createTask(transition);
            }
        } else if (successor.getDesired().getState() == TaskState.TASK_STATE_READY && maySurge
                && transition.canStartAlongside() && !fence.holdsBack(successor) && !moves.holdsBack(successor)) {
            if (ClusterCapacity.fitsAlongside(state, successor)) {
                plan.setDesiredState(successor, TaskState.TASK_STATE_RUNNING);
                return true;
            }
            // An earlier rollout placed the successor to take over the old task's resources, so both cannot run
            // together.
            plan.cancel(successor);
            createTask(transition);
        }
        return false;
    }

    /**
     * Cancels tasks that were only prepared, because the rollout is paused. Slots in the middle of a swap are left
     * alone.
     */
    void cancelPreparedTasks(List<SlotTransition> transitions) {
        for (SlotTransition transition : transitions) {
            if (transition.isDirty() && transition.preparedAhead().isPresent()) {
                plan.setDesiredState(transition.preparedAhead().get(), TaskState.TASK_STATE_REMOVE);
            } else {
                cancelIfNotStarted(transition);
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
    void cancelIfNotStarted(SlotTransition transition) {
        if (transition.isDirty() && !progress.started(transition.number()) && !transition.isLost()) {
            transition.successor()
                    .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                    .ifPresent(task -> plan.setDesiredState(task, TaskState.TASK_STATE_REMOVE));
        }
    }

    private void wakeAt(long atMillis) {
        if (atMillis != Long.MAX_VALUE) {
            plan.wakeAt(TimerKey.service(service.getId()), atMillis);
        }
    }
}
