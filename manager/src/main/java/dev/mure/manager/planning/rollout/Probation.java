package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps a resumed update from stopping further old tasks. A resume resets the failure count, and puts the failed slots
 * on probation until their new tasks have run for the monitor time. Meanwhile they count towards the failure ratio,
 * but only to hold the update, not to trigger the failure action.
 */
final class Probation {

    private final ClusterState state;
    private final long monitorMillis;
    /** The slots on probation, without primaries and those that wait for their node, which never block a rollout. */
    private final List<SlotTransition> slots;
    private final boolean ratioExceeded;

    Probation(ClusterState state, Service service, Rollout rollout) {
        List<Slot> marked = new ArrayList<>();
        int failed = 0;
        for (SlotProgress progress : rollout.getSlotsList()) {
            if (!progress.getFailedTaskId().isEmpty()) {
                failed++;
            } else if (progress.getOnProbation()) {
                marked.add(Slot.of(state, new SlotId(service.getId(), progress.getSlot())));
            }
        }
        UpdatePolicy policy = UpdatePolicy.of(service, rollout.getPolicy(), rollout.getSlotsTotal());
        this.state = state;
        this.monitorMillis = policy.monitorMillis();
        this.slots = SlotTransition.allOf(state, service, marked.stream().filter(Slot::exists).toList()).stream()
                .filter(slot -> !slot.hasOldPrimary()).toList();
        this.ratioExceeded =
                appliesTo(rollout) && policy.exceedsFailureRatio(failed + slots.size(), rollout.getSlotsTotal());
    }

    /** False for a rollback, and for an update that continues after failures. */
    static boolean appliesTo(Rollout rollout) {
        return RolloutStates.isUnfinishedUpdate(rollout)
                && rollout.getPolicy().getFailureAction() != UpdateConfig.FailureAction.CONTINUE;
    }

    /** True if only slots on probation may take a lane. */
    boolean closesLanes() {
        return ratioExceeded && !slots.isEmpty();
    }

    /** True if no old task may stop before its new task runs, because a slot on probation has already lost its own. */
    boolean forbidsSwaps() {
        return ratioExceeded && slots.stream().anyMatch(slot -> !slot.isDirty());
    }

    /** Returns the state time at which a running task ends the probation of its slot. */
    long endsAt(Task task) {
        return task.getStatus().getRunningClockMillis() + monitorMillis;
    }

    /** Returns the state time until which the running tasks on probation hold the lanes at most; 0 if none does. */
    long closesLanesUntil() {
        return ratioExceeded
                ? slots.stream().flatMap(slot -> slot.successor().stream()).filter(TaskStates::isRunning)
                        .mapToLong(this::endsAt).max().orElse(0)
                : 0;
    }

    /** Returns the state time until which an old task stays alongside the running new task; 0 if none has to. */
    long keepsOldTaskUntil(Task newTask) {
        return ratioExceeded && FirstBatch.canKeepOldTask(state, newTask) ? endsAt(newTask) : 0;
    }
}
