package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.storage.backups.BackupGroups;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Explains why a task is waiting for the node that has its data. */
public final class DataWaitReason {

    private final ClusterState state;
    private final DataLocator dataLocator;

    public DataWaitReason(ClusterState state, DataLocator dataLocator) {
        this.state = state;
        this.dataLocator = dataLocator;
    }

    /**
     * Returns, for example, {@code its data (dbdata) is on n2, which is paused; 'mure node update --availability active
     * n2' starts it there}. Advice that gives up data comes last.
     *
     * @param schedulerReason the reason why available nodes reject the task, for example {@code no suitable node (…)}
     */
    public String describe(Task task, String schedulerReason) {
        Optional<VolumeMove> move = dataLocator.moveOf(task);
        if (move.isPresent()) {
            return dataLocator.allowedNodes(task).allows(move.get().getTargetNodeId())
                    && VolumeMoves.isFenced(move.get())
                            ? VolumeMoves.describe(state, move.get()) + ": " + schedulerReason
                            : VolumeMoves.describe(state, move.get());
        }
        Map<String, SortedSet<String>> nodesByVolume = dataLocator.bindingVolumes(task);
        Map<String, SortedSet<String>> nodesByPath = dataLocator.bindingDirectories(task);
        Map<String, SortedSet<String>> nodesBySource = new TreeMap<>(nodesByVolume);
        nodesBySource.putAll(nodesByPath);
        if (nodesBySource.isEmpty()) {
            return schedulerReason;
        }
        String sources = String.join(", ", nodesBySource.keySet());
        SortedSet<String> nodes = new TreeSet<>(nodesBySource.values().iterator().next());
        for (Set<String> holders : nodesBySource.values()) {
            nodes.retainAll(holders);
        }
        if (nodes.isEmpty()) {
            return "its data is not in one place (" + nodesBySource.entrySet()
                    .stream()
                    .map(volume -> volume.getKey() + " on " + names(volume.getValue()))
                    .collect(Collectors.joining(", ")) + ")"
                    + "; 'mure explain' shows how to bring it together" + adviseOnLoss(nodesByVolume);
        }
        if (nodes.stream().noneMatch(node -> dataLocator.meetsConstraints(task, node))) {
            return "its data (" + sources + ") is on " + names(nodes) + ", but its constraints require another node"
                    + "; change them, or see 'mure explain' for how to move the data";
        }
        List<Optional<String>> problems = nodes.stream().map(node -> describeUnavailability(node)).toList();
        return "its data (" + sources + ") is on " + names(nodes) + (problems.contains(Optional.<String>empty())
                ? ": " + schedulerReason
                : ", " + problems.getFirst().orElseThrow()
                        + adviseOnNode(task, nodes.getFirst(), nodesByVolume, nodesByPath));
    }

    private String adviseOnNode(Task task, String nodeId, Map<String, SortedSet<String>> nodesByVolume,
            Map<String, SortedSet<String>> nodesByPath) {
        Optional<Node> node = state.node(nodeId).filter(existing -> !existing.getLeaving());
        if (node.isEmpty()) {
            return (state.node(nodeId).isPresent() ? "; join that machine again to keep the data" : "")
                    + adviseOnLoss(nodesByVolume) + adviseOnLostPaths(nodeId, nodesByPath);
        }
        NodeUnavailability.Kind kind = NodeUnavailability.of(node.get()).orElseThrow().kind();
        if (kind == NodeUnavailability.Kind.OLDER_AGENT) {
            return "; upgrade that agent to start it there";
        }
        if (kind != NodeUnavailability.Kind.DRAINED && kind != NodeUnavailability.Kind.PAUSED) {
            return "; bring that node back to keep the data" + adviseOnLoss(nodesByVolume)
                    + adviseOnLostPaths(nodeId, nodesByPath);
        }
        // The data is intact and one command away, so nothing suggests giving it up.
        String name = ShellQuoting.quote(NodeReference.of(state, node.get()));
        String advice = "; 'mure node update --availability active " + name + "' starts it there";
        if (kind == NodeUnavailability.Kind.DRAINED && nodesByPath.isEmpty()
                && mayMove(task, nodeId, nodesByVolume.keySet())) {
            advice += "; 'mure node update --availability drain --move-volumes " + name + "' moves the data";
        }
        return advice;
    }

