package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;

/** Keeps the tasks of global services on a drained node until its other tasks have stopped: they may ship the logs. */
final class DrainOrder {
    private DrainOrder() {}

    /** True if the slot stays for now. It needs a running task, because none starts on a drained node. */
    static boolean waitsForOthers(ClusterState state, Slot slot) {
        for (Task task : slot.desiredTasks()) {
            if (isGlobal(state, task) && TaskStates.isRunning(task) && EffectiveTaskState.fillsSlot(state, task)) {
                return state.tasksOnNode(task.getNodeId()).stream().anyMatch(other -> stopsFirst(state, other))
                        && !sharesVolumeWithReplica(state, task);
            }
        }
        return false;
    }

    private static boolean isGlobal(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(service -> service.hasGlobal() && !service.hasJob())
                .isPresent();
    }

    /** A task that is gated does not count, because it may be waiting for the global task's data. */
    private static boolean stopsFirst(ClusterState state, Task task) {
        return TaskStates.occupiesNode(task) && task.getDesired().getState() != TaskState.TASK_STATE_READY
                && !isGlobal(state, task);
    }

    /** A volume cannot move while a global task uses it, so that the replica could not leave with its data. */
    private static boolean sharesVolumeWithReplica(ClusterState state, Task task) {
        return LocalVolumes.of(state, task).stream()
                .flatMap(volume -> VolumeRecords.holder(state, volume, task.getNodeId()).stream())
                .flatMap(VolumeRecords::users).flatMap(slot -> state.service(slot.getServiceId()).stream())
                .anyMatch(service -> !service.hasGlobal());
    }
}
