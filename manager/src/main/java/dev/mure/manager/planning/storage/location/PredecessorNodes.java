package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.BindRecord;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Neighbour;
import dev.mure.v1.NeighbourVolume;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OrphanTask;
import dev.mure.v1.PathDeparture;
import dev.mure.v1.PathUse;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Handles a host that joins as a new node after it was reinstalled or has left. The new node inherits what its
 * predecessor left on the host: the containers are terminated before any task starts, and the volumes are adopted.
 * Active nodes that merely share a host are not affected.
 */
public final class PredecessorNodes {

    private PredecessorNodes() {}

    /**
     * True if the node has lost its session but is not down yet, so it may return at any moment. The agent of a held
     * node is known to be running.
     */
    public static boolean isDisconnected(ClusterState state, String nodeId) {
        return state.node(nodeId)
                .filter(node -> node.getSession().getLostClockMillis() != 0
                        && node.getState() != NodeState.NODE_STATE_DOWN && !HeldNodes.isHeld(node))
                .isPresent();
    }

    /**
     * Returns the ids of the nodes whose containers must be terminated: nodes that are down or removed, and whose tasks
     * have all terminated.
     */
    public static List<String> defunctNodes(ClusterState state, List<Neighbour> neighbours) {
        return neighbours.stream()
                .map(Neighbour::getNodeId)
                .filter(node -> isGone(state, node)
                        && state.tasksOnNode(node).stream().allMatch(TaskStates::isTerminal))
                .toList();
    }

    private static boolean isGone(ClusterState state, String nodeId) {
        return state.isNodeRemoved(nodeId)
                || state.node(nodeId).map(Node::getState).filter(NodeState.NODE_STATE_DOWN::equals).isPresent();
    }

    /**
     * Returns the mutations for a new node that is on the host of former nodes: orphans their tasks and transfers their
     * volumes.
     *
     * @param volumes the names of all volumes on the host
     */
    public static List<Mutation> takeOver(ClusterState state, String newNodeId, List<Neighbour> neighbours,
            List<String> volumes) {
        Map<String, Neighbour> gone = neighbours.stream()
                .filter(neighbour -> isGone(state, neighbour.getNodeId()))
                .collect(Collectors.toMap(Neighbour::getNodeId, neighbour -> neighbour, (first, _) -> first,
                        TreeMap::new));
        List<Mutation> mutations = new ArrayList<>();
        for (String node : gone.keySet()) {
            state.tasksOnNode(node)
                    .stream()
                    .filter(task -> !TaskStates.isTerminal(task))
                    .forEach(task -> mutations.add(orphan(task, newNodeId)));
        }
        Set<String> volumesOnHost = new TreeSet<>(volumes);
        MoveFence moves = new MoveFence(state);
        for (String name : volumesOnHost) {
            // A restore takes the slots from the former node when it finishes. They must not start on the old data.
            if (moves.moveOf(name).filter(move -> move.getSourceLost() && gone.containsKey(move.getSourceNodeId()))
                    .isPresent()) {
                continue;
            }
            Set<SlotKey> users = gone.values()
                    .stream()
                    .flatMap(neighbour -> neighbour.getVolumesList().stream())
                    .filter(volume -> volume.getName().equals(name))
                    .map(NeighbourVolume::getUser)
                    .collect(Collectors.toSet());
            Optional<NamedObject> recorded = state.objectNamed(NamedObject.KindCase.VOLUME, name);
            recorded.or(() -> recreateRecord(state, newNodeId, name, users))
                    .map(volume -> transfer(volume, newNodeId, gone.keySet(), users))
                    .filter(volume -> !recorded.equals(Optional.of(volume)))
                    .ifPresent(volume -> mutations.add(Mutation.newBuilder().setPutObject(volume).build()));
        }
        if (!gone.isEmpty()) {
            transferDirectories(state, id -> gone.containsKey(id) ? newNodeId : id, mutations);
        }
        return mutations;
    }

