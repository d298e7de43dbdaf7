package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides on which nodes a task may run, given where the data of its local volumes and its {@linkplain DirectoryTies
 * directories} is. For each volume, the first rule that applies decides:
 *
 * <ol>
 * <li><b>Own data.</b> The task's slot has used the volume on a node, and must return there.
 * <li><b>Shared data.</b> The replicas {@linkplain ReplicaVolumes write the volume together}, and other slots have it.
 * The task must run on one of their nodes.
 * <li><b>Inherited data.</b> Some nodes have data that only other services used, for example a removed one. The task
 * must run on one of them, unless other slots of its service have taken them all. Data that was found on a
 * node comes first, but does not bind a task whose constraints exclude that node.
 * <li><b>No data.</b> The task may start anywhere, with an empty volume.
 * </ol>
 *
 * <p>The rules ignore a node from which a user has released the slot. A node that is about to delete a volume is
 * closed to every task that mounts it, and so is a node with an outdated copy.
 *
 * <p>The target of a move is closed too. Once the {@link MoveFence} has closed, so is the source, and the gated tasks
 * of the slots that move are prepared on the target. An instance serves one snapshot of the state.
 */
public final class DataLocator {

    private final ClusterState state;
    private final MoveFence fence;
    private final ReplicaVolumes replicas;
    private final DirectoryTies directories;
    private final Map<String, VolumeIndex> indexes = new HashMap<>();

    public DataLocator(ClusterState state) {
        this.state = state;
        this.fence = new MoveFence(state);
        this.replicas = new ReplicaVolumes(state);
        this.directories = new DirectoryTies(state);
    }

    /** Returns the nodes that all of the task's volumes and directories allow. */
    public DataNodes allowedNodes(Task task) {
        return allowedNodes(task, liveTasksInState(task));
    }

    /**
     * Like {@link #allowedNodes(Task)}, for the scheduler, whose latest placements are not in the state yet.
     *
     * @param liveTasks returns the number of the service's live tasks on a node
     */
    public DataNodes allowedNodes(Task task, ToIntFunction<String> liveTasks) {
        DataNodes allowed = allowedByVolumes(task, liveTasks);
        for (SortedSet<String> nodes : bindingDirectories(task, allowed).values()) {
            allowed = allowed.intersect(DataNodes.among(nodes));
        }
        return allowed;
    }

    /** Lets the other replicas follow a placement that is not in the state yet. */
    public void recordPlacement(Task task, String nodeId) {
        replicas.recordPlacement(task, nodeId);
    }

    /** Returns the expanded paths of the bind mounts that restrict the task, each with the nodes that it allows. */
    public SortedMap<String, SortedSet<String>> bindingDirectories(Task task) {
        return bindingDirectories(task, allowedByVolumes(task, liveTasksInState(task)));
    }

    /** A move has checked the directories at its start. */
    private SortedMap<String, SortedSet<String>> bindingDirectories(Task task, DataNodes byVolumes) {
        SortedMap<String, SortedSet<String>> ties = directories.of(task, byVolumes.required().isEmpty());
        return ties.isEmpty() || moveOf(task).isEmpty() ? ties : new TreeMap<>();
    }

    private DataNodes allowedByVolumes(Task task, ToIntFunction<String> liveTasks) {
        DataNodes allowed = DataNodes.ANY;
        for (String volume : LocalVolumes.of(state, task)) {
            Optional<SortedSet<String>> required =
                    followsItsData(state, task) ? requiredNodes(volume, task, liveTasks) : Optional.empty();
            DataNodes nodes = new DataNodes(required, index(volume).closedNodes);
            allowed = allowed
                    .intersect(index(volume).move.map(move -> duringMove(nodes, move, volume, task)).orElse(nodes));
        }
        return allowed;
    }

    private DataNodes duringMove(DataNodes nodes, VolumeMove move, String volume, Task task) {
        String target = move.getTargetNodeId();
        if (!VolumeMoves.isFenced(move)) {
            return target.equals(move.getSourceNodeId())
                    ? nodes
                    : nodes.without(target, PlacementFailure.VOLUME_MOVING);
        }
        if (followsMove(volume, task) && !VolumeMoves.isFirstCopy(move)
                && task.getDesired().getState() == TaskState.TASK_STATE_READY) {
            return DataNodes.only(target);
        }
        // A task without data of its own would otherwise start empty while the data is on its way.
        if (followsMove(volume, task) || (move.getSourceLost() && nodeWithOwnData(volume, task).isEmpty())) {
            return DataNodes.noneUntilMovedTo(target);
        }
        return nodes.without(move.getSourceNodeId(), PlacementFailure.VOLUME_MOVING).without(target,
                PlacementFailure.VOLUME_MOVING);
    }

