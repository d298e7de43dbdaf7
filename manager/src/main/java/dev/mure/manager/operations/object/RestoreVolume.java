package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.RestoreVolumeResponse;
import dev.mure.v1.StartedRestore;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeRestore;
import dev.mure.v1.VolumeSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Starts the moves that bring snapshots to nodes. Volumes that share a task are in one move, so that it stops once.
 *
 * @param repositories the snapshots of each volume, as agents have just listed them
 * @param id the id that a new restore gets
 */
public record RestoreVolume(RestoreVolumeRequest request, Map<String, List<RepositorySnapshots>> repositories,
        String id, String author) implements Decision<RestoreVolumeResponse> {

    private static final int MAX_VOLUMES = 16;

    /** Returns the volumes whose backups the request names. */
    public static List<String> volumes(RestoreVolumeRequest request) throws RejectedException {
        List<String> volumes = new ArrayList<>(List.of(request.getVolume()));
        volumes.addAll(request.getFurtherVolumesList());
        RequestChecks.require(volumes.size() <= MAX_VOLUMES, "restore at most " + MAX_VOLUMES + " volumes at once");
        RequestChecks.require(Set.copyOf(volumes).size() == volumes.size(), "a volume is given twice");
        RequestChecks.require(volumes.size() == 1 || request.getNewVolume().isEmpty(),
                "--as names one volume: restore the others with commands of their own");
        return volumes;
    }

    @Override
    public DecisionResult<RestoreVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        String nodeId = request.getNode().isEmpty() ? "" : ObjectLookup.node(pending, request.getNode()).getId();
        List<String> volumes = volumes(request);
        Map<String, SnapshotChoice> choices = new TreeMap<>();
        for (String volume : volumes) {
            String name = target(volume);
            RequestChecks.requireValid(() -> BackupPolicies.checkVolumeName(name));
            SnapshotChoice choice = choice(volume, prefix(volume, volumes));
            if (VolumeMoves.active(pending, name)
                    .filter(move -> matches(pending, move.getVolumeMove(), choice, nodeId)).isEmpty()) {
                choices.put(name, choice);
            }
        }
        List<String> warnings = new ArrayList<>();
        List<Mutation> mutations = start(pending, choices, nodeId, warnings, nowMillis);
        ClusterState next = NextState.of(pending, mutations, nowMillis);
        StartedRestore first = describe(next, volumes.getFirst());
        RestoreVolumeResponse.Builder response = RestoreVolumeResponse.newBuilder().setMoveId(first.getMoveId())
                .setSnapshot(first.getSnapshot()).setLocation(first.getLocation());
        volumes.stream().skip(1).forEach(volume -> response.addFurther(describe(next, volume)));
        return new DecisionResult<>(mutations, Optional.empty(), response.addAllWarnings(warnings)
                .setNow(StateTime.wallTime(pending, nowMillis)).setIndex(NextState.index(pending, mutations)).build());
    }

    /** @param choices by the names of the volumes that receive the data */
    private List<Mutation> start(ClusterState pending, Map<String, SnapshotChoice> choices, String nodeId,
            List<String> warnings, long nowMillis) throws RejectedException {
        if (!request.getNewVolume().isEmpty() && !choices.isEmpty()
                && pending.objectNamed(KindCase.VOLUME, request.getNewVolume()).isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    "volume " + request.getNewVolume() + " exists: give --as a new name, or remove that volume");
        }
        MomentChoice moment = new MomentChoice(pending, choices.values(), StateTime.wallTime(pending, nowMillis));
        if (request.getNewVolume().isEmpty() && !request.getAlone()) {
            moment.requireWholeGroups(volumes(request));
        }
        moment.requireOneMoment();
        List<Mutation> mutations = new ArrayList<>();
        int count = 0;
        for (List<String> group : RestorePlacement.groups(pending, choices.keySet(), nodeId)) {
            VolumeMove.Builder draft = VolumeMove.newBuilder().addAllVolumes(group).setAuthor(author);
            for (String name : group) {
                SnapshotChoice choice = Objects.requireNonNull(choices.get(name));
                SnapshotChoice.Copy copy = moment.of(choice.volume());
                if (draft.hasRestore()) {
                    draft.addFurtherRestores(choice.restore(copy));
                } else {
                    draft.setRestore(choice.restore(copy).toBuilder().setForce(request.getForce()));
                }
                warnings.addAll(choice.warnings(copy));
                remember(pending, name, copy).ifPresent(mutations::add);
            }
            ClusterState state = NextState.of(pending, mutations, nowMillis);
            RestorePlacement placement = new RestorePlacement(state, group);
            VolumeMove move = placement.place(draft, nodeId);
            mutations.addAll(MoveStart.mutations(state, ++count == 1 ? id : id + '-' + count, move, nowMillis));
            warnings.addAll(placement.warnings(move, choices.keySet()));
        }
        return mutations;
    }

    /** Records another cluster's repository, so that the restored volume does not seem to lack a backup. */
    private Optional<Mutation> remember(ClusterState state, String volume, SnapshotChoice.Copy copy) {
        BackupLocation location = copy.repository().getLocation();
        if (!request.getNewVolume().isEmpty() || BackupPolicies.hasSnapshots(location) || !copy.snapshot().hasTime()
                || !location.getNodeId().isEmpty()) {
            return Optional.empty();
        }
        NamedObject.Builder record = BackupRecords.findOrCreate(state, volume).toBuilder();
        BackupLocations.findOrAdd(record.getVolumeBackupsBuilder(), location).setNewest(copy.snapshot());
        return Optional.of(SetBackupPolicy.put(record.build()));
    }

    private String target(String volume) {
        return request.getNewVolume().isEmpty() ? volume : request.getNewVolume();
    }

    private SnapshotChoice choice(String volume, String prefix) {
        return new SnapshotChoice(volume, repositories.getOrDefault(volume, List.of()), prefix, request.hasFrom());
    }

    /** Returns the requested id that applies to the volume; empty if none does. */
    private String prefix(String volume, List<String> volumes) throws RejectedException {
        List<String> own = new ArrayList<>();
        for (String prefix : Stream.concat(Stream.of(request.getSnapshot()), request.getFurtherSnapshotsList().stream())
                .filter(given -> !given.isEmpty() && !given.equals("latest")).toList()) {
            List<String> owners = volumes.stream()
                    .filter(other -> volumes.size() == 1 || !choice(other, prefix).candidates().isEmpty()).toList();
            String snapshot = "snapshot " + ObjectLookup.formatReference(prefix);
            if (owners.isEmpty()) {
                throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "found no " + snapshot + " of " + String.join(" or ", volumes) + ": see 'mure volume backups'");
            }
            RequestChecks.require(owners.size() == 1, snapshot + " is ambiguous: give more of its id");
            if (owners.contains(volume)) {
                own.add(prefix);
            }
        }
        RequestChecks.require(own.size() <= 1, "volume " + volume + " is given several snapshots: choose one");
        return own.isEmpty() ? "" : own.getFirst();
    }

    /** A restore whose target is lost does not match, so that the same command can replace it. */
    private boolean matches(ClusterState state, VolumeMove move, SnapshotChoice choice, String nodeId) {
        VolumeRestore restore = VolumeMoves.restore(move, choice.volume());
        return restore.getVolume().equals(choice.volume()) && restore.getSnapshotId().startsWith(choice.prefix())
                && (nodeId.isEmpty() || nodeId.equals(move.getTargetNodeId()))
                && (!request.hasFrom() || request.getFrom().getS3().equals(restore.getDestination().getS3()))
                && state.node(move.getTargetNodeId()).filter(HeldNodes::isReadyAndNotHeld).isPresent();
    }

    private StartedRestore describe(ClusterState state, String volume) {
        NamedObject move = VolumeMoves.active(state, target(volume)).orElseThrow();
        VolumeRestore restore = VolumeMoves.restore(move.getVolumeMove(), volume);
        VolumeSnapshot.Builder snapshot = VolumeSnapshot.newBuilder().setId(restore.getSnapshotId());
        return StartedRestore.newBuilder()
                .setMoveId(move.getName())
                .setSnapshot(restore.hasSnapshotTime() ? snapshot.setTime(restore.getSnapshotTime()) : snapshot)
                .setLocation(BackupRecords.withNodeName(state, BackupLocations.key(restore)))
                .build();
    }
}