    /** Lets the records of bind mounts name the new node, because the directories are still on its host. */
    private static void transferDirectories(ClusterState state, UnaryOperator<String> newId, List<Mutation> mutations) {
        for (Service service : state.services()) {
            BindRecord before = BindRecords.of(state, service.getId());
            BindRecord.Builder record = before.toBuilder();
            for (PathUse.Builder use : record.getUsesBuilderList()) {
                use.setNodeId(newId.apply(use.getNodeId()));
            }
            for (PathDeparture.Builder departure : record.getDeparturesBuilderList()) {
                departure.setFromNodeId(newId.apply(departure.getFromNodeId()))
                        .setToNodeId(newId.apply(departure.getToNodeId()));
            }
            if (!record.build().equals(before)) {
                for (Revision revision : BindRecords.store(state, service.getId(), record.build())) {
                    mutations.add(Mutation.newBuilder().setPutRevision(revision).build());
                }
            }
        }
    }

    private static Mutation orphan(Task task, String newNodeId) {
        return Mutation.newBuilder()
                .setOrphanTask(OrphanTask.newBuilder()
                        .setTaskId(task.getId())
                        .setError("its machine rejoined as node " + newNodeId))
                .build();
    }

    /**
     * Recreates a volume's record, which was deleted with the node, from the spec of a service that mounts the volume.
     */
    private static Optional<NamedObject> recreateRecord(ClusterState state, String newNodeId, String name,
            Set<SlotKey> users) {
        return users.stream()
                .flatMap(user -> state.service(user.getServiceId()).map(service -> task(service, user, newNodeId))
                        .stream())
                .filter(task -> LocalVolumes.of(state, task).contains(name))
                .findFirst()
                .map(task -> VolumeRecords.create(name, ExpandedSpec.of(state, task)));
    }

    private static Task task(Service service, SlotKey slot, String node) {
        return Task.newBuilder()
                .setServiceId(service.getId())
                .setRevision(service.getRevision())
                .setSlot(slot.getSlot())
                .setNodeId(node)
                .build();
    }

    /**
     * Transfers the volume to the new node. A slot whose data is now elsewhere does not return to the data that it left
     * behind.
     */
    private static NamedObject transfer(NamedObject volume, String newNodeId, Set<String> gone, Set<SlotKey> users) {
        List<VolumeHolder> others = new ArrayList<>();
        List<VolumeHolder> merged = new ArrayList<>();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            (gone.contains(holder.getNodeId()) || holder.getNodeId().equals(newNodeId) ? merged : others).add(holder);
        }
        if (merged.isEmpty() && users.isEmpty()) {
            return volume;
        }
        Set<SlotKey> recorded = Stream.concat(others.stream(), merged.stream())
                .flatMap(VolumeRecords::users)
                .collect(Collectors.toSet());
        VolumeHolder newHolder = VolumeHolder.newBuilder()
                .setNodeId(newNodeId)
                .addAllSlots(VolumeRecords.sorted(Stream.concat(
                        merged.stream().flatMap(holder -> holder.getSlotsList().stream()),
                        users.stream().filter(user -> !recorded.contains(user)))))
                .addAllStartingSlots(VolumeRecords.sorted(
                        merged.stream().flatMap(holder -> holder.getStartingSlotsList().stream())))
                .addAllReleasedSlots(VolumeRecords.sorted(
                        merged.stream().flatMap(holder -> holder.getReleasedSlotsList().stream())))
                .setDeleting(merged.stream().anyMatch(VolumeHolder::getDeleting))
                .setGeneration(merged.stream().mapToLong(VolumeHolder::getGeneration).max().orElse(0))
                .build();
        if (!merged.isEmpty() && merged.stream().allMatch(VolumeHolder::getOutdated)) {
            newHolder = VolumeRecords.retainSlots(newHolder, _ -> false).toBuilder().setOutdated(true).build();
        }
        return VolumeRecords.with(volume, Stream.concat(others.stream(), Stream.of(newHolder)).toList());
    }
}
