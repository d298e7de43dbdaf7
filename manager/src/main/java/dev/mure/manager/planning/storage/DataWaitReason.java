package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Explains why a task is waiting for the node that has its data. */
public final class DataWaitReason {

    private final ClusterState state;
    private final DataLocator data;

    public DataWaitReason(ClusterState state, DataLocator data) {
        this.state = state;
        this.data = data;
    }

    /**
     * Returns, for example, {@code its data (dbdata) is on n2, which is drained; 'mure volume release dbdata' lets it
     * start empty elsewhere}.
     *
     * @param schedulerReason the reason why available nodes reject the task, for example {@code no suitable node (…)}
     */
    public String of(Task task, String otherwise) {
        Map<String, SortedSet<String>> binding = data.binding(task);
        String volumes = String.join(", ", binding.keySet());
        String release = "; 'mure volume release " + (binding.size() == 1 ? volumes : "VOLUME") + "' lets it start ";
        String way = release + "empty elsewhere";
        SortedSet<String> nodes = new TreeSet<>(binding.values().iterator().next());
        for (Set<String> having : binding.values()) {
            nodes.retainAll(having);
        }
        if (nodes.isEmpty()) {
            return "its data is not in one place (" + binding.entrySet()
                    .stream()
                    .map(volume -> volume.getKey() + " on " + names(volume.getValue()))
                    .collect(Collectors.joining(", ")) + ")" + way;
        }
        if (nodes.stream().noneMatch(node -> isMeant(task, node))) {
            return "its data (" + volumes + ") is on " + names(nodes) + ", and its constraints lead elsewhere" + release
                    + "there";
        }
        List<Optional<String>> troubles = nodes.stream().map(node -> trouble(node)).toList();
        return "its data (" + volumes + ") is on " + names(nodes) + (troubles.contains(Optional.<String>empty())
                ? ": " + otherwise
                : ", " + troubles.getFirst().orElseThrow() + way);
    }

    /** True if the node meets the task's constraints, regardless of its availability, or was removed. */
    private boolean isMeant(Task task, String nodeId) {
        Optional<Node> node = state.node(nodeId);
        return node.isEmpty() || state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> !Constraints.met(revision.getTask().getPlacement(), node.get()))
                .isEmpty();
    }

    /** Describes why the node is unavailable; empty if it accepts tasks. */
    private Optional<String> trouble(String nodeId) {
        Optional<Node> known = state.node(nodeId);
        if (known.isEmpty()) {
            return Optional.of("which was removed");
        }
        return known.get().getLeaving()
                ? Optional.of("which left the cluster")
                : NodeUnavailability.of(known.get()).map(trouble -> switch (trouble.kind()) {
                    case DOWN -> trouble.words();
                    case DRAINED, PAUSED -> "which is " + trouble.words();
                    case ENGINE -> "where " + trouble.words();
                });
    }

    private String names(SortedSet<String> nodes) {
        return nodes.stream()
                .map(node -> state.node(node)
                        .map(known -> NodeReference.of(state, known))
                        .or(() -> nameBefore(node))
                        .orElse(node))
                .collect(Collectors.joining(" or "));
    }

    /** Returns the recorded name of a removed node. */
    private Optional<String> nameBefore(String nodeId) {
        return VolumeRecords.on(state, nodeId)
                .stream()
                .flatMap(volume -> VolumeRecords.holder(volume, nodeId).stream())
                .map(VolumeHolder::getRemovedNodeName)
                .filter(name -> !name.isEmpty())
                .findFirst();
    }
}
