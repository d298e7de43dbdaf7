package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.backups.BackupMoves;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.MoveBackupsResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.VolumeBackups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Requests that all repositories leave a drained node. */
public record MoveBackups(String node) implements Decision<MoveBackupsResponse> {
    @Override
    public DecisionResult<MoveBackupsResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Node source = ObjectLookup.unambiguousNode(pending, node);
        if (source.getAvailability() != Node.Availability.DRAIN) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "node " + source.getName() + " is not drained, so it would get further backups");
        }
        MoveBackupsResponse.Builder response = MoveBackupsResponse.newBuilder();
        response.addAllWarnings(BackupMoves.findJoiningTheirVolumes(pending, source).values());
        List<Mutation> mutations = new ArrayList<>();
        for (NamedObject record : BackupRecords.all(pending)) {
            VolumeBackups.Builder backups = record.getVolumeBackups().toBuilder();
            new BackupMoves(pending, record.getName(), backups, nowMillis).request(source);
            if (!backups.build().equals(record.getVolumeBackups())) {
                mutations.add(SetBackupPolicy.put(record.toBuilder().setVolumeBackups(backups).build()));
            }
            if (BackupNodes.named(pending, backups.getPolicy().getNode()).equals(Optional.of(source))) {
                response.addWarnings("further backups of volume " + record.getName() + " need " + source.getName()
                        + ": change its --backup-node");
            }
        }
        return new DecisionResult<>(mutations, Optional.empty(),
                response.setIndex(NextState.index(pending, mutations)).build());
    }
}
