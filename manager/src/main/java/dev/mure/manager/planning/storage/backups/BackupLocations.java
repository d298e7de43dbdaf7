package dev.mure.manager.planning.storage.backups;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupLocationOrBuilder;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsOrBuilder;
import dev.mure.v1.VolumeRestore;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds the repositories in a volume's record. A <em>place</em> is a bucket, or the disk of one node. It has several
 * numbered repositories once one was damaged.
 */
public final class BackupLocations {

    private BackupLocations() {}

    /** @param nodeId the node that runs restic */
    static BackupLocation key(BackupDestination destination, String nodeId, int number) {
        return BackupLocation.newBuilder().setDestination(destination)
                .setNodeId(destination.getS3().isEmpty() ? nodeId : "").setRepositoryNumber(number).build();
    }

    public static BackupLocation key(VolumeRestore restore) {
        return key(restore.getDestination(), restore.getNodeId(), restore.getRepositoryNumber());
    }

    public static boolean isSamePlace(BackupLocationOrBuilder first, BackupLocationOrBuilder second) {
        return first.getDestination().getS3().equals(second.getDestination().getS3())
                && first.getNodeId().equals(second.getNodeId());
    }

    private static boolean isSame(BackupLocationOrBuilder first, BackupLocationOrBuilder second) {
        return isSamePlace(first, second) && first.getRepositoryNumber() == second.getRepositoryNumber();
    }

    public static Optional<BackupLocation> find(VolumeBackupsOrBuilder backups, BackupLocation key) {
        return backups.getLocationsList().stream().filter(location -> isSame(location, key)).findFirst();
    }

    public static BackupLocation.Builder findOrAdd(VolumeBackups.Builder backups, BackupLocation key) {
        for (BackupLocation.Builder location : backups.getLocationsBuilderList()) {
            if (isSame(location, key)) {
                return location;
            }
        }
        return backups.addLocationsBuilder().mergeFrom(key);
    }

    /** True if the place has no repository with a higher number. */
    public static boolean isLast(List<BackupLocation> locations, BackupLocation location) {
        return locations.stream().noneMatch(
                other -> isSamePlace(other, location) && other.getRepositoryNumber() > location.getRepositoryNumber());
    }

    /** Returns the repository that takes the next backup: the place's last, or a new one if that is unusable. */
    public static BackupLocation next(VolumeBackupsOrBuilder backups, BackupDestination destination, String nodeId) {
        BackupLocation first = key(destination, nodeId, 0);
        BackupLocation last = backups.getLocationsList().stream().filter(location -> isSamePlace(location, first))
                .max(Comparator.comparingInt(BackupLocation::getRepositoryNumber)).orElse(first);
        return last.hasDamage() || BackupRecords.isDeleting(last)
                ? key(destination, nodeId, last.getRepositoryNumber() + 1)
                : last;
    }

    /** Returns what an agent needs to open the repository. */
    public static BackupRepository.Builder repository(ClusterState state, VolumeBackups backups,
            BackupLocation location) {
        return BackupSecrets.repository(state, location.getDestination(), backups.getPassword()).toBuilder()
                .setNumber(location.getRepositoryNumber())
                .setMustExist(find(backups, location).filter(BackupLocation::hasNewest).isPresent());
    }
}
