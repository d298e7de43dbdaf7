package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.OrphanTask;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the mutations that remove a node. Its tasks are orphaned, because their termination can no longer be observed.
 * No slot starts with an empty volume as a result: slots that had data on the node wait until a user releases them.
 */
public final class NodeRemoval {

    private NodeRemoval() {}

    /**
     * Returns all mutations, to be applied in one transaction.
     *
     * @param release true if the user also releases the slots that had data on the node
     */
    public static List<Mutation> of(ClusterState state, Node node, boolean release) {
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setRemoveNode(node.getId()).build());
        for (Task task : state.tasksOnNode(node.getId())) {
            if (!TaskStates.isTerminal(task)) {
                mutations.add(Mutation.newBuilder()
                        .setOrphanTask(OrphanTask.newBuilder()
                                .setTaskId(task.getId())
                                .setError("node " + node.getName() + " was removed"))
                        .build());
            }
        }
        for (NamedObject volume : VolumeRecords.onNode(state, node.getId())) {
            mutations.add(Mutation.newBuilder().setPutObject(withNodeRemoved(volume, node, release)).build());
        }
        return mutations;
    }

    private static NamedObject withNodeRemoved(NamedObject volume, Node node, boolean release) {
        return VolumeRecords.with(volume, volume.getVolume()
                .getHoldersList()
                .stream()
                .flatMap(holder -> holder.getNodeId().equals(node.getId())
                        ? markRemoved(holder, node, release)
                        : Stream.of(holder))
                .toList());
    }

    private static Stream<VolumeHolder> markRemoved(VolumeHolder holder, Node node, boolean release) {
        return release ? Stream.empty() : Stream.of(holder.toBuilder().setRemovedNodeName(node.getName()).build());
    }
}
