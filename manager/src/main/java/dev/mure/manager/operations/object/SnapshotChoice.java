package dev.mure.manager.operations.object;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.docker.text.ByteSize;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.RepositorySnapshots;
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
import java.util.stream.Stream;

/**
 * Chooses the snapshot from which one volume is restored.
 *
 * @param repositories the snapshots that agents have just listed
 * @param prefix the beginning of the requested id; empty for the newest
 * @param foreign true if the user has named the place, which may have another cluster's snapshots
 */
record SnapshotChoice(String volume, List<RepositorySnapshots> repositories, String prefix, boolean foreign) {

    private static final int MAX_OTHER_SERIES = 3;

    /** A snapshot in one location. */
    record Copy(RepositorySnapshots repository, VolumeSnapshot snapshot) {}

    /** Returns all snapshots, newest first. Of those of one backup, a sound one in the cluster comes first. */
    List<Copy> all() {
        List<Copy> copies = new ArrayList<>();
        for (RepositorySnapshots repository : repositories) {
            repository.getSnapshotsList().forEach(snapshot -> copies.add(new Copy(repository, snapshot)));
            // An extraction has a longer timeout than a listing.
            if (repository.getTimedOut() && repository.getLocation().hasNewest() && (!foreign || !prefix.isEmpty())) {
                copies.add(new Copy(repository, repository.getLocation().getNewest()));
            }
        }
        copies.sort(Comparator.comparing((Copy copy) -> copy.snapshot.getTime(), Timestamps.comparator())
                .thenComparing(copy -> !copy.repository.getLocation().hasDamage())
                .thenComparing(copy -> !copy.repository.getLocation().getNodeId().isEmpty()).reversed());
        return copies;
    }

    List<Copy> candidates() {
        return all().stream().filter(copy -> copy.snapshot.getId().startsWith(prefix)).toList();
    }

    Copy choose(Timestamp now) throws RejectedException {
        List<Copy> copies = candidates();
        if (copies.isEmpty()) {
            return repositories.stream().filter(repository -> repository.getTimedOut() && prefix.matches("[0-9a-f]+"))
                    .findFirst().map(slow -> new Copy(slow, VolumeSnapshot.newBuilder().setId(prefix).build()))
                    .orElseThrow(this::notFound);
        }
        if (prefix.isEmpty()) {
            return chooseNewest(copies, now);
        }
        RequestChecks.require(copies.stream().map(copy -> copy.snapshot.getId()).distinct().count() == 1,
                "snapshot " + ObjectLookup.formatReference(prefix) + " is ambiguous: give more of its id");
        return copies.getFirst();
    }

