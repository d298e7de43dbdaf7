package dev.mure.manager.operations.object;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.HeldNodes;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.storage.BackupRecords;
import dev.mure.manager.planning.storage.VolumeMoves;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.RestoreVolumeResponse;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeRestore;
import dev.mure.v1.VolumeSnapshot;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Chooses the snapshot of a restore, and starts the move that brings it to a node.
 *
 * @param repositories the snapshots that agents have just listed
 * @param id the id that a new restore gets
 */
public record RestoreVolume(RestoreVolumeRequest request, List<RepositorySnapshots> repositories, String id,
        String author) implements Decision<RestoreVolumeResponse> {

    private static final int MAX_OTHER_SERIES = 3;

    private record Choice(RepositorySnapshots repository, VolumeSnapshot snapshot) {}

    @Override
    public DecisionResult<RestoreVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        String name = request.getNewVolume().isEmpty() ? request.getVolume() : request.getNewVolume();
        RequestChecks.requireValid(() -> BackupPolicies.checkVolumeName(name));
        String nodeId = request.getNode().isEmpty() ? "" : ObjectLookup.node(pending, request.getNode()).getId();
        Optional<NamedObject> same =
                VolumeMoves.active(pending, name).filter(move -> matches(pending, move.getVolumeMove(), nodeId));
        if (same.isPresent()) {
            return DecisionResult.unchanged(describe(pending, same.get().getVolumeMove().getRestore(), nowMillis)
                    .setMoveId(same.get().getName()).setIndex(pending.index()).build());
        }
        if (!request.getNewVolume().isEmpty() && pending.objectNamed(KindCase.VOLUME, name).isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    "volume " + name + " exists: give --as a new name, or remove that volume");
        }
        Choice choice = choose(StateTime.wallTime(pending, nowMillis));
        VolumeMove.Builder draft = VolumeMove.newBuilder().addVolumes(name).setAuthor(author);
        draft.getRestoreBuilder()
                .setVolume(request.getVolume())
                .setDestination(choice.repository.getLocation().getDestination())
                .setSnapshotId(choice.snapshot.getId())
                .setSnapshotTime(choice.snapshot.getTime())
                .setNodeId(choice.repository.getReaderNodeId())
                .setForce(request.getForce());
        RestorePlacement placement = new RestorePlacement(pending, name);
        VolumeMove move = placement.place(draft, nodeId);
        List<Mutation> mutations = MoveStart.mutations(pending, id, move, nowMillis);
        return new DecisionResult<>(mutations, Optional.empty(), describe(pending, move.getRestore(), nowMillis)
                .setMoveId(id)
                .addAllWarnings(unreadable())
                .addAllWarnings(otherSeries(choice))
                .addAllWarnings(placement.warnings(move))
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    /** A restore whose target is lost does not match, so that the same command can replace it. */
    private boolean matches(ClusterState state, VolumeMove move, String nodeId) {
        VolumeRestore restore = move.getRestore();
        return restore.getVolume().equals(request.getVolume()) && restore.getSnapshotId().startsWith(snapshotPrefix())
                && (nodeId.isEmpty() || nodeId.equals(move.getTargetNodeId()))
                && (!request.hasFrom() || request.getFrom().getS3().equals(restore.getDestination().getS3()))
                && state.node(move.getTargetNodeId()).filter(HeldNodes::isReadyAndNotHeld).isPresent();
    }

    private String snapshotPrefix() {
        return request.getSnapshot().equals("latest") ? "" : request.getSnapshot();
    }

    /** Returns the requested snapshots, newest first. Of those of one backup, that in the cluster comes first. */
    private List<Choice> candidates() {
        List<Choice> choices = new ArrayList<>();
        for (RepositorySnapshots repository : repositories) {
            repository.getSnapshotsList().stream().filter(snapshot -> snapshot.getId().startsWith(snapshotPrefix()))
                    .forEach(snapshot -> choices.add(new Choice(repository, snapshot)));
        }
        choices.sort(Comparator.comparing((Choice choice) -> choice.snapshot.getTime(), Timestamps.comparator())
                .thenComparing(choice -> !choice.repository.getLocation().getNodeId().isEmpty()).reversed());
        return choices;
    }

    private Choice choose(Timestamp now) throws RejectedException {
        List<Choice> choices = candidates();
        String reference = ObjectLookup.formatReference(request.getSnapshot());
        if (choices.isEmpty()) {
            List<String> unreadable = unreadable();
            String missing = "found no " + (snapshotPrefix().isEmpty() ? "backup" : "snapshot " + reference)
                    + " of volume " + request.getVolume();
            throw unreadable.isEmpty()
                    ? new RejectedException(RejectedException.Kind.NOT_FOUND, missing + " at " + repositories.stream()
                            .map(repository -> BackupPolicies.describe(repository.getLocation()))
                            .collect(Collectors.joining(" or ")))
                    : new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                            missing + ": " + String.join("; ", unreadable));
        }
        if (snapshotPrefix().isEmpty()) {
            return chooseNewest(choices, now);
        }
        RequestChecks.require(choices.stream().map(choice -> choice.snapshot.getId()).distinct().count() == 1,
                "snapshot " + reference + " is ambiguous: give more of its id");
        return choices.getFirst();
    }

    /** Takes no other cluster's snapshot in place of this one's, and no older one in place of the last backup. */
    private Choice chooseNewest(List<Choice> choices, Timestamp now) throws RejectedException {
        Optional<BackupLocation> last =
                BackupRecords.newest(repositories.stream().map(RepositorySnapshots::getLocation).toList());
        if (last.isEmpty() || request.hasFrom()) {
            return choices.getFirst();
        }
        VolumeSnapshot saved = last.get().getNewest();
        // A wrong clock may have dated an earlier snapshot in the future.
        long latest = Math.max(saved.getTime().getSeconds(), now.getSeconds());
        Choice best = choices.stream().filter(choice -> choice.snapshot.getSeries().equals(saved.getSeries())
                && choice.snapshot.getTime().getSeconds() <= latest)
                .findFirst().orElse(choices.getFirst());
        if (best.snapshot.getSeries().equals(saved.getSeries())
                && best.snapshot.getTime().getSeconds() >= saved.getTime().getSeconds()) {
            return best;
        }
        String reason = repositories.stream().filter(repository -> repository.getLocation().equals(last.get()))
                .map(RepositorySnapshots::getError).filter(error -> !error.isEmpty()).findFirst()
                .orElse("it is no longer there");
        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "cannot read the newest backup of"
                + " volume " + request.getVolume() + ", from " + time(saved) + ", at "
                + BackupPolicies.describe(last.get()) + " (" + reason + "): " + offer(best));
    }

    /** The newest snapshot may be that of a rehearsal, or of a volume that has started empty. */
    private List<String> otherSeries(Choice chosen) {
        Set<String> seen = new HashSet<>(Set.of(chosen.snapshot.getSeries()));
        List<String> lines = new ArrayList<>();
        for (Choice choice : candidates()) {
            if (seen.add(choice.snapshot.getSeries()) && lines.size() < MAX_OTHER_SERIES) {
                lines.add("there are also backups by another cluster, or of an earlier volume " + request.getVolume()
                        + ": " + offer(choice));
            }
        }
        return lines;
    }

    private static String offer(Choice choice) {
        return "--snapshot " + BackupPolicies.shortId(choice.snapshot.getId()) + " restores the one from "
                + time(choice.snapshot);
    }

    private static Instant time(VolumeSnapshot snapshot) {
        return Instant.ofEpochSecond(snapshot.getTime().getSeconds());
    }

    private List<String> unreadable() {
        return repositories.stream().filter(repository -> !repository.getError().isEmpty())
                .map(repository -> "cannot read the backups at " + BackupPolicies.describe(repository.getLocation())
                        + ": " + repository.getError())
                .toList();
    }

    private static RestoreVolumeResponse.Builder describe(ClusterState state, VolumeRestore restore, long nowMillis) {
        BackupLocation location = BackupLocation.newBuilder().setDestination(restore.getDestination())
                .setNodeId(restore.getDestination().getS3().isEmpty() ? restore.getNodeId() : "").build();
        return RestoreVolumeResponse.newBuilder()
                .setSnapshot(
                        VolumeSnapshot.newBuilder().setId(restore.getSnapshotId()).setTime(restore.getSnapshotTime()))
                .setLocation(BackupRecords.withNodeName(state, location))
                .setNow(StateTime.wallTime(state, nowMillis));
    }
}
