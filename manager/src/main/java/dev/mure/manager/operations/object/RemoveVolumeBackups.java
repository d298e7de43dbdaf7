package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.RemoveVolumeBackupsRequest;
import dev.mure.v1.RemoveVolumeBackupsResponse;
import dev.mure.v1.VolumeBackups;
import java.util.List;
import java.util.Optional;

/**
 * Requests the deletion of a volume's repositories in the cluster. Those in S3 are only forgotten, because other
 * clusters may rely on them.
 */
public record RemoveVolumeBackups(RemoveVolumeBackupsRequest request, IdSource ids)
        implements
            Decision<RemoveVolumeBackupsResponse> {

    @Override
    public DecisionResult<RemoveVolumeBackupsResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        String volume = request.getVolume();
        NamedObject record = BackupRecords.find(pending, volume)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "volume " + ObjectLookup.formatReference(volume) + " has no backups"));
        requireIdle(pending, record);
        String nodeId = request.getNode().isEmpty() ? "" : findNode(pending, record);
        if (request.getDamaged()
                && record.getVolumeBackups().getLocationsList().stream().noneMatch(BackupLocation::hasDamage)) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "volume " + volume + " has no damaged backups");
        }
        if (nodeId.isEmpty() && !request.getDamaged()) {
            if (record.getVolumeBackups().getPolicy().hasSchedule()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume " + volume
                        + " has a backup schedule: end it first with 'mure volume update --no-backup " + volume + "'");
            }
            record = BackupRecords.withPolicy(record, Optional.empty(), "");
        }
        RemoveVolumeBackupsResponse.Builder response = RemoveVolumeBackupsResponse.newBuilder();
        VolumeBackups.Builder backups = record.getVolumeBackups().toBuilder().clearLocations();
        for (BackupLocation location : record.getVolumeBackups().getLocationsList()) {
            if ((!nodeId.isEmpty() && !location.getNodeId().equals(nodeId))
                    || (request.getDamaged() && !location.hasDamage())) {
                backups.addLocations(location);
            } else if (location.getNodeId().isEmpty()) {
                response.addWarnings("the backups in " + BackupPolicies.describe(location) + "/" + volume
                        + " stay: delete them with your provider's tools");
                if (request.getDamaged()) {
                    // The damaged data may stay in the bucket, so its number is not used again.
                    BackupLocation next =
                            BackupLocations.next(record.getVolumeBackups(), location.getDestination(), "");
                    if (BackupLocations.find(record.getVolumeBackups(), next).isEmpty()) {
                        BackupLocations.findOrAdd(backups, next);
                    }
                }
            } else {
                backups.addLocations(location.toBuilder().setDeleteOrderId(ids.next()).clearError()
                        .clearVerification().clearMove());
                pending.node(location.getNodeId()).filter(node -> !HeldNodes.isReadyAndNotHeld(node)).ifPresent(
                        node -> response.addWarnings(node.getName() + " deletes its backups once it is back"));
            }
        }
        if (backups.getNodeId().equals(nodeId) && !request.getDamaged()) {
            backups.clearNodeId();
        }
        List<Mutation> mutations = List.of(SetBackupPolicy.put(record.toBuilder().setVolumeBackups(backups).build()));
        return new DecisionResult<>(mutations, Optional.empty(),
                response.setIndex(NextState.index(pending, mutations)).build());
    }

    private String findNode(ClusterState state, NamedObject record) throws RejectedException {
        Node node = ObjectLookup.unambiguousNode(state, request.getNode());
        if (record.getVolumeBackups().getLocationsList().stream()
                .noneMatch(location -> location.getNodeId().equals(node.getId()))) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    node.getName() + " has no backups of volume " + record.getName());
        }
        return node.getId();
    }

    private static void requireIdle(ClusterState state, NamedObject record) throws RejectedException {
        boolean restoring = VolumeMoves.readsBackups(state, record.getName());
        if (restoring || ScheduledRuns.isRunning(record.getVolumeBackups().getStatus())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume " + record.getName()
                    + " is being " + (restoring ? "restored" : "backed up") + ": retry when that has ended");
        }
    }
}