    private RejectedException notFound() {
        String missing =
                "found no " + (prefix.isEmpty() ? "backup" : "snapshot " + ObjectLookup.formatReference(prefix))
                        + " of volume " + volume;
        if (!unreadable(repositories).isEmpty()) {
            return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    missing + ": " + String.join("; ", unreadable(repositories)));
        }
        String places = repositories.stream().map(repository -> BackupPolicies.describe(repository.getLocation()))
                .collect(Collectors.joining(" or "));
        return new RejectedException(RejectedException.Kind.NOT_FOUND, missing + " at " + places
                + (foreign && all().isEmpty()
                        ? ": each volume has a directory there; that of a stack's volume is STACK_" + volume
                        : ""));
    }

    /** Takes no other cluster's snapshot in place of this one's, and no older one in place of the last backup. */
    private Copy chooseNewest(List<Copy> copies, Timestamp now) throws RejectedException {
        Optional<BackupLocation> last =
                BackupRecords.newest(repositories.stream().map(RepositorySnapshots::getLocation).toList());
        if (last.isEmpty() || foreign) {
            Copy newest = copies.getFirst();
            requireNoneHidden(newest);
            if (last.isPresent() && isOlder(newest, last.get().getNewest())) {
                throw lastBackupUnreadable(last.get(), newest);
            }
            requireContinuedSeries(newest);
            return newest;
        }
        VolumeSnapshot saved = last.get().getNewest();
        // A wrong clock may have dated an earlier snapshot in the future.
        long latest = Math.max(saved.getTime().getSeconds(), now.getSeconds());
        Copy best = copies.stream().filter(copy -> copy.snapshot.getSeries().equals(saved.getSeries())
                && copy.snapshot.getTime().getSeconds() <= latest)
                .findFirst().orElse(copies.getFirst());
        if (!best.snapshot.getSeries().equals(saved.getSeries()) || isOlder(best, saved)) {
            throw lastBackupUnreadable(last.get(), best);
        }
        if (last.get().getRun() == 0) {
            requireNoneHidden(best); // The record has only the snapshot that was restored from another cluster.
        }
        return best;
    }

    private static boolean isOlder(Copy copy, VolumeSnapshot other) {
        return copy.snapshot.getTime().getSeconds() < other.getTime().getSeconds();
    }

    /** Without a record of the last backup, whatever cannot be read may be newer, unless it has been succeeded. */
    private void requireNoneHidden(Copy newest) throws RejectedException {
        BackupLocation chosen = newest.repository.getLocation();
        List<String> errors = unreadable(repositories.stream()
                .filter(repository -> !BackupLocations.isSamePlace(repository.getLocation(), chosen)
                        || repository.getLocation().getRepositoryNumber() >= chosen.getRepositoryNumber())
                .toList());
        if (!errors.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "the newest backup of volume "
                    + volume + " is unknown (" + String.join("; ", errors) + "): " + offer(newest));
        }
    }

    private RejectedException lastBackupUnreadable(BackupLocation last, Copy best) {
        String reason = repositories.stream().filter(repository -> repository.getLocation().equals(last))
                .map(RepositorySnapshots::getError).filter(error -> !error.isEmpty()).findFirst()
                .orElse("it is no longer there");
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "cannot read the newest backup of"
                + " volume " + volume + ", from " + time(last.getNewest()) + ", at " + BackupPolicies.describe(last)
                + " ("
                + reason + "): " + offer(best));
    }

    /** Whoever deploys before restoring backs up an empty volume. Older agents record only its size. */
    private void requireContinuedSeries(Copy newest) throws RejectedException {
        List<Copy> others = otherSeries(newest);
        if (!others.isEmpty() && (newest.snapshot.getStartedEmpty()
                || newest.snapshot.getSizeBytes() * 10 < others.getFirst().snapshot.getSizeBytes())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume " + volume
                    + " has several series of backups, and the newest began empty; choose one: "
                    + Stream.concat(Stream.of(newest), others.stream()).map(SnapshotChoice::offer)
                            .collect(Collectors.joining("; ")));
        }
    }

    /** Returns the newest snapshot of each other series. */
    private List<Copy> otherSeries(Copy chosen) {
        Set<String> seen = new HashSet<>(Set.of(chosen.snapshot.getSeries()));
        List<Copy> others = new ArrayList<>();
        for (Copy copy : candidates()) {
            if (seen.add(copy.snapshot.getSeries()) && others.size() < MAX_OTHER_SERIES) {
                others.add(copy);
            }
        }
        return others;
    }

    /** Returns the restore of a copy, with the same backup's other copies as its alternatives. */
    VolumeRestore restore(Copy chosen) {
        VolumeRestore.Builder restore = VolumeRestore.newBuilder()
                .setVolume(volume)
                .setDestination(chosen.repository.getLocation().getDestination())
                .setRepositoryNumber(chosen.repository.getLocation().getRepositoryNumber())
                .setSnapshotId(chosen.snapshot.getId())
                .setNodeId(chosen.repository.getReaderNodeId());
        if (chosen.snapshot.hasTime()) {
            restore.setSnapshotTime(chosen.snapshot.getTime());
        }
        for (Copy other : all()) {
            if (!other.repository.equals(chosen.repository)
                    && other.snapshot.getTime().equals(chosen.snapshot.getTime())
                    && other.snapshot.getSeries().equals(chosen.snapshot.getSeries())) {
                restore.addAlternativesBuilder()
                        .setDestination(other.repository.getLocation().getDestination())
                        .setRepositoryNumber(other.repository.getLocation().getRepositoryNumber())
                        .setSnapshotId(other.snapshot.getId())
                        .setNodeId(other.repository.getReaderNodeId());
            }
        }
        return restore.build();
    }

    List<String> warnings(Copy chosen) {
        List<String> warnings = new ArrayList<>(unreadable(repositories));
        String snapshot = "snapshot " + BackupPolicies.shortId(chosen.snapshot.getId());
        if (chosen.repository.getLocation().hasDamage()) {
            warnings.add(snapshot + " is in a damaged repository: the restore fails if it needs what is lost");
        }
        if (chosen.snapshot.getBeforeFailed()) {
            warnings.add("the command before " + snapshot + " failed, so its dump may be incomplete");
        }
        if (chosen.snapshot.getUnpaused()) {
            warnings.add(snapshot + " was taken without a pause, so its files may be of different moments: a database"
                    + " may be corrupt on them, and must be loaded from its dump");
        }
        for (Copy other : otherSeries(chosen)) {
            warnings.add(
                    "there are also backups by another cluster, or of an earlier volume " + volume + ": "
                            + offer(other));
        }
        return warnings;
    }

    private static String offer(Copy copy) {
        long size = copy.snapshot.getSizeBytes();
        return "--snapshot " + BackupPolicies.shortId(copy.snapshot.getId()) + " restores the one from "
                + time(copy.snapshot) + (size == 0 ? "" : " (" + ByteSize.format(size) + ")");
    }

    private static Instant time(VolumeSnapshot snapshot) {
        return Instant.ofEpochSecond(snapshot.getTime().getSeconds());
    }

    private static List<String> unreadable(List<RepositorySnapshots> repositories) {
        return repositories.stream().filter(repository -> !repository.getError().isEmpty())
                .map(repository -> "cannot read the backups at " + BackupPolicies.describe(repository.getLocation())
                        + ": " + repository.getError())
                .toList();
    }
}
