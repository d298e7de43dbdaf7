package dev.mure.manager.operations.object;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.RestoreAlternative;
import dev.mure.v1.Revision;
import dev.mure.v1.SlotKey;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeRestore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Chooses the nodes of a restore.
 *
 * @param volumes the volumes that receive the data; one of the {@link #groups}
 */
record RestorePlacement(ClusterState state, List<String> volumes) {

    /** Groups the volumes that share a task. So may those that no node has yet, which therefore stay together. */
    static Collection<List<String>> groups(ClusterState state, Collection<String> volumes, String requested)
            throws RejectedException {
        Map<String, List<String>> groups = new LinkedHashMap<>();
        for (String volume : volumes) {
            String source = new RestorePlacement(state, List.of(volume)).source(requested);
            String key = source.isEmpty() ? "" : source + MoveUsers.tiedVolumes(state, volume, source);
            groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(volume);
        }
        return groups.values();
    }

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
            downloadTo(target, candidate.getRestoreBuilder());
            candidate.getFurtherRestoresBuilderList().forEach(restore -> downloadTo(target, restore));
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

    /** Downloading straight to the target saves a copy. */
    private static void downloadTo(Node target, VolumeRestore.Builder restore) {
        if (canDownload(target, restore.getDestination())) {
            restore.setNodeId(target.getId());
        }
        for (RestoreAlternative.Builder alternative : restore.getAlternativesBuilderList()) {
            if (canDownload(target, alternative.getDestination())) {
                alternative.setNodeId(target.getId());
            }
        }
    }

    private static boolean canDownload(Node node, BackupDestination destination) {
        return !destination.getS3().isEmpty() && BackupNodes.findResticProblem(node).isEmpty();
    }

    private String source(String requested) throws RejectedException {
        List<String> holders =
                BackupRecords.currentHolders(state, volumes.getFirst()).stream().map(VolumeHolder::getNodeId).toList();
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
        boolean isCopy = !volumes.contains(move.getRestore().getVolume());
        Set<String> backupNodes = new HashSet<>();
        for (String volume : volumes) {
            VolumeBackups backups = BackupRecords.findOrCreate(state, volume).getVolumeBackups();
            backupNodes.add(backups.getNodeId());
            backups.getLocationsList().forEach(location -> backupNodes.add(location.getNodeId()));
        }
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
                .filter(task -> volumes.stream().anyMatch(volume -> LocalVolumes.uses(task, volume)))
                .allMatch(task -> Constraints.of(task.getPlacement()).isMetBy(node));
    }

    /** Returns the other volumes of the source's slots, each with the id of the node that has it or is getting it. */
    private Map<String, String> siblings(String sourceId) {
        Set<SlotKey> slots = volumes.stream().flatMap(volume -> VolumeRecords.holder(state, volume, sourceId).stream())
                .flatMap(VolumeRecords::users).collect(Collectors.toSet());
        Map<String, String> siblings = new TreeMap<>();
        for (NamedObject other : state.objects(KindCase.VOLUME)) {
            String name = other.getName();
            for (VolumeHolder holder : other.getVolume().getHoldersList()) {
                if (!volumes.contains(name) && VolumeRecords.users(holder).anyMatch(slots::contains)
                        && !BackupRecords.users(state, name).isEmpty()) {
                    siblings.put(name, VolumeMoves.active(state, name)
                            .map(move -> move.getVolumeMove().getTargetNodeId()).orElse(holder.getNodeId()));
                }
            }
        }
        return siblings;
    }

    /**
     * Returns what else the user must know or do.
     *
     * @param requested all volumes of the request
     */
    List<String> warnings(VolumeMove move, Set<String> requested) {
        List<String> warnings = new ArrayList<>();
        Map<String, String> siblings = siblings(move.getSourceNodeId());
        siblings.keySet().removeAll(requested);
        siblings.forEach((sibling, nodeId) -> {
            if (nodeId.equals(move.getTargetNodeId())) {
                if (!move.getSourceLost()) {
                    warnings.add("its task also uses volume " + sibling + ", which keeps its newer data: volumes"
                            + " that belong together are restored with one command");
                }
            } else {
                Optional<BackupLocation> backup = BackupRecords.newestOutside(state, sibling, nodeId);
                boolean grouped = backup.filter(found -> found.getNewest().getGroupVolumesCount() > 0).isPresent();
                warnings.add("its task also waits for volume " + sibling + (backup.isPresent()
                        ? ": run 'mure volume restore " + (move.getRestore().getForce() ? "--force " : "")
                                + (grouped ? "--alone " : "") + sibling
                                + "'"
                        : ", which has no backup: 'mure volume release " + sibling + "' starts it with an empty one"));
            }
        });
        if (!BackupNodes.isSingleServer(state, move.getTargetNodeId())
                && VolumeMoves.restores(move).stream().anyMatch(restore -> volumes.contains(restore.getVolume())
                        && BackupLocations.key(restore).getNodeId().equals(move.getTargetNodeId()))) {
            warnings.add(VolumeMoves.nodeName(state, move.getTargetNodeId())
                    + " also has the volume's backups: the next one needs another node");
        }
        return warnings;
    }

    private RejectedException rejection(String problem) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                "cannot restore " + String.join(", ", volumes) + ": " + problem);
    }
}