    /** Leaves it to the move to check the other node's capacity. */
    private boolean mayMove(Task task, String sourceId, Set<String> volumes) {
        return VolumeMoves.canSend(state, sourceId, volumes) && state.nodes().stream()
                .anyMatch(node -> NodeUnavailability.of(node).isEmpty()
                        && dataLocator.meetsConstraints(task, node.getId())
                        && VolumeMoves.findOwnerProblem(state, sourceId, node.getId()).isEmpty()
                        && VolumeMoves.findTransferProblem(node).isEmpty());
    }

    /** Advises on data that may be gone for good. A backup or an outdated copy loses less than an empty volume. */
    private String adviseOnLoss(Map<String, SortedSet<String>> nodesByVolume) {
        if (nodesByVolume.isEmpty()) {
            return "";
        }
        Optional<String> restore = adviseRestore(nodesByVolume);
        if (restore.isPresent()) {
            return restore.get();
        }
        StringBuilder advice = new StringBuilder();
        for (Map.Entry<String, SortedSet<String>> volume : nodesByVolume.entrySet()) {
            Optional<String> outdated = VolumeRecords.newestOutdatedNodeId(state, volume.getKey());
            if (outdated.isPresent() && volume.getValue().stream().allMatch(node -> state.node(node).isEmpty())) {
                advice.append("; 'mure volume move --use-outdated " + volume.getKey() + ' '
                        + VolumeMoves.nodeName(state, outdated.get()) + "' returns to the outdated copy there");
                break;
            }
        }
        return advice + "; " + releaseCommand(nodesByVolume) + " lets it start empty elsewhere";
    }

    /** Only a node that is down can be removed, and that frees the task only if no other node has the paths. */
    private String adviseOnLostPaths(String nodeId, Map<String, SortedSet<String>> nodesByPath) {
        return state.node(nodeId)
                .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN && !nodesByPath.isEmpty()
                        && nodesByPath.values().stream().allMatch(nodes -> nodes.size() == 1))
                .map(node -> "; 'mure node rm " + ShellQuoting.quote(NodeReference.of(state, node)) + "' gives up "
                        + String.join(", ", nodesByPath.keySet()))
                .orElse("");
    }

    private static String releaseCommand(Map<String, SortedSet<String>> nodesByVolume) {
        return "'mure volume release "
                + (nodesByVolume.size() == 1 ? nodesByVolume.keySet().iterator().next() : "VOLUME") + "'";
    }

    /** Returns the advice for the first volume whose nodes are all removed or down, and that has a backup elsewhere. */
    private Optional<String> adviseRestore(Map<String, SortedSet<String>> nodesByVolume) {
        for (Map.Entry<String, SortedSet<String>> volume : nodesByVolume.entrySet()) {
            List<Node> existing = volume.getValue().stream().flatMap(node -> state.node(node).stream()).toList();
            boolean backedUp = volume.getValue().stream()
                    .allMatch(node -> BackupRecords.newestOutside(state, volume.getKey(), node).isPresent());
            if (backedUp && existing.stream().allMatch(node -> node.getState() == NodeState.NODE_STATE_DOWN)) {
                return Optional.of((existing.isEmpty() ? "; " : "; once that node is removed, ")
                        + "'mure volume restore " + BackupGroups.restoreArguments(state, volume.getKey())
                        + "' restores its newest backup");
            }
        }
        return Optional.empty();
    }

    /** Describes why the node is unavailable; empty if it accepts tasks. */
    private Optional<String> describeUnavailability(String nodeId) {
        Optional<Node> existing = state.node(nodeId);
        if (existing.isEmpty()) {
            return Optional.of("which was removed");
        }
        return existing.get().getLeaving()
                ? Optional.of("which left the cluster")
                : NodeUnavailability.of(existing.get()).map(unavailability -> switch (unavailability.kind()) {
                    case DOWN -> unavailability.description();
                    case DRAINED, PAUSED, SHUTTING_DOWN, HELD, OLDER_AGENT ->
                            "which is " + unavailability.description();
                    case ENGINE -> "where " + unavailability.description();
                });
    }

    private String names(SortedSet<String> nodes) {
        return nodes.stream()
                .map(node -> state.node(node)
                        .map(existing -> NodeReference.of(state, existing))
                        .or(() -> VolumeRecords.removedNodeName(state, node))
                        .orElse(node))
                .collect(Collectors.joining(" or "));
    }
}
