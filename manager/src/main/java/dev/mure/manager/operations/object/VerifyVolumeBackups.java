package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.backups.BackupChecks;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupRecords;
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
import dev.mure.v1.VerifyVolumeBackupsResponse;
import dev.mure.v1.VolumeBackups;
import java.util.List;
import java.util.Optional;

/** Has agents read all data in a volume's repositories. A verification that is in progress continues. */
public record VerifyVolumeBackups(String volume, IdSource ids) implements Decision<VerifyVolumeBackupsResponse> {

    @Override
    public DecisionResult<VerifyVolumeBackupsResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        NamedObject current = BackupRecords.findOrCreate(pending, volume);
        NamedObject.Builder record = current.toBuilder();
        List<BackupLocation.Builder> locations = record.getVolumeBackupsBuilder().getLocationsBuilderList().stream()
                .filter(location -> BackupPolicies.hasSnapshots(location.build())).toList();
        if (locations.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "volume " + ObjectLookup.formatReference(volume) + " has no backups");
        }
        for (BackupLocation.Builder location : locations) {
            if (!BackupChecks.isVerifying(location)) {
                start(pending, current.getVolumeBackups(), location);
            }
        }
        List<Mutation> mutations = List.of(SetBackupPolicy.put(record.build()));
        return new DecisionResult<>(mutations, Optional.empty(),
                VerifyVolumeBackupsResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }

    private void start(ClusterState state, VolumeBackups backups, BackupLocation.Builder location) {
        Optional<Node> reader = BackupNodes.reader(state, backups, location.build());
        Optional<String> problem = BackupNodes.findReadProblem(state, reader, location.build());
        if (problem.isPresent()) {
            BackupChecks.endVerification(location, problem.get());
        } else {
            location.getVerificationBuilder().setOrderId(ids.next()).setNodeId(reader.orElseThrow().getId())
                    .clearError();
        }
    }
}
