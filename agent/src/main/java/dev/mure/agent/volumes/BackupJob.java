package dev.mure.agent.volumes;

import dev.mure.features.ProtoTime;
import dev.mure.v1.BackupOrder;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.VolumeFrame;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes one backup order: updates the mirror, and saves, checks and prunes in each repository. */
final class BackupJob {

    private static final Logger log = LoggerFactory.getLogger(BackupJob.class);

    private static final int MAX_LIVE_PASSES = 3;
    /** Another live pass would not shorten the pause after a pass that has copied this little. */
    private static final long FEW_BYTES = 16 << 20;

    private final BackupStore store;
    private final String volume;
    private final BackupOrder order;
    private final VolumeReader reader;
    private final VolumeResult.Builder result = VolumeResult.newBuilder();
    private String beforeError = "";

    BackupJob(BackupStore store, VolumeOrder order, VolumeReader reader) {
        this.store = store;
        this.volume = order.getVolume();
        this.order = order.getBackup();
        this.reader = reader;
    }

    /**
     * Holds no turn during the {@code before} command, so that a hung one delays no other volume. Nor does it hold one
     * while it waits for its group, whose other volumes may need the turn.
     */
    VolumeResult.Builder run() throws IOException, InterruptedException {
        // The first copy comes before the command, so that a dump is not much older than its snapshot.
        Mirror mirror = store.mirror(volume);
        if (mirror.mark().isEmpty() || order.hasGroup()) {
            // More passes follow the command, but those of a group hold no turn.
            store.inTurn(() -> catchUpMakingRoom(order.hasGroup() ? FEW_BYTES : Long.MAX_VALUE));
        }
        VolumeFrame before = reader.runBefore();
        beforeError = before.getBeforeError();
        if (!before.getBeforeWarning().isEmpty()) {
            result.addWarnings(before.getBeforeWarning());
        }
        if (order.hasGroup()) {
            // The others' mirrors would get old while this one waited for a turn.
            VolumeSnapshot snapshot = copyOneMoment(mirror, before);
            store.inTurn(() -> save(mirror, snapshot));
        } else {
            store.inTurn(() -> save(mirror, copyOneMoment(mirror, before)));
        }
        if (!beforeError.isEmpty()) {
            result.setError(beforeError + "; the snapshot may lack its output, so no older one was removed");
        }
        return result;
    }

    /** Brings the mirror to the state of one moment, and describes its snapshot. */
    private VolumeSnapshot copyOneMoment(Mirror mirror, VolumeFrame before) throws IOException, InterruptedException {
        catchUpMakingRoom(FEW_BYTES);
        // Without its command, a backup is consistent only if the tasks stay stopped.
        VolumeReader.Pass last =
                reader.pass(before.hasFinished() ? VolumePassRequest.Kind.PAUSED : VolumePassRequest.Kind.STOPPED);
        result.setPause(ProtoTime.toProto(last.pause()));
        return VolumeSnapshot.newBuilder()
                .setTime(ProtoTime.toTimestamp(last.time()))
                .setSizeBytes(TreeSize.of(mirror.data(), ToolProcess.Check.NONE).getSizeBytes())
                .setSeries(order.getSeries())
                .setManual(order.getManual())
                .setStartedEmpty(order.getStartedEmpty())
                .setUnpaused(last.changing())
                .setBeforeFailed(!beforeError.isEmpty())
                .setMoment(last.moment())
                .addAllGroupVolumes(order.getGroup().getVolumesList())
                .addAllJoinedVolumes(order.getGroup().getJoinedVolumesList())
                .build();
    }

    private void save(Mirror mirror, VolumeSnapshot snapshot) throws InterruptedException {
        for (BackupRepository repository : order.getRepositoriesList()) {
            result.addSnapshots(backUpTo(repository, mirror, snapshot));
        }
    }

    private void catchUpMakingRoom(long fewBytes) throws IOException, InterruptedException {
        try {
            catchUp(fewBytes);
        } catch (VolumeException e) {
            Optional<BackupRepository> local =
                    order.getRepositoriesList().stream().filter(repository -> repository.getS3().isEmpty()).findAny();
            if (!e.is(VolumeException.Kind.NO_SPACE) || local.isEmpty()
                    || !makeRoom(store.restic(volume, local.get()))) {
                throw e;
            }
            catchUp(fewBytes);
        }
    }

