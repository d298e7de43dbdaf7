package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PathUse;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads where {@code volume ls} shows a task's data, and whether that data is being moved, for the oracles. */
final class ObservedVolumes {
    private ObservedVolumes() {}

    static List<String> namesIn(TaskSpec spec) {
        return spec.getContainer().getMountsList().stream().filter(mount -> mount.getType() == Mount.Type.VOLUME)
                .map(Mount::getSource).toList();
    }

    static boolean isActive(VolumeMove move) {
        return move.getPhase() != VolumeMove.Phase.COMPLETED && move.getPhase() != VolumeMove.Phase.CANCELLED;
    }

    /** Returns the volume's newest move or restore that is under way. */
    static Optional<NamedObject> activeMove(ClusterState state, String volume) {
        return state.objects(NamedObject.KindCase.VOLUME_MOVE).stream()
                .filter(move -> isActive(move.getVolumeMove())
                        && move.getVolumeMove().getVolumesList().contains(volume))
                .max(Comparator.comparingLong(move -> move.getMeta().getCreatedVersion()));
    }

    /** Returns the moves and restores of the task's volumes, including those that have ended. */
    static Stream<VolumeMove> movesOf(ClusterState state, Task task) {
        return state.objects(NamedObject.KindCase.VOLUME_MOVE).stream().map(NamedObject::getVolumeMove)
                .filter(move -> !Collections.disjoint(move.getVolumesList(), namesIn(ObservedTasks.spec(state, task))));
    }

    /** Returns the move that is entitled to have shut down the task. */
    static Optional<VolumeMove> moveThatStops(ClusterState state, Task task) {
        return movesOf(state, task).filter(move -> move.getPhase() == VolumeMove.Phase.STOPPING
                && move.getSourceNodeId().equals(task.getNodeId())
                && task.getDesired().getState() == TaskState.TASK_STATE_SHUTDOWN).findFirst();
    }

    /** True if the task's data is on its way, from or to the task's node if it has one. */
    static boolean awaitsMove(ClusterState state, Task task) {
        return movesOf(state, task).anyMatch(move -> isActive(move)
                && List.of("", move.getSourceNodeId(), move.getTargetNodeId()).contains(task.getNodeId()));
    }

    /** True if such a move is past its first copy, until which it holds up nothing. */
    static boolean isFenced(ClusterState state, Task task) {
        return awaitsMove(state, task) && movesOf(state, task)
                .anyMatch(move -> isActive(move) && move.getPhase() != VolumeMove.Phase.COPYING);
    }

    static boolean wasRestoredSince(ClusterState state, Task task, long millis) {
        return movesOf(state, task).anyMatch(move -> move.hasRestore() && move.getPhase() == VolumeMove.Phase.COMPLETED
                && move.getTargetNodeId().equals(task.getNodeId()) && move.getEndedClockMillis() > millis);
    }

    /** True if the task's volumes and directories let it start on the node. */
    static boolean allows(ClusterState state, Task task, String nodeId) {
        Set<String> dataNodes = dataNodes(state, task);
        return (dataNodes.isEmpty() || dataNodes.contains(nodeId)) && !awaitsMove(state, task)
                && copies(state, task).stream()
                        .noneMatch(
                                copy -> copy.getNodeId().equals(nodeId) && (copy.getOutdated() || copy.getDeleting()));
    }

    /**
     * Returns the node with the data of the task's slot, or else the nodes of the replicas with which it shares a volume,
     * or else the nodes with data of other services that no replica uses yet. Empty if the task may start anywhere.
     */
    static Set<String> dataNodes(ClusterState state, Task task) {
        TaskSpec spec = ObservedTasks.spec(state, task);
        if (ObservedMounts.staysWithDirectory(state, task)) {
            return directoryNode(state, task).stream().collect(Collectors.toSet());
        }
        if (namesIn(spec).isEmpty() || !task.getOnlyNodeId().isEmpty() || spec.getPlacement().getVolumesElsewhere()) {
            return Set.of();
        }
        SlotKey slot = SlotKey.newBuilder().setServiceId(task.getServiceId()).setSlot(task.getSlot()).build();
        Set<String> starting = new TreeSet<>();
        Set<String> ofOthers = new TreeSet<>();
        for (Task other : state.tasksOfSlot(task.getServiceId(), task.getSlot())) {
            if (!ObservedTasks.isReleased(state, other) && other.getDesired().getState() != TaskState.TASK_STATE_READY
                    && namesIn(ObservedTasks.spec(state, other)).equals(namesIn(spec))) {
                starting.add(other.getNodeId());
            }
        }
        for (VolumeHolder copy : copies(state, task)) {
            if (copy.getReleasedSlotsList().contains(slot)) {
                starting.remove(copy.getNodeId());
            } else if (copy.getSlotsList().contains(slot)) {
                return Set.of(copy.getNodeId());
            } else if (copy.getStartingSlotsList().contains(slot)) {
                starting.add(copy.getNodeId());
            } else if (users(copy).findAny().isPresent() && !isUsedByAnotherReplica(state, task, copy)) {
                ofOthers.add(copy.getNodeId());
            }
        }
        if (!starting.isEmpty()) {
            return Collections.unmodifiableSet(starting);
        }
        Set<String> ofReplicas = ObservedMounts.sharesVolume(state, task) ? nodesOfReplicas(state, task) : Set.of();
        return Collections.unmodifiableSet(ofReplicas.isEmpty() ? ofOthers : ofReplicas);
    }