    /** True if the slot's data is behind a closed fence. This applies even to a task that may otherwise leave its data. */
    private boolean followsMove(String volume, Task task) {
        return index(volume).move.filter(VolumeMoves::isFenced).filter(move -> nodeWithOwnData(volume, task)
                .filter(node -> node.equals(move.getSourceNodeId())
                        || (node.equals(move.getTargetNodeId()) && move.getPhase() == VolumeMove.Phase.SWITCHED))
                .isPresent()).isPresent();
    }

    /** Returns the move that concerns the task, if any. */
    public Optional<VolumeMove> moveOf(Task task) {
        return fence.moveOf(task);
    }

    /** True if the task is on the only node that has its data, so a replacement could not run elsewhere. */
    public boolean isTiedToItsNode(Task task) {
        return !task.getNodeId().isEmpty() && allowedNodes(task).isOnly(task.getNodeId());
    }

    /** True if the task's slot has data of its own on a node other than the task's, and must return to it. */
    public boolean isAwayFromItsData(Task task) {
        return followsItsData(state, task) && LocalVolumes.of(state, task).stream()
                .filter(volume -> !followsMove(volume, task))
                .flatMap(volume -> nodeWithOwnData(volume, task).stream())
                .anyMatch(node -> !node.equals(task.getNodeId()));
    }

    /** Returns the volumes that restrict a task which waits for its data, each with the nodes that it requires. */
    public SortedMap<String, SortedSet<String>> bindingVolumes(Task task) {
        SortedMap<String, SortedSet<String>> nodesByVolume = new TreeMap<>();
        for (String volume : LocalVolumes.of(state, task)) {
            requiredNodes(volume, task, liveTasksInState(task)).ifPresent(nodes -> nodesByVolume.put(volume, nodes));
        }
        return nodesByVolume;
    }

