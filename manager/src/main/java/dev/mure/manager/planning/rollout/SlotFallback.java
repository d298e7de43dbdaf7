package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * Refills a slot that a rollout has left without a task. An old task that waits for its predecessor to stop is cancelled
 * before the new one is prepared, so that an abandoned release does not start. And the restart policy does not replace
 * an old task while a new one is being prepared.
 */
record SlotFallback(RoundContext round, IdSource ids, Plan.Builder plan) {

    /** Records the revision that the slot is about to give up, for as long as it may need it. */
    void track(SlotTransition transition, SlotProgress.Builder slot) {
        Optional<Task> waiting = transition.waitingOldTask();
        if (transition.isRunning() || transition.hasPreparedNewTask()) {
            slot.clearFallbackRevision();
        } else if (waiting.isPresent() && (slot.getFallbackRevision() == 0
                || waiting.get().getStatus().getState() == TaskState.TASK_STATE_READY)) {
            slot.setFallbackRevision(waiting.get().getRevision());
        } else if (slot.getSettledClockMillis() == 0) {
            transition.oldTasks().stream().filter(old -> !EffectiveTaskState.fillsSlot(round.state(), old))
                    .forEach(old -> trackEnded(old, slot));
        }
    }

    private void trackEnded(Task old, SlotProgress.Builder slot) {
        if (isWorthRerunning(old)) {
            slot.setFallbackRevision(old.getRevision());
        } else if (TaskStates.isTerminal(old) && old.getRevision() == slot.getFallbackRevision()) {
            slot.clearFallbackRevision();
        }
    }

    /** A fallback skips the restart delay, so it must not repeat: a task that started during the rollout gets none. */
    private boolean isWorthRerunning(Task old) {
        long runningSince = old.getStatus().getRunningClockMillis();
        return runningSince > 0 && runningSince < round.progress().rollout().getStartedClockMillis()
                && EffectiveTaskState.restartPolicy(round.state(), old).getCondition() != RestartPolicy.Condition.NONE
                && !EffectiveTaskState.hasSucceeded(round.state(), old);
    }

    /**
     * Returns to the recorded revision, or to the last good one, if the new task has failed, or if it waits for its
     * registry while nothing runs. In the second case, the rollout tries again once the fallback has started.
     *
     * @return true if the slot falls back
     */
    boolean refill(SlotTransition transition, SlotProgress.Builder slot) {
        boolean failed = slot.getSettledClockMillis() > 0 && !slot.getGood();
        if (slot.getFallbackRevision() == 0 || !(failed || transition.isEmptyForRegistry()) || transition.isDirty()
                || transition.isPermanentlyTerminated()) {
            return false;
        }
        ClusterState state = round.state();
        Service service = round.service();
        Optional<Revision> target = state.revision(service.getId(), slot.getFallbackRevision())
                .filter(revision -> !revision.getRejected() && RollbackTargets.isRunnable(state, revision))
                .or(() -> isRollback() ? Optional.empty() : new RollbackTargets(state, service).automaticTarget());
        // After a rollback to the recorded revision, the replacement would be a failed new task again, without end.
        if (target.isEmpty() || ((transition.successor().isPresent() || !failed)
                && state.currentRevision(service).filter(current -> CurrentSpec.equal(current, target.get()))
                        .isPresent())) {
            return false;
        }
        if (state.revision(service.getId(), target.get().getNumber()).isEmpty()) {
            plan.put(target.get());
        }
        Task last = transition.slot().tasks().getLast();
        if (!failed) {
            slot.setLastInfrastructureTaskId(last.getId());
        }
        plan.create(NewTask.gated(ids, transition.slot().id(), target.get().getNumber(), Optional.of(last)).build());
        transition.successor().ifPresent(task -> StopGate.cancelRedundant(state, task, plan));
        return true;
    }

    /** True if the slot has fallen back for a registry, and that task has yet to start. A retry would cancel it. */
    static boolean isPending(SlotTransition transition, SlotProgress.Builder slot) {
        return !slot.getLastInfrastructureTaskId().isEmpty() && transition.waitingOldTask()
                .filter(task -> task.getPredecessorId().equals(slot.getLastInfrastructureTaskId())).isPresent();
    }

    private boolean isRollback() {
        return round.state().rollout(round.service().getId()).filter(RolloutStates::isRollback).isPresent();
    }
}
