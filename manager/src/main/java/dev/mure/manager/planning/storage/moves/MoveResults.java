package dev.mure.manager.planning.storage.moves;

import dev.mure.manager.planning.storage.backups.BackupChecks;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeRestore;
import dev.mure.v1.VolumeResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Records the result of a move's step. The planner draws the consequences. */
public final class MoveResults {

    private static final ExponentialBackoff BACKOFF =
            new ExponentialBackoff(Duration.ofSeconds(1), Duration.ofMinutes(1));
    /** Enough for about five minutes of retries. */
    private static final int MAX_FAILURES = 10;
    /** The tasks are stopped during the last pass, so the move gives up early. */
    private static final int MAX_FAILURES_WHILE_STOPPED = 3;

    private static final int FAILURES_BEFORE_FALLBACK = 3;

    private MoveResults() {}

    /** Returns the objects that the result changes. */
    public static List<NamedObject> record(ClusterState state, String nodeId, VolumeResult result, long nowMillis) {
        for (NamedObject object : VolumeMoves.active(state)) {
            VolumeMove move = object.getVolumeMove();
            if (!VolumeMoves.awaitsResults(move) || move.getCancelling() || move.getRetryClockMillis() != 0) {
                continue;
            }
            for (String volume : move.getVolumesList()) {
                if (MoveOrders.stepOrderId(object, volume).equals(result.getOrderId())
                        && VolumeMoves.executingNodeId(move, volume).equals(nodeId)
                        && !move.getDoneVolumesList().contains(volume)) {
                    if (result.getError().isEmpty()) {
                        return succeeded(state, object, volume, result);
                    }
                    List<NamedObject> updated = new ArrayList<>(List.of(failed(object, volume, result, nowMillis)));
                    if (result.getDamaged()) {
                        withDamage(state, VolumeMoves.restore(move, volume), result, nowMillis).ifPresent(updated::add);
                    }
                    return List.copyOf(updated);
                }
            }
        }
        return List.of();
    }

    private static List<NamedObject> succeeded(ClusterState state, NamedObject object, String volume,
            VolumeResult result) {
        VolumeMove.Builder move = object.getVolumeMove().toBuilder().addDoneVolumes(volume);
        move.setLongestPassMillis(Math.max(move.getLongestPassMillis(), StateTime.millis(result.getDuration())));
        List<NamedObject> updated = new ArrayList<>();
        String setAside = MoveOrders.setAsideName(move, volume);
        if (result.getSetAside() && !move.getSetAsideList().contains(setAside)) {
            move.addSetAside(setAside);
            updated.add(VolumeRecords.unused(setAside, move.getTargetNodeId()));
        }
        if (move.getPhase() == VolumeMove.Phase.COPYING && !move.hasRestore()) {
            state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                    .ifPresent(record -> updated.add(VolumeRecords.withMarker(record, move.getSourceNodeId())));
        }
        updated.add(object.toBuilder().setVolumeMove(move).build());
        return updated;
    }

    private static Optional<NamedObject> withDamage(ClusterState state, VolumeRestore restore, VolumeResult result,
            long nowMillis) {
        NamedObject.Builder record = BackupRecords.findOrCreate(state, restore.getVolume()).toBuilder();
        VolumeBackups.Builder backups = record.getVolumeBackupsBuilder();
        if (BackupLocations.find(backups, BackupLocations.key(restore)).isEmpty()) {
            return Optional.empty();
        }
        new BackupChecks(state, backups, nowMillis).recordDamageElsewhere(restore.getVolume(),
                BackupLocations.findOrAdd(backups, BackupLocations.key(restore)), result.getError());
        return Optional.of(record.build());
    }

    private static NamedObject failed(NamedObject object, String volume, VolumeResult result, long nowMillis) {
        VolumeMove.Builder move = object.getVolumeMove().toBuilder().setMessage(result.getError());
        move.setFailures(move.getFailures() + 1);
        if (move.getPhase() == VolumeMove.Phase.EXTRACTING
                && (!result.getRetryable() || move.getFailures() >= FAILURES_BEFORE_FALLBACK)
                && VolumeMoves.fallBack(move, volume, result.getError())) {
            return object.toBuilder().setVolumeMove(move).build();
        }
        int limit = move.getPhase() == VolumeMove.Phase.FINISHING ? MAX_FAILURES_WHILE_STOPPED : MAX_FAILURES;
        // After the switch only the target has the current data, so giving up would not help.
        if (move.getPhase() == VolumeMove.Phase.SWITCHED || (result.getRetryable() && move.getFailures() < limit)) {
            move.setRetryClockMillis(nowMillis + BACKOFF.delay(move.getFailures() - 1).toMillis());
        } else {
            move.setCancelling(true);
        }
        return object.toBuilder().setVolumeMove(move).build();
    }
}
