package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Releases slots that are tied to a volume, so that they may start on another node, with an empty volume or with the
 * data that is there. No data is moved or deleted.
 */
public final class SlotRelease {

    private SlotRelease() {}

    /**
     * Returns the volume record without the slots that are not currently running with the volume. Pending slots that
     * wait for a node on which other slots still use the volume are marked as released. The record is unchanged if
     * there is no slot to release.
     */
    public static NamedObject of(ClusterState state, NamedObject volume) {
        List<VolumeHolder> holders = new ArrayList<>();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            VolumeHolder retained = VolumeRecords.retainSlots(holder, slot -> isRunningOn(state, slot, holder));
            // Without its generation, the node may also start over with a volume that was deleted there.
            boolean abandoned = !holder.getOutdated() && VolumeRecords.users(retained).findAny().isEmpty();
            holders.add(abandoned ? retained.toBuilder().clearGeneration().build() : retained);
        }
        DataLocator dataLocator = new DataLocator(state);
        for (Task task : state.unassignedTasks()) {
            if (waitsForDataNode(dataLocator, task)) {
                Set<String> nodes =
                        Optional.<Set<String>>ofNullable(dataLocator.bindingVolumes(task).get(volume.getName()))
                                .orElseGet(Set::of);
                holders.replaceAll(holder -> nodes.contains(holder.getNodeId())
                        && VolumeRecords.users(holder).findAny().isPresent()
                                ? VolumeRecords.withReleased(holder, VolumeRecords.slotOf(task))
                                : holder);
            }
        }
        return VolumeRecords.with(volume, holders);
    }

    /** True if the scheduler has tried the task, and no node that has its data accepts it. */
    private static boolean waitsForDataNode(DataLocator dataLocator, Task task) {
        return TaskStates.isDesired(task) && !task.getStatus().getError().isEmpty()
                && dataLocator.allowedNodes(task).required().isPresent();
    }

    private static boolean isRunningOn(ClusterState state, SlotKey slot, VolumeHolder holder) {
        return state.tasksOfSlot(slot.getServiceId(), slot.getSlot())
                .stream()
                .anyMatch(task -> task.getNodeId().equals(holder.getNodeId()) && !EffectiveTaskState.isLost(state, task)
                        && (TaskStates.isRunning(task)
                                || task.getStatus().getState() == TaskState.TASK_STATE_STARTING));
    }
}
