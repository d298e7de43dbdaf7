package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.SlotProgressOrBuilder;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;

/**
 * Freezes an update while a new task fails its health check after an early pass: the update stops no further old task,
 * passes no stage and does not complete. A rollback is never frozen.
 */
final class HealthFreeze {

    private HealthFreeze() {}

    /** True if some task freezes the update. A failure that the update has counted and tolerated no longer does. */
    static boolean isInEffect(ClusterState state, Service service, Rollout rollout) {
        List<Slot> suspects = new ArrayList<>();
        for (Task task : state.tasksOfSlots(service.getId(), state.slotIndex(service.getId()).unsteady())) {
            if (TaskStates.failsAfterEarlyPass(task) && TaskStates.isDesired(task)) {
                suspects.add(Slot.of(state, new SlotId(service.getId(), task.getSlot())));
            }
        }
        for (SlotTransition transition : SlotTransition.allOf(state, service, suspects)) {
            SlotProgress progress =
                    RolloutStates.progressOf(rollout, transition.number()).orElse(SlotProgress.getDefaultInstance());
            if (transition.successor().filter(task -> isFailing(rollout, progress, task)).isPresent()
                    && (progress.getFailedTaskId().isEmpty() || RolloutStates.isPaused(rollout))) {
                return true;
            }
        }
        return false;
    }

    /** True if a new task of the update fails its check. A task that the update leaves in place does not count. */
    static boolean isFailing(Rollout rollout, SlotProgressOrBuilder progress, Task newTask) {
        return TaskStates.failsAfterEarlyPass(newTask) && RolloutStates.isUnfinishedUpdate(rollout)
                && (progress.getStartedClockMillis() > 0 || progress.getOnProbation()
                        || newTask.getStatus().getRunningClockMillis() >= rollout.getStartedClockMillis());
    }
}