    /** Returns the nodes whose copies the service has used, unless the task's slot was released from them. */
    static Set<String> copiesOfReplicas(ClusterState state, Task task) {
        return copies(state, task).stream().filter(copy -> !isReleased(task, copy)
                && users(copy).anyMatch(user -> user.getServiceId().equals(task.getServiceId())))
                .map(VolumeHolder::getNodeId).collect(Collectors.toSet());
    }

    /** A copy that a replica uses comes before one that is idle. */
    private static Set<String> nodesOfReplicas(ClusterState state, Task task) {
        Set<String> inUse = new TreeSet<>();
        for (Task other : state.tasksOfService(task.getServiceId())) {
            if (other.getSlot() != task.getSlot() && !ObservedTasks.isReleased(state, other)
                    && namesIn(ObservedTasks.spec(state, other)).equals(namesIn(ObservedTasks.spec(state, task)))) {
                inUse.add(other.getNodeId());
            }
        }
        copies(state, task).stream().filter(copy -> isReleased(task, copy) || copy.getOutdated() || copy.getDeleting())
                .forEach(copy -> inUse.remove(copy.getNodeId()));
        Set<String> listed = copiesOfReplicas(state, task);
        if (!listed.isEmpty()) {
            inUse.retainAll(listed);
        }
        return inUse.isEmpty() ? listed : inUse;
    }

    private static boolean isReleased(Task task, VolumeHolder copy) {
        return copy.getReleasedSlotsList()
                .contains(SlotKey.newBuilder().setServiceId(task.getServiceId()).setSlot(task.getSlot()).build());
    }

    /** Returns the node on which the slot last used its directory, unless that was removed or is excluded. */
    private static Optional<String> directoryNode(ClusterState state, Task task) {
        TaskSpec spec = ObservedTasks.spec(state, task);
        Optional<String> recorded = directoryUses(state, task).map(PathUse::getNodeId).findFirst();
        return recorded.or(() -> state.tasksOfSlot(task.getServiceId(), task.getSlot()).reversed().stream()
                .filter(other -> (TaskStates.hasStarted(other) || (!ObservedTasks.isReleased(state, other)
                        && other.getDesired().getState() != TaskState.TASK_STATE_READY))
                        && ObservedTasks.spec(state, other).getContainer().getMountsList()
                                .equals(spec.getContainer().getMountsList()))
                .map(Task::getNodeId).findFirst())
                .filter(id -> state.node(id).filter(node -> CapacityInvariant.meetsConstraints(spec, node))
                        .isPresent());
    }

    private static boolean isUsedByAnotherReplica(ClusterState state, Task task, VolumeHolder copy) {
        return users(copy).anyMatch(user -> user.getServiceId().equals(task.getServiceId()))
                || state.tasksOfService(task.getServiceId()).stream().anyMatch(other -> TaskStates.isLive(other)
                        && other.getSlot() != task.getSlot() && other.getNodeId().equals(copy.getNodeId()));
    }

    /** True if the task's slot has run on the node with one of its bind mounts. */
    static boolean hasDirectoryOn(ClusterState state, Task task, String nodeId) {
        return directoryUses(state, task).anyMatch(use -> use.getNodeId().equals(nodeId));
    }

    private static Stream<PathUse> directoryUses(ClusterState state, Task task) {
        List<String> paths =
                ObservedTasks.spec(state, task).getContainer().getMountsList().stream().map(Mount::getSource).toList();
        return state.revisionsOf(task.getServiceId()).stream()
                .flatMap(revision -> revision.getBindRecord().getUsesList().stream())
                .filter(use -> paths.contains(use.getPath()) && use.getSlotsList().contains(task.getSlot()));
    }

    static Stream<SlotKey> users(VolumeHolder copy) {
        return Stream.concat(copy.getSlotsList().stream(), copy.getStartingSlotsList().stream());
    }

    private static List<VolumeHolder> copies(ClusterState state, Task task) {
        return namesIn(ObservedTasks.spec(state, task)).stream()
                .flatMap(name -> state.objectNamed(NamedObject.KindCase.VOLUME, name).stream())
                .flatMap(volume -> volume.getVolume().getHoldersList().stream()).toList();
    }
}
