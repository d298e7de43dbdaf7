package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * Refills a slot that a rollout has left without a task. An old task that waits for its predecessor to stop is cancelled
 * before the new one is prepared, so that an abandoned release does not start.
 */
record SlotFallback(ClusterState state, Service service, IdSource ids, Plan.Builder plan) {

    /** Records the revision that the slot is about to give up, for as long as it may need it. */
    static void track(SlotTransition transition, SlotProgress.Builder slot) {
        Optional<Task> waiting = transition.waitingOldTask();
        if (transition.isRunning() || transition.hasPreparedNewTask()) {
            slot.clearFallbackRevision();
        } else if (waiting.isPresent() && (slot.getFallbackRevision() == 0
                || waiting.get().getStatus().getState() == TaskState.TASK_STATE_READY)) {
            slot.setFallbackRevision(waiting.get().getRevision());
        }
    }

    /** Returns to the recorded revision, or to the last good one, if the new task has failed. Returns true if it does. */
    boolean refill(SlotTransition transition, SlotProgress.Builder slot) {
        boolean failed = slot.getSettledClockMillis() > 0 && !slot.getGood();
        if (slot.getFallbackRevision() == 0 || !failed || transition.isDirty()
                || transition.isPermanentlyTerminated()) {
            return false;
        }
        Optional<Revision> target = state.revision(service.getId(), slot.getFallbackRevision())
                .filter(revision -> !revision.getRejected() && Rollback.isRunnable(state, revision))
                .or(() -> isRollback() ? Optional.empty() : new RollbackTargets(state, service).automaticTarget());
        // After a rollback to the recorded revision, the replacement would be a failed new task again, without end.
        if (target.isEmpty() || (transition.successor().isPresent()
                && state.currentRevision(service).filter(current -> CurrentSpec.equal(current, target.get()))
                        .isPresent())) {
            return false;
        }
        if (state.revision(service.getId(), target.get().getNumber()).isEmpty()) {
            plan.put(target.get());
        }
        plan.create(NewTask.gated(ids, transition.slot().id(), target.get().getNumber(),
                Optional.of(transition.slot().tasks().getLast())).build());
        transition.successor().ifPresent(plan::cancel);
        return true;
    }

    private boolean isRollback() {
        return state.rollout(service.getId()).filter(RolloutStates::isRollback).isPresent();
    }
}