    /** False if the task is pinned to a node, has opted out with {@code --volume-elsewhere}, or has lost its revision. */
    static boolean followsItsData(ClusterState state, Task task) {
        return task.getOnlyNodeId().isEmpty() && state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> !revision.getTask().getPlacement().getVolumesElsewhere()).isPresent();
    }

    /** Applies the rules to one volume; empty if any node will do. */
    private Optional<SortedSet<String>> requiredNodes(String volume, Task task, ToIntFunction<String> liveTasks) {
        Optional<String> ownNode = nodeWithOwnData(volume, task);
        if (ownNode.isPresent()) {
            return Optional.of(new TreeSet<>(Set.of(ownNode.get())));
        }
        if (replicas.isShared(task, volume)) {
            SortedSet<String> shared = nodesOfReplicas(volume, task);
            if (!shared.isEmpty()) {
                return Optional.of(shared);
            }
        }
        NavigableSet<String> inheritable = new TreeSet<>();
        for (String node : index(volume).nodesUsedOnlyByOthers(task.getServiceId())) {
            boolean takenByAnotherSlot = liveTasks.applyAsInt(node) > liveTasksOfSlot(task, node)
                    && !LocalVolumes.isPerSlot(state, task, volume);
            if (!takenByAnotherSlot && !index(volume).isReleased(task, node)) {
                inheritable.add(node);
            }
        }
        Optional<String> found = index(volume).foundNodeId.filter(inheritable::contains);
        if (found.isPresent() && meetsConstraints(task, found.get())) {
            inheritable.retainAll(Set.of(found.get()));
        } else {
            found.ifPresent(inheritable::remove);
        }
        return inheritable.isEmpty() ? Optional.empty() : Optional.of(inheritable);
    }

    /**
     * Prefers the recorded copies that are in use to those of slots that were scaled away. Tasks alone count only
     * while there is no record, because a cancelled move leaves some on its target.
     */
    private SortedSet<String> nodesOfReplicas(String volume, Task task) {
        VolumeIndex index = index(volume);
        SortedSet<String> placed = replicas.nodesOfOtherSlots(task, volume);
        placed.removeIf(node -> index.isReleased(task, node) || index.closedNodes.containsKey(node));
        SortedSet<String> recorded = index.nodesUsedBy(task.getServiceId());
        recorded.removeIf(node -> index.isReleased(task, node));
        if (recorded.isEmpty()) {
            return placed;
        }
        placed.retainAll(recorded);
        return placed.isEmpty() ? recorded : placed;
    }

    /** True if the node meets the task's constraints, regardless of its availability, or was removed. */
    public boolean meetsConstraints(Task task, String nodeId) {
        Optional<Node> node = state.node(nodeId);
        return node.isEmpty() || state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> !Constraints.areMet(revision.getTask().getPlacement(), node.get()))
                .isEmpty();
    }

    /** Returns the node on which the slot has used the volume, according to the volume's record. */
    public Optional<String> recordedNodeId(String volume, SlotKey slot) {
        return Optional.ofNullable(index(volume).nodeBySlot.get(slot));
    }

    /** True if the volume's record lets a service that is new to the volume start on the node. */
    public boolean admitsNewUser(String volume, String nodeId) {
        VolumeIndex index = index(volume);
        return !index.closedNodes.containsKey(nodeId) && index.foundNodeId.map(nodeId::equals)
                .orElse(index.servicesByNode.isEmpty() || index.servicesByNode.containsKey(nodeId));
    }

    /** The volume's record lags behind a slot's first start, so until it names the slot, the slot's tasks decide. */
    private Optional<String> nodeWithOwnData(String volume, Task task) {
        String recorded = index(volume).nodeBySlot.get(VolumeRecords.slotOf(task));
        if (recorded != null) {
            return Optional.of(recorded);
        }
        List<Task> newestFirst = tasksOfSlot(task).filter(other -> mayBeWriting(other, volume)).toList().reversed();
        // The newest task that was observed starting, or else the newest that was allowed to start.
        return Stream.concat(newestFirst.stream().filter(DataLocator::wasObservedStarting), newestFirst.stream())
                .findFirst()
                .map(Task::getNodeId).filter(node -> !index(volume).isReleased(task, node));
    }

    private boolean mayBeWriting(Task task, String volume) {
        return mayHaveStarted(state, task) && LocalVolumes.of(state, task).contains(volume)
                && index(volume).closedNodes.get(task.getNodeId()) != PlacementFailure.VOLUME_OUTDATED;
    }

    /** True if the task may be running, even though it has not reported that, or has been asked to stop. */
    static boolean mayHaveStarted(ClusterState state, Task task) {
        boolean wasAllowed = switch (task.getDesired().getState()) {
            case TASK_STATE_READY -> false; // Prepared, but not allowed to start yet.
            case TASK_STATE_REMOVE -> wasObservedStarting(task); // Otherwise it was cancelled while only prepared.
            default -> true;
        };
        return wasAllowed && TaskStates.occupiesNode(task) && !EffectiveTaskState.isLost(state, task);
    }

    private static boolean wasObservedStarting(Task task) {
        return !TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING);
    }

    private ToIntFunction<String> liveTasksInState(Task task) {
        return node -> state.liveTasksByNode(task.getServiceId()).getOrDefault(node, 0);
    }

    private long liveTasksOfSlot(Task task, String node) {
        return tasksOfSlot(task).filter(other -> TaskStates.isLive(other) && other.getNodeId().equals(node)).count();
    }

    private Stream<Task> tasksOfSlot(Task task) {
        return state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream();
    }

    private VolumeIndex index(String volume) {
        return indexes.computeIfAbsent(volume,
                _ -> new VolumeIndex(state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                        .orElseGet(NamedObject::getDefaultInstance), fence.moveOf(volume)));
    }

    /** A volume's record, indexed because thousands of pending tasks may look it up. */
    private static final class VolumeIndex {
        final Map<SlotKey, String> nodeBySlot = new HashMap<>();
        final SortedMap<String, PlacementFailure> closedNodes = new TreeMap<>();
        final Optional<VolumeMove> move;
        final Optional<String> foundNodeId;
        private final Map<String, Set<String>> servicesByNode = new HashMap<>();
        private final Map<String, Set<SlotKey>> releasedByNode = new HashMap<>();

        VolumeIndex(NamedObject record, Optional<VolumeMove> move) {
            this.move = move;
            this.foundNodeId = VolumeRecords.foundNodeId(record);
            for (VolumeHolder holder : record.getVolume().getHoldersList()) {
                String node = holder.getNodeId();
                Set<SlotKey> released = Set.copyOf(holder.getReleasedSlotsList());
                releasedByNode.put(node, released);
                VolumeRecords.users(holder).forEach(
                        slot -> servicesByNode.computeIfAbsent(node, _ -> new HashSet<>()).add(slot.getServiceId()));
                // A node on which the slot ran takes precedence over one on which it was only about to start.
                holder.getSlotsList().stream().filter(slot -> !released.contains(slot))
                        .forEach(slot -> nodeBySlot.put(slot, node));
                holder.getStartingSlotsList().stream().filter(slot -> !released.contains(slot))
                        .forEach(slot -> nodeBySlot.putIfAbsent(slot, node));
                if (holder.getDeleting()) {
                    closedNodes.put(node, PlacementFailure.VOLUME);
                } else if (holder.getOutdated()) {
                    closedNodes.put(node, PlacementFailure.VOLUME_OUTDATED);
                }
            }
        }

        SortedSet<String> nodesUsedBy(String serviceId) {
            return servicesByNode.entrySet().stream().filter(node -> node.getValue().contains(serviceId))
                    .map(Map.Entry::getKey).collect(Collectors.toCollection(TreeSet::new));
        }

        List<String> nodesUsedOnlyByOthers(String serviceId) {
            return servicesByNode.entrySet().stream().filter(node -> !node.getValue().contains(serviceId))
                    .map(Map.Entry::getKey).toList();
        }

        boolean isReleased(Task task, String node) {
            return releasedByNode.getOrDefault(node, Set.of()).contains(VolumeRecords.slotOf(task));
        }
    }
}
