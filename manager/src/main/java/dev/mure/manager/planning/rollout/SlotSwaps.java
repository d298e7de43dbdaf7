package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.InPlaceUpdates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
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

    private final RoundContext round;
    private final SlotOrder order;
    private final SlotFallback fallback;
    private final StartGate startGate;
    private final IdSource ids;
    private final Plan.Builder plan;

    SlotSwaps(RoundContext round, IdSource ids, Plan.Builder plan) {
        this.round = round;
        this.order = new SlotOrder(round.state(), round.service(), round.policy().config().getOrder());
        this.fallback = new SlotFallback(round, ids, plan);
        this.startGate = new StartGate(round.state());
        this.ids = ids;
        this.plan = plan;
    }

    /**
     * Starts the slot and creates its new task, unless one exists. Old tasks that are not serving are shut down
     * immediately, so one that waits for its predecessor never starts.
     */
    void start(SlotTransition transition) {
        boolean withoutNode = !round.progress().hadNodeInTurn(transition.number())
                && !PassedSlots.hasNode(round.state(), transition.slot());
        SlotProgress.Builder slot =
                round.progress().start(transition.number(), round.nowMillis(),
                        round.policy().slotDeadline(transition, round.nowMillis())).setWithoutNode(withoutNode);
        if (transition.isExcluded()) {
            slot.setExcluded(true).setOrder(UpdateConfig.Order.STOP_FIRST);
            return;
        }
        order.decide(transition, slot);
        fallback.track(transition, slot);
        prepare(transition);
    }

    /** Gives the slot its new task, and shuts down the old ones that do not serve. That is all that a passed slot gets. */
    void prepare(SlotTransition transition) {
        if (transition.successor().isEmpty()) {
            createTask(transition);
        }
        SwapGate.stopIdleTasks(transition, transition.oldTasks().stream(), plan);
    }

    /** Starts a new slot of a global service on each node. */
    void add(List<Node> nodes) {
        if (nodes.isEmpty()) {
            return;
        }
        for (Task task : new GlobalPlacement(round.state(), round.service()).firstTasks(ids, nodes,
                _ -> round.service().getRevision())) {
            round.progress().start(task.getSlot(), round.nowMillis(), round.policy().startDeadline(round.nowMillis()))
                    .setOrder(UpdateConfig.Order.STOP_FIRST).setWithoutNode(true).clearExcluded();
            plan.create(task);
        }
    }

    /** Takes back the lane of a slot whose old task still serves. A new task stays only if it has not been started. */
    void requeue(SlotTransition transition) {
        round.progress().requeue(transition.number());
        transition.successor().filter(_ -> transition.runsAlongside())
                .ifPresent(task -> StopGate.cancelRedundant(round.state(), task, plan));
    }

    void createTask(SlotTransition transition) {
        Slot slot = transition.slot();
        Task predecessor = transition.serving().stream().findFirst().orElseGet(() -> slot.tasks().getLast());
        plan.create(NewTask.gated(ids, slot.id(), round.service().getRevision(), Optional.of(predecessor)).build());
    }

    /** Returns the reason why the new task could not start on its data. The old task keeps serving meanwhile. */
    Optional<DataConflict> dataConflict(SlotTransition transition) {
        return transition.successor().flatMap(task -> startGate.conflictsOf(task).stream().findFirst());
    }

    /** Returns the latest state time at which a move may have delayed one of the slots. */
    Optional<Long> lastMovingMillis() {
        return new MoveFence(round.state())
                .lastMovingMillis(SlotTransition.allOf(round.state(), round.service()).stream()
                        .flatMap(transition -> transition.slot().desiredTasks().stream()).toList(), round.nowMillis());
    }

    /** Advances the started slots. Their old tasks stop only through the {@link SwapGate}. */
    void advance(ShareStages shares, Probation probation, UpdateHolds holds) {
        SwapGate stops = new SwapGate(round, shares, probation, holds);
        SurgeGate surges = new SurgeGate(round, startGate);
        for (SlotTransition transition : round.transitions()) {
            if (!round.progress().started(transition.number())) {
                continue;
            }
            SlotProgress.Builder slot = round.progress().find(transition.number()).orElseThrow();
            if (transition.isExcluded()) {
                wakeAt(stops.reopensAt(transition));
                if (round.progress().isInProgress(transition.number())) {
                    stops.finish(transition, plan);
                }
                continue;
            }
            fallback.track(transition, slot);
            if (fallback.refill(transition, slot)
                    || (transition.successor().isEmpty() && SlotFallback.isPending(transition, slot))) {
                continue;
            }
            if (transition.successor().isEmpty()) {
                retryIfDue(transition, slot);
            } else if (transition.awaitsSurge(slot)) {
                surge(transition, slot, surges, shares.retainsOldTask(transition.number()));
            } else if (transition.isStartFirst(slot)) {
                stops.finish(transition, plan);
            } else if (transition.isDirty()) {
                swap(transition, slot, stops);
            } else if (round.progress().isInProgress(transition.number())) {
                slot.clearRetryClockMillis();
            }
        }
    }

    /**
     * Restarts a slot that has a lane but no new task. That happens if the new task was lost with its node before the
     * swap, failed and must be retried before the slot serves, or was removed by a resume. A slot
     * without an old task gets its task even during a pause, because nothing else would restart it.
     */
    private void retryIfDue(SlotTransition transition, SlotProgress.Builder slot) {
        boolean missing =
                transition.isDirty() || (slot.getRetryClockMillis() > 0 && transition.isPermanentlyTerminated());
        if (!missing || slot.getSettledClockMillis() > 0 || (transition.isDirty() && !round.progress().isAdvancing())) {
            return;
        }
        if (slot.getRetryClockMillis() > round.nowMillis()) {
            wakeAt(slot.getRetryClockMillis());
        } else if (transition.isDirty()) {
            start(transition);
        } else {
            // The retry stays due until the task exists, in case only a part of the plan is applied.
            createTask(transition);
        }
    }

    /** Performs a stop-first swap if possible. */
    private void swap(SlotTransition transition, SlotProgress.Builder slot, SwapGate gate) {
        wakeAt(gate.reopensAt(transition));
        if (gate.stopForSwap(transition, plan) && !transition.serving().isEmpty()) {
            slot.setDeadlineClockMillis(round.policy().slotDeadline(transition, round.nowMillis()));
        }
    }

    /**
     * Starts the new task of a start-first slot alongside the old one, if possible.
     *
     * @param retainsOldTask true if the old task must keep serving for a share stage
     */
    private void surge(SlotTransition transition, SlotProgress.Builder slot, SurgeGate gate, boolean retainsOldTask) {
        Task successor = transition.successor().orElseThrow();
        Optional<String> stopFirst =
                order.fallbackReason(transition).or(() -> InPlaceUpdates.stopFirstReason(successor));
        if (!retainsOldTask && stopFirst.isPresent()) {
            slot.setOrder(UpdateConfig.Order.STOP_FIRST).setOrderReason(stopFirst.get());
            if (TaskStates.mayRun(successor)) {
                StopGate.cancelRedundant(round.state(), successor, plan);
            } else {
                plan.cancel(successor, TaskState.TASK_STATE_REMOVE);
            }
            if (round.progress().isAdvancing()) {
                createTask(transition);
            }
            return;
        }
        gate.permit(transition).ifPresent(permit -> {
            if (ClusterCapacity.fitsAlongside(round.state(), successor)) {
                plan.start(permit);
                gate.countSurge();
            } else {
                // An earlier rollout placed the successor to take over the old task's resources, so both cannot run
                // together.
                plan.cancel(successor);
                createTask(transition);
            }
        });
    }

    /**
     * Cancels tasks that were only prepared, because the rollout is paused. Slots in the middle of a swap are left
     * alone.
     */
    void cancelPreparedTasks() {
        for (SlotTransition transition : round.transitions()) {
            if (transition.isDirty() && transition.preparedAhead().isPresent()) {
                plan.cancel(transition.preparedAhead().get());
            } else {
                cancelIfNotStarted(transition);
            }
            boolean untouched = transition.isDirty() && !transition.serving().isEmpty()
                    && (transition.successor().isEmpty() || transition.preparedAhead().isPresent());
            if (untouched && round.progress().isInProgress(transition.number())) {
                round.progress().releaseLane(transition.number());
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
        if (transition.isDirty() && !round.progress().started(transition.number()) && !transition.isLost()) {
            transition.successor()
                    .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                    .ifPresent(plan::cancel);
        }
    }

    private void wakeAt(long atMillis) {
        if (atMillis != Long.MAX_VALUE) {
            plan.wakeAt(TimerKey.service(round.service().getId()), atMillis);
        }
    }
}
