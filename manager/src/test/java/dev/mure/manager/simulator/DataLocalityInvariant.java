package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that a slot that has started with a volume never starts on another node, unless a user requests it. Tracks the
 * locations itself, from the agents' reports.
 */
final class DataLocalityInvariant {
    private record SlotVolume(SlotKey slot, String volume) {}

    private final Map<SlotVolume, String> dataNodes = new HashMap<>();
    /** Data that may be on several nodes, until a task is observed running with it. */
    private final Set<SlotVolume> scattered = new HashSet<>();
    /**
     * Data that a user released, which permits one move each: a task may already have been prepared elsewhere while the
     * slot kept running on its node.
     */
    private final Set<SlotVolume> released = new HashSet<>();
    private final Set<String> switchedMoves = new HashSet<>();

    /** True if the task can be prepared only on the node with the old task's data, and that node is drained. */
    static boolean isWaitingForDataNode(ClusterState state, Task task, Task old) {
        return task.getNodeId().isEmpty() && ObservedVolumes.dataNodes(state, task).equals(Set.of(old.getNodeId()))
                && state.node(old.getNodeId())
                        .filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                        .isPresent();
    }

    /** Handles a user's release, which covers the slots that the volume no longer lists. */
    void onReleased(NamedObject volume) {
        for (SlotVolume slotVolume : List.copyOf(dataNodes.keySet())) {
            if (slotVolume.volume.equals(volume.getName()) && volume.getVolume().getHoldersList().stream()
                    .noneMatch(holder -> holder.getNodeId().equals(dataNodes.get(slotVolume))
                            && ObservedVolumes.users(holder).anyMatch(slotVolume.slot::equals)
                            && !holder.getReleasedSlotsList().contains(slotVolume.slot))) {
                dataNodes.remove(slotVolume);
                released.add(slotVolume);
            }
        }
    }

    /** Handles a move that has switched: the slots' data is now on its target. */
    void onSwitched(String moveId, VolumeMove move) {
        if (!switchedMoves.add(moveId) || move.getSourceNodeId().equals(move.getTargetNodeId())) {
            return;
        }
        // The data that idle slots had on the target is set aside.
        dataNodes.entrySet().removeIf(entry -> move.getVolumesList().contains(entry.getKey().volume)
                && entry.getValue().equals(move.getTargetNodeId()));
        dataNodes.replaceAll((slotVolume, node) -> move.getVolumesList().contains(slotVolume.volume)
                && node.equals(move.getSourceNodeId()) ? move.getTargetNodeId() : node);
    }

    /** Checks that a replica that has just got its node gets no new copy of a volume that its service has elsewhere. */
    static void checkPlacement(ClusterState before, ClusterState after, Task task) {
        // A task that the same entry withdraws, as when it cancels a move, is never prepared.
        if (!TaskStates.isDesired(task) || before.service(task.getServiceId()).isEmpty()
                || before.revision(task.getServiceId(), task.getRevision()).isEmpty()
                || !ObservedMounts.sharesVolume(before, task) || !ObservedMounts.sharesVolume(after, task)
                || ObservedVolumes.awaitsMove(after, task)) {
            return;
        }
        Set<String> earlier = ObservedVolumes.copiesOfReplicas(before, task);
        Set<String> later = ObservedVolumes.copiesOfReplicas(after, task);
        // Such a task may be writing to a copy of the slot's own, which is not listed yet.
        boolean followsItsSlot = before.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                .anyMatch(other -> TaskStates.occupiesNode(other) && other.getNodeId().equals(task.getNodeId()));
        if (!earlier.isEmpty() && !later.isEmpty() && !followsItsSlot) {
            Invariant.REPLICAS_SHARE_VOLUME.check(
                    earlier.contains(task.getNodeId()) || later.contains(task.getNodeId()),
                    "a replica gets a separate copy", task, later);
        }
    }

    private static boolean mayHaveWritten(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_STARTING
                || task.getStatus().getContainer().getStarted();
    }

    /**
     * Checks the node of a task that is observed starting. Ignores a task that was abandoned with its node and reports
     * when the node returns.
     */
    void onTaskChanged(ClusterState after, Task previous, Task task) {
        boolean starting = mayHaveWritten(task) && !mayHaveWritten(previous) && TaskStates.isDesired(task);
        TaskSpec spec = ObservedTasks.spec(after, task);
        if (!starting || spec.getContainer().getMountsCount() == 0) {
            return;
        }
        SlotKey slot = SlotKey.newBuilder().setServiceId(task.getServiceId()).setSlot(task.getSlot()).build();
        // If a user allows a slot to start anywhere, or releases it while its task runs, the slot may run on two nodes
        // until only one task is left. Its data is then on the node where it ran last.
        boolean unpinned = after.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> other.equals(task) || !TaskStates.isTerminal(other))
                .anyMatch(other -> !other.getOnlyNodeId().isEmpty()
                        || (TaskStates.isDesired(other) && TaskStates.isRunning(other)
                                && !other.getNodeId().equals(task.getNodeId()))
                        || ObservedTasks.spec(after, other).getPlacement().getVolumesElsewhere());
        for (Mount mount : spec.getContainer().getMountsList()) {
            if (mount.getType() != Mount.Type.VOLUME) {
                continue;
            }
            SlotVolume slotVolume = new SlotVolume(slot, mount.getSource());
            if (unpinned) {
                dataNodes.remove(slotVolume);
                scattered.add(slotVolume);
                continue;
            }
            if (scattered.contains(slotVolume) && !TaskStates.isRunning(task)) {
                continue;
            }
            scattered.remove(slotVolume);
            String previousNode = dataNodes.put(slotVolume, task.getNodeId());
            if (previousNode != null && !previousNode.equals(task.getNodeId()) && released.remove(slotVolume)) {
                continue;
            }
            if (previousNode != null) {
                Invariant.TASK_FOLLOWS_VOLUME.check(previousNode.equals(task.getNodeId()),
                        "a task starts away from its data", task, mount.getSource(), previousNode);
            }
        }
    }
}
