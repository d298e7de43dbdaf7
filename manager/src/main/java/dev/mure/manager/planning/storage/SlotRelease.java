package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.EffectiveTaskState;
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
            holders.add(VolumeRecords.withSlots(holder, slot -> runs(state, slot, holder)));
        }
        DataLocator data = new DataLocator(state);
        for (Task task : state.unassignedTasks()) {
            if (waits(data, task)) {
                Set<String> nodes = Optional.<Set<String>>ofNullable(data.binding(task).get(volume.getName()))
                        .orElseGet(Set::of);
                holders.replaceAll(holder -> nodes.contains(holder.getNodeId())
                        && VolumeRecords.users(holder).findAny().isPresent()
                                ? VolumeRecords.released(holder, DataLocator.slotOf(task))
                                : holder);
            }
        }
        return VolumeRecords.with(volume, holders);
    }

    /** True if the scheduler has tried the task, and no node that has its data accepts it. */
    private static boolean waits(DataLocator data, Task task) {
        return TaskStates.wanted(task) && !task.getStatus().getError().isEmpty() && data.of(task).only().isPresent();
    }

    private static boolean runs(ClusterState state, SlotKey slot, VolumeHolder holder) {
        return state.tasksOfSlot(slot.getServiceId(), slot.getSlot())
                .stream()
                .anyMatch(task -> task.getNodeId().equals(holder.getNodeId()) && !EffectiveTaskState.lost(state, task)
                        && (TaskStates.running(task)
                                || task.getStatus().getState() == TaskState.TASK_STATE_STARTING));
    }
}
