package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.backups.BackupPreconditions;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.backups.BackupSecrets;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackUpVolumeResponse;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeBackups;
import java.util.List;
import java.util.Optional;

/** Starts a backup at a user's request. A volume that never had a policy gets the default one. */
public record BackUpVolume(String volume) implements Decision<BackUpVolumeResponse> {

    @Override
    public DecisionResult<BackUpVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        VolumeViews.find(pending, volume);
        NamedObject.Builder record = BackupRecords.findOrCreate(pending, volume).toBuilder();
        VolumeBackups.Builder backups = record.getVolumeBackupsBuilder();
        if (backups.getRun().getReplacesLost() || backups.getRun().getJoined()) {
            // The user could not know of that run, so the requested one takes its place.
            backups.clearRun();
        } else if (ScheduledRuns.isRunning(backups.getStatus())) {
            // Waiting for that one would report a snapshot from before the request.
            String reason = backups.getRun().getMessage();
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "a backup of volume " + volume + " is in progress"
                            + (reason.isEmpty() ? "" : " (" + reason + ")") + ": retry when it has ended");
        }
        BackUpVolumeResponse.Builder response = BackUpVolumeResponse.newBuilder();
        if (!backups.hasPolicy()) {
            if (backups.getLocationsList().stream().anyMatch(BackUpVolume::hasHistory)) {
                backups.setEndedPolicy(endedPolicy(pending, backups.build(), response)).getRunBuilder()
                        .setWithoutPolicy(true);
                response.addWarnings("the backup policy of volume " + volume + " has ended, so no snapshot is removed");
            } else {
                backups.clearEndedPolicy().setPolicy(BackupPolicies.complete(BackupPolicy.getDefaultInstance()));
            }
            List<String> problems = BackupPreconditions.predict(pending, volume, backups.build());
            if (!problems.isEmpty()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "volume " + volume + " cannot be backed up: " + problems.getFirst());
            }
        }
        backups.setStatus(ScheduledRuns.force(backups.getStatus(), StateTime.wallTime(pending, nowMillis)));
        List<Mutation> mutations = List.of(SetBackupPolicy.put(record.build()));
        return new DecisionResult<>(mutations, Optional.empty(), response
                .setRun(backups.getStatus().getRunsList().getLast().getNumber())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    private static boolean hasHistory(BackupLocation location) {
        return location.getRun() > 0 && !BackupRecords.isDeleting(location);
    }

    /** Returns the ended policy without the destinations whose secrets are gone. */
    private static BackupPolicy endedPolicy(ClusterState state, VolumeBackups backups,
            BackUpVolumeResponse.Builder response) {
        BackupPolicy.Builder policy = backups.getEndedPolicy().toBuilder().clearDestinations();
        for (BackupDestination destination : backups.getEndedPolicy().getDestinationsList()) {
            BackupSecrets.findProblem(state, destination).ifPresentOrElse(
                    problem -> response.addWarnings(destination.getS3() + " is left out: " + problem),
                    () -> policy.addDestinations(destination));
        }
        return BackupPolicies.complete(policy.build());
    }
}
