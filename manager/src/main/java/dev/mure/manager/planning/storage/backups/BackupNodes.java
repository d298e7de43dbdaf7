package dev.mure.manager.planning.storage.backups;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.Node;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsOrBuilder;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Chooses the nodes that run restic. */
public final class BackupNodes {

    private static final int SCRAMBLE = 0x9E3779B1;

    private BackupNodes() {}

    /** Returns why a node cannot run restic now. */
    public static Optional<String> findResticProblem(Node node) {
        return VolumeMoves.findTransferProblem(node).or(() -> node.getDescription().getVolumeSupport().getRestic()
                ? Optional.empty()
                : Optional.of(node.getName() + " has no restic: install version 0.14 or newer there"));
    }

    /** Returns the node that reads a repository. For a bucket that is the backup node, which is known to reach it. */
    public static Optional<Node> reader(ClusterState state, VolumeBackups backups, BackupLocation location) {
        return location.getNodeId().isEmpty()
                ? withRestic(state).stream().min(Comparator
                        .comparing((Node node) -> !NodeSessions.isConnected(node))
                        .thenComparing(node -> !node.getId().equals(backups.getNodeId())))
                : state.node(location.getNodeId());
    }

    /** Returns why a repository cannot be read now, given the result of {@link #reader}. */
    public static Optional<String> findReadProblem(ClusterState state, Optional<Node> reader, BackupLocation location) {
        if (reader.isEmpty()) {
            return Optional.of("no node can run restic: install rsync and restic on one, and see 'mure doctor'");
        }
        return findResticProblem(reader.get())
                .or(() -> BackupSecrets.findProblem(state, location.getDestination()));
    }

    /** Returns the nodes that can run restic, by name. */
    public static List<Node> withRestic(ClusterState state) {
        return state.nodes().stream().filter(node -> !node.getLeaving() && findResticProblem(node).isEmpty())
                .sorted(Comparator.comparing(Node::getName)).toList();
    }

    /** True if the cluster has no other node, so that this one keeps the backups of its own volumes. */
    public static boolean isSingleServer(ClusterState state, String nodeId) {
        return state.nodes().stream().allMatch(node -> node.getId().equals(nodeId) || node.getLeaving());
    }

    /** Returns the node that a policy names. A machine that has joined again is listed twice. */
    public static Optional<Node> named(ClusterState state, String reference) {
        return state.node(reference).or(() -> state.nodes().stream().filter(node -> node.getName().equals(reference))
                .max(Comparator.comparing(HeldNodes::isReadyAndNotHeld)));
    }

    /**
     * Chooses the backup node. It stays the same while it can, because another one needs a full copy. The holder is the
     * last resort, and can serve only S3 unless it is a single server.
     */
    static Optional<Node> choose(ClusterState state, String volume, VolumeBackups backups, String holderId) {
        String reference = BackupRecords.runPolicy(backups).getNode();
        Set<String> deleting = new HashSet<>();
        backups.getLocationsList().forEach(location -> deleting.add(location.getNodeId()));
        // The deletion of a damaged repository leaves the node's others alone.
        deleting.removeAll(withRepository(backups));
        return withRestic(state).stream()
                .filter(node -> reference.isEmpty() || named(state, reference).equals(Optional.of(node)))
                .filter(node -> !deleting.contains(node.getId()))
                .min(preference(state, volume, backups, holderId));
    }

    /** Orders the nodes that could have the volume's backups, best first. */
    static Comparator<Node> preference(ClusterState state, String volume, VolumeBackupsOrBuilder backups,
            String holderId) {
        Set<String> withRepository = withRepository(backups);
        return Comparator.comparing((Node node) -> node.getId().equals(holderId))
                .thenComparing(node -> node.getAvailability() == Node.Availability.DRAIN)
                .thenComparing(node -> !node.getId().equals(backups.getNodeId()))
                .thenComparing(node -> !withRepository.contains(node.getId()))
                // The node that the volume has left may be about to be drained.
                .thenComparing(node -> VolumeRecords.holder(state, volume, node.getId()).isPresent())
                // Spreads the volumes over the nodes, even if all choose at the same moment.
                .thenComparingInt(node -> volume.hashCode() * (node.getId().hashCode() | 1) * SCRAMBLE);
    }

    /** Returns the ids of the nodes with a repository that is not being deleted. */
    public static Set<String> withRepository(VolumeBackupsOrBuilder backups) {
        return backups.getLocationsList().stream().filter(location -> !BackupRecords.isDeleting(location))
                .map(BackupLocation::getNodeId).collect(Collectors.toSet());
    }

    /** Explains why {@link #choose} found no node, or only the holder. */
    static String explainShortage(ClusterState state, BackupPolicy policy, String holderId) {
        if (!policy.getNode().isEmpty()) {
            String name = SpecValidation.quoteIfNeeded(policy.getNode());
            Optional<Node> node = named(state, policy.getNode());
            if (node.isEmpty()) {
                return "the backup node " + name + " is not in the cluster: change --backup-node";
            }
            return findResticProblem(node.get()).orElse(isBesideVolume(state, policy, node.get(), holderId)
                    ? "the backup node " + name + " has the volume itself: change --backup-node"
                    : "the backups on " + name + " are being deleted");
        }
        return "no node can take the backup" + candidates(state, policy, holderId).stream()
                .flatMap(node -> findResticProblem(node).stream())
                .sorted().limit(3).map(problem -> "; " + problem).collect(Collectors.joining());
    }

    /** Returns the nodes that the policy allows for all its destinations, whatever their state. */
    static List<Node> candidates(ClusterState state, BackupPolicy policy, String holderId) {
        return (policy.getNode().isEmpty() ? state.nodes().stream() : named(state, policy.getNode()).stream())
                .filter(node -> !isBesideVolume(state, policy, node, holderId)).toList();
    }

    /** True if the node would keep the backups of its own volume, although the cluster has other nodes. */
    private static boolean isBesideVolume(ClusterState state, BackupPolicy policy, Node node, String holderId) {
        return node.getId().equals(holderId) && !isSingleServer(state, holderId)
                && policy.getDestinationsList().contains(BackupDestination.getDefaultInstance());
    }
}
