package dev.mure.manager.planning.storage.backups;

import dev.mure.manager.planning.storage.location.SplitVolumes;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the reasons why a volume cannot be backed up, each in one line with what to do. */
public final class BackupPreconditions {

    private static final String NOT_LOCAL = "the volume has a driver or driver options, so its files are not in the"
            + " engine's directory: back them up where they are";

    private BackupPreconditions() {}

    /** Returns a reason unless exactly one node of the cluster has the volume's current data. */
    public static Optional<String> ofData(ClusterState state, String volume) {
        List<VolumeHolder> holders = BackupRecords.currentHolders(state, volume);
        if (holders.isEmpty()) {
            return Optional.of(BackupRecords.sharedUsers(state, volume).isEmpty()
                    ? "no node has the volume: backups begin once a service has used it"
                    : NOT_LOCAL);
        }
        if (!SplitVolumes.of(state, state.objectNamed(KindCase.VOLUME, volume).orElseThrow()).isEmpty()) {
            return Optional.of("its services use separate copies on different nodes, and a backup has one source:"
                    + " 'mure explain' shows how to unite them");
        }
        if (holders.size() > 1) {
            return Optional.of(holders.size() + " nodes each have their own volume of this name, and a backup has one"
                    + " source: give each replica its own name, such as " + volume + "-{{.Task.Slot}}");
        }
        if (state.node(holders.getFirst().getNodeId()).isEmpty()) {
            return Optional.of("its node " + holders.getFirst().getRemovedNodeName() + " was removed");
        }
        return state.objectNamed(KindCase.VOLUME, volume).filter(record -> record.getVolume().getOptionsCount() > 0)
                .map(_ -> NOT_LOCAL);
    }

    /** @param node the result of {@link BackupNodes#choose} */
    static Optional<String> ofDestination(ClusterState state, VolumeBackups backups, BackupDestination destination,
            String holderId, Optional<Node> node) {
        if (node.isEmpty() || (destination.getS3().isEmpty() && node.get().getId().equals(holderId)
                && !BackupNodes.isSingleServer(state, holderId))) {
            return Optional.of(BackupNodes.explainShortage(state, BackupRecords.runPolicy(backups), holderId));
        }
        return BackupSecrets.findProblem(state, destination).map(problem -> destination.getS3() + ": " + problem)
                .or(() -> BackupNodes.findResticProblem(node.get()));
    }

    /**
     * Returns a reason if no amount of waiting lets the policy work. A node that is down may return, and one that cannot
     * transfer volumes at all may be rehearsing a stack with plain processes.
     */
    public static Optional<String> findPermanent(ClusterState state, String volume, BackupPolicy policy) {
        List<VolumeHolder> holders = BackupRecords.currentHolders(state, volume);
        boolean hasData = holders.isEmpty()
                ? !BackupRecords.sharedUsers(state, volume).isEmpty()
                : holders.stream().allMatch(holder -> state.node(holder.getNodeId()).isPresent());
        Optional<String> unsuitable = hasData ? ofData(state, volume) : Optional.empty();
        if (unsuitable.isPresent() || state.nodes().isEmpty()) {
            return unsuitable;
        }
        String holderId = BackupRecords.holderId(state, volume);
        boolean noneCan = BackupNodes.candidates(state, policy, holderId).stream()
                .allMatch(node -> VolumeMoves.findTransferProblem(node).isEmpty()
                        && BackupNodes.findResticProblem(node).isPresent());
        return noneCan ? Optional.of(BackupNodes.explainShortage(state, policy, holderId)) : Optional.empty();
    }

    /** Returns the reasons why the next backup would fail. A volume that does not exist yet may come to any node. */
    public static List<String> predict(ClusterState state, String volume, VolumeBackups backups) {
        List<VolumeHolder> holders = BackupRecords.currentHolders(state, volume);
        String holderId = state.nodes().size() == 1 ? state.nodes().iterator().next().getId() : "";
        if (!holders.isEmpty()) {
            holderId = holders.getFirst().getNodeId();
            Optional<String> problem = ofData(state, volume)
                    .or(() -> state.node(holders.getFirst().getNodeId()).flatMap(VolumeMoves::findTransferProblem));
            if (problem.isPresent()) {
                return List.of(problem.get());
            }
        } else if (!BackupRecords.sharedUsers(state, volume).isEmpty()) {
            return List.of(NOT_LOCAL);
        }
        Optional<Node> node = BackupNodes.choose(state, volume, backups, holderId);
        List<String> problems = new ArrayList<>();
        for (BackupDestination destination : BackupRecords.runPolicy(backups).getDestinationsList()) {
            ofDestination(state, backups, destination, holderId, node).ifPresent(problems::add);
        }
        return problems.stream().distinct().toList();
    }
}
