package dev.mure.manager.operations.object;

import dev.mure.manager.planning.HeldNodes;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.storage.BackupNodes;
import dev.mure.manager.planning.storage.BackupRecords;
import dev.mure.manager.planning.storage.LocalVolumes;
import dev.mure.manager.planning.storage.VolumeMoves;
import dev.mure.manager.planning.storage.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.SlotKey;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Chooses the nodes of a restore.
 *
 * @param volume the volume that receives the data
 */
record RestorePlacement(ClusterState state, String volume) {

    /**
     * Returns the move with its source and target.
     *
     * @param requested the id of the node that the user named; empty if none
     */
    VolumeMove place(VolumeMove.Builder move, String requested) throws RejectedException {
        move.setSourceNodeId(source(requested));
        Optional<RejectedException> firstRejection = Optional.empty();
        for (Node target : targets(move, requested)) {
            VolumeMove.Builder candidate = move.clone().setTargetNodeId(target.getId());
            // Downloading straight to the target saves a copy.
            if (!move.getRestore().getDestination().getS3().isEmpty()
                    && BackupNodes.findResticProblem(target).isEmpty()) {
                candidate.getRestoreBuilder().setNodeId(target.getId());
            }
            try {
                MoveStart.check(state, candidate.build());
                return candidate.build();
            } catch (RejectedException rejection) {
                firstRejection = firstRejection.or(() -> Optional.of(rejection));
            }
        }
        throw firstRejection.orElseGet(() -> rejection("no node meets the constraints of its service: choose one with"
                + " --node, or change them"));
    }

    private String source(String requested) throws RejectedException {
        List<String> holders =
                BackupRecords.currentHolders(state, volume).stream().map(VolumeHolder::getNodeId).toList();
        if (holders.size() <= 1) {
            return holders.isEmpty() ? "" : holders.getFirst();
        }
        if (!holders.contains(requested)) {
            throw rejection(holders.size() + " nodes each have their own volume of this name: choose one of them with"
                    + " --node");
        }
        return requested;
    }

    /** Returns the nodes to try, best first. */
    private List<Node> targets(VolumeMove.Builder move, String requested) throws RejectedException {
        for (Map.Entry<String, String> sibling : siblings(move.getSourceNodeId()).entrySet()) {
            Optional<Node> node = state.node(sibling.getValue()).filter(HeldNodes::isReadyAndNotHeld);
            if (node.isPresent()) {
                if (!requested.isEmpty() && !requested.equals(node.get().getId())) {
                    throw rejection("its task also needs volume " + sibling.getKey() + ", which is on "
                            + node.get().getName() + ": restore it there, then use 'mure volume move'");
                }
                return List.of(node.get());
            }
        }
        Optional<Node> fixed = requested.isEmpty()
                ? state.node(move.getSourceNodeId()).filter(HeldNodes::isReadyAndNotHeld)
                : state.node(requested);
        if (fixed.isPresent()) {
            return List.of(fixed.get());
        }
        // The data should not share a machine with its backups. A copy for a test is best made right beside them.
        String reader = move.getRestore().getNodeId();
        boolean isCopy = !move.getRestore().getVolume().equals(volume);
        VolumeBackups backups = BackupRecords.findOrCreate(state, volume).getVolumeBackups();
        Set<String> backupNodes = new HashSet<>(Set.of(backups.getNodeId()));
        backups.getLocationsList().forEach(location -> backupNodes.add(location.getNodeId()));
        return state.nodes().stream().filter(node -> !node.getLeaving() && meetsConstraints(node))
                .sorted(Comparator.comparing((Node node) -> NodeUnavailability.of(node).isPresent())
                        .thenComparing(
                                node -> isCopy ? !node.getId().equals(reader) : backupNodes.contains(node.getId()))
                        .thenComparingInt(node -> state.loadOn(node.getId()).live())
                        .thenComparing(Node::getName))
                .toList();
    }

    /** Also covers services without a task, such as one that is scaled to 0 until its data is there. */
    private boolean meetsConstraints(Node node) {
        return state.services().stream().filter(service -> !service.getRemoved())
                .flatMap(service -> state.currentRevision(service).stream()).map(Revision::getTask)
                .filter(task -> LocalVolumes.uses(task, volume))
                .allMatch(task -> Constraints.of(task.getPlacement()).isMetBy(node));
    }

    /** Returns the other volumes of the source's slots, each with the id of the node that has it or is getting it. */
    private Map<String, String> siblings(String sourceId) {
        Set<SlotKey> slots = VolumeRecords.holder(state, volume, sourceId).stream().flatMap(VolumeRecords::users)
                .collect(Collectors.toSet());
        Map<String, String> siblings = new TreeMap<>();
        for (NamedObject other : state.objects(KindCase.VOLUME)) {
            String name = other.getName();
            for (VolumeHolder holder : other.getVolume().getHoldersList()) {
                if (!name.equals(volume) && VolumeRecords.users(holder).anyMatch(slots::contains)
                        && !BackupRecords.users(state, name).isEmpty()) {
                    siblings.put(name, VolumeMoves.active(state, name)
                            .map(move -> move.getVolumeMove().getTargetNodeId()).orElse(holder.getNodeId()));
                }
            }
        }
        return siblings;
    }

    /** Returns what else the user must know or do. */
    List<String> warnings(VolumeMove move) {
        List<String> warnings = new ArrayList<>();
        siblings(move.getSourceNodeId()).forEach((sibling, nodeId) -> {
            if (!nodeId.equals(move.getTargetNodeId())) {
                boolean hasBackup = BackupRecords.newestOutside(state, sibling, nodeId).isPresent();
                warnings.add("its task also waits for volume " + sibling + (hasBackup
                        ? ": run 'mure volume restore " + (move.getRestore().getForce() ? "--force " : "") + sibling
                                + "'"
                        : ", which has no backup: 'mure volume release " + sibling + "' starts it with an empty one"));
            }
        });
        boolean besideBackups = move.getRestore().getDestination().getS3().isEmpty()
                && move.getRestore().getNodeId().equals(move.getTargetNodeId());
        if (besideBackups && move.getRestore().getVolume().equals(volume)) {
            warnings.add(VolumeMoves.nodeName(state, move.getTargetNodeId())
                    + " also has the volume's backups: the next one needs another node");
        }
        return warnings;
    }

    private RejectedException rejection(String problem) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                "cannot restore " + volume + ": " + problem);
    }
}
