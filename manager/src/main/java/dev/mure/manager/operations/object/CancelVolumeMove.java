package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.storage.backups.BackupChecks;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.CancelVolumeMoveResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Cancels the move or restore of a volume, whose tasks the planner then withdraws, or else its backup. */
public record CancelVolumeMove(String name) implements Decision<CancelVolumeMoveResponse> {

    private static final String REASON = "a user cancelled it";

    @Override
    public DecisionResult<CancelVolumeMoveResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Optional<NamedObject> move = VolumeMoves.active(pending, name);
        Stream<NamedObject> cancelled = move.isPresent()
                ? Stream.of(cancelMove(pending, move.get()))
                : Stream.concat(Stream.of(cancelBackup(pending, nowMillis)), cancelRestOfGroup(pending, nowMillis));
        List<Mutation> mutations = cancelled.map(SetBackupPolicy::put).toList();
        return new DecisionResult<>(mutations, Optional.empty(),
                CancelVolumeMoveResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }

    private NamedObject cancelMove(ClusterState pending, NamedObject object) throws RejectedException {
        VolumeMove move = object.getVolumeMove();
        if (move.getPhase() == VolumeMove.Phase.SWITCHED) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "it is too late to cancel: "
                    + VolumeMoves.nodeName(pending, move.getTargetNodeId()) + " has taken over volume " + name
                    + "; if that does not finish, see 'mure explain'");
        }
        return object.toBuilder()
                .setVolumeMove(move.toBuilder().setCancelling(true).setCancelledByUser(true).setMessage(REASON))
                .build();
    }

    /** Ends the run, the verifications and the moves of repositories. The policy stays. */
    private NamedObject cancelBackup(ClusterState pending, long nowMillis) throws RejectedException {
        NamedObject current = BackupRecords.findOrCreate(pending, name);
        VolumeBackups.Builder backups = current.getVolumeBackups().toBuilder();
        interruptRun(pending, backups, nowMillis);
        for (BackupLocation.Builder location : backups.getLocationsBuilderList()) {
            if (BackupChecks.isVerifying(location)) {
                BackupChecks.endVerification(location, REASON);
            }
            if (location.hasMove()) {
                location.clearMove().setMoveError(REASON);
            }
        }
        if (backups.build().equals(current.getVolumeBackups())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume "
                    + ObjectLookup.formatReference(name) + " is not being moved, restored, backed up or verified");
        }
        return current.toBuilder().setVolumeBackups(backups).build();
    }

    /** The other volumes would pause the tasks all the same, and their retries would start this one's run again. */
    private Stream<NamedObject> cancelRestOfGroup(ClusterState pending, long nowMillis) {
        return BackupRecords.findOrCreate(pending, name).getVolumeBackups().getRun().getGroup().getVolumesList()
                .stream()
                .filter(volume -> !volume.equals(name))
                .flatMap(volume -> BackupRecords.find(pending, volume).stream())
                .filter(record -> record.getVolumeBackups().hasRun())
                .map(record -> {
                    NamedObject.Builder next = record.toBuilder();
                    interruptRun(pending, next.getVolumeBackupsBuilder(), nowMillis);
                    return next.build();
                });
    }

    private static void interruptRun(ClusterState pending, VolumeBackups.Builder backups, long nowMillis) {
        if (ScheduledRuns.isRunning(backups.getStatus())) {
            backups.clearRun().setStatus(ScheduledRuns.end(backups.getStatus(), ScheduledRun.State.INTERRUPTED, REASON,
                    StateTime.wallTime(pending, nowMillis)));
        }
    }
}