    /** Runs live passes until one copies few bytes. One may fail because a file shrinks while it is read. */
    private void catchUp(long fewBytes) throws IOException, InterruptedException {
        long previous = Long.MAX_VALUE;
        for (int pass = 1; pass <= MAX_LIVE_PASSES; pass++) {
            try {
                long changed = reader.pass(VolumePassRequest.Kind.LIVE).changedBytes();
                if (changed <= fewBytes || changed > previous / 2) {
                    return;
                }
                previous = changed;
            } catch (VolumeException e) {
                if (!e.isRetryable() || pass == MAX_LIVE_PASSES) {
                    throw e;
                }
            }
        }
    }

    private SnapshotResult.Builder backUpTo(BackupRepository repository, Mirror mirror, VolumeSnapshot snapshot)
            throws InterruptedException {
        SnapshotResult.Builder outcome = SnapshotResult.newBuilder().setRepositoryNumber(repository.getNumber());
        try {
            Restic restic = new Restic(store.restic(volume, repository).catalog().current());
            outcome.setRepositoryNumber(restic.number());
            String id = saveMakingRoom(restic, mirror, snapshot);
            // Neither takes a lock, and both spend most of their time on deriving the key.
            Future<List<VolumeSnapshot>> listing = ToolProcess.background(() -> listSeries(restic));
            Optional<IOException> failedCheck = check(restic);
            List<VolumeSnapshot> series = ToolProcess.await(listing, ToolProcess.Check.NONE);
            VolumeSnapshot saved = restic.find(series, id);
            outcome.setSnapshot(saved);
            int index = series.indexOf(saved);
            if (index > 0 && Retention.hasShrunk(series.get(index - 1), saved)) {
                outcome.setShrunkFrom(series.get(index - 1));
            }
            if (failedCheck.isPresent()) {
                throw failedCheck.get();
            }
            outcome.setChecked(true);
            // A wrong clock may have dated other snapshots later than this one.
            List<VolumeSnapshot> expired = expired(series).stream().filter(other -> !other.equals(saved)).toList();
            if (!expired.isEmpty()) {
                restic.prune(expired);
            }
        } catch (IOException e) {
            recordFailure(outcome, VolumeException.of(e));
        }
        return outcome;
    }

    private static Optional<IOException> check(Restic restic) throws InterruptedException {
        try {
            restic.checks().checkDueParts();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(e);
        }
    }

    private void recordFailure(SnapshotResult.Builder outcome, VolumeException failure) {
        String notPruned = "old snapshots were not removed: " + failure.reason();
        if (failure.is(VolumeException.Kind.DAMAGED)) {
            outcome.setDamaged(true).clearChecked().setError(failure.reason());
        } else if (!outcome.getChecked()) {
            outcome.setRetryable(failure.isRetryable())
                    .setError((outcome.hasSnapshot() ? "the snapshot could not be checked: " : "") + failure.reason());
        } else if (failure.isRetryable()) {
            result.addWarnings(notPruned); // The backup is sound, and the next one removes them.
        } else {
            outcome.setError(notPruned);
        }
    }

    private String saveMakingRoom(Restic restic, Mirror mirror, VolumeSnapshot snapshot)
            throws IOException, InterruptedException {
        for (int attempt = 1;; attempt++) {
            try {
                return restic.backUp(mirror.data(), snapshot);
            } catch (VolumeException e) {
                if (!e.is(VolumeException.Kind.NO_SPACE) || !restic.isLocal()) {
                    throw e;
                }
                // After the last attempt, this removes what it has written.
                if (!makeRoom(restic) || attempt == 2) {
                    throw VolumeException.permanent(e.reason() + "; free some, or lower --backup-keep");
                }
            }
        }
    }

    /** Applies the retention ahead of the new snapshot. Returns false if the repository could not be pruned. */
    private boolean makeRoom(Restic restic) throws InterruptedException {
        try {
            restic.checks().checkStructure();
            restic.prune(expired(listSeries(restic)));
            return true;
        } catch (IOException e) {
            log.warn("Volume {}: cannot prune its backups: {}", volume, VolumeException.of(e).reason());
            return false;
        }
    }

    private List<VolumeSnapshot> listSeries(Restic restic) throws IOException, InterruptedException {
        return restic.catalog().list().stream().filter(snapshot -> snapshot.getSeries().equals(order.getSeries()))
                .toList();
    }

    private List<VolumeSnapshot> expired(List<VolumeSnapshot> series) {
        return beforeError.isEmpty()
                ? Retention.expired(series, order.getKeep(), order.getCompleteMoment(), Instant.now())
                : List.of();
    }
}
