package dev.mure.manager.planning.storage.backups;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupLocationOrBuilder;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.BackupProblem;
import dev.mure.v1.BackupVerification;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsOrBuilder;
import dev.mure.v1.VolumeResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/** Decides what a backup reads back, and records what checks have found, in a draft of a volume's record. */
public record BackupChecks(ClusterState state, VolumeBackups.Builder backups, long nowMillis) {

    /** One part of a repository's data is due each day. */
    static final int PART_COUNT = 30;

    private static final long DAY_SECONDS = Duration.ofDays(1).toSeconds();

    /** Returns the parts of the data that the run in progress reads: those of the days since the last reading. */
    static List<Integer> dueParts(VolumeBackupsOrBuilder backups, BackupLocationOrBuilder location) {
        BackupPolicy policy = backups.getRun().getPolicy();
        boolean byDefault = location.getDestination().getS3().isEmpty() || backups.getReadsBackInS3();
        if (!(policy.hasReadBack() ? policy.getReadBack() : byDefault)) {
            return List.of();
        }
        long today = runStart(backups).getSeconds() / DAY_SECONDS;
        long lastDay = location.getVerification().getPartsReadAt().getSeconds() / DAY_SECONDS;
        long days = lastDay == 0 || lastDay > today ? 1 : Math.min(today - lastDay, PART_COUNT);
        return LongStream.range(0, days).mapToObj(ago -> Math.floorMod(today - ago, PART_COUNT) + 1).toList();
    }

    private static Timestamp runStart(VolumeBackupsOrBuilder backups) {
        return backups.getStatus().getRunsList().getLast().getStartedAt();
    }

    /** Records that a repository has passed the checks of the run in progress. */
    void recordChecked(BackupLocation.Builder location) {
        int parts = dueParts(backups, location).size();
        BackupVerification.Builder verification = location.getVerificationBuilder().setCheckedAt(now());
        if (parts > 0) {
            verification.setPartsReadAt(runStart(backups));
        }
        if (parts == PART_COUNT) {
            verification.setAllReadAt(now());
        }
    }

    /** Records that a destination has a sound backup again. It also stands in for those that the policy lacks. */
    void recordSoundBackup(BackupDestination destination) {
        List<String> others = BackupRecords.runPolicy(backups).getDestinationsList().stream()
                .map(BackupDestination::getS3).filter(s3 -> !s3.equals(destination.getS3())).toList();
        for (BackupLocation.Builder location : backups.getLocationsBuilderList()) {
            if (location.hasDamage() && !others.contains(location.getDestination().getS3())) {
                location.getDamageBuilder().setReplaced(true);
            }
        }
    }

    void recordDamage(BackupLocation.Builder location, String message) {
        if (!location.hasDamage()) {
            String node = location.getNodeId().isEmpty()
                    ? ""
                    : "on " + VolumeMoves.nodeName(state, location.getNodeId()) + ", ";
            location.getDamageBuilder().setSince(now()).setMessage(BackupAttempts.shorten(node + message));
        }
    }

    /** Records damage that no backup has found. An attempt in progress may be about to use that repository. */
    public void recordDamageElsewhere(String volume, BackupLocation.Builder location, String message) {
        BackupAttempts attempts = new BackupAttempts(state, volume, backups, nowMillis);
        if (!location.hasDamage() && attempts.isInProgress()) {
            attempts.withdraw("a repository is damaged");
        }
        recordDamage(location, message);
    }

    /** Records the result of a user's request to read all data. A repository that passes is sound again. */
    void finishVerification(String volume, BackupLocation.Builder location, VolumeResult result) {
        endVerification(location, result.getDamaged() ? "" : result.getError());
        if (result.getDamaged()) {
            recordDamageElsewhere(volume, location, result.getError());
        } else if (result.getError().isEmpty()) {
            location.clearDamage().getVerificationBuilder().setCheckedAt(now()).setPartsReadAt(now())
                    .setAllReadAt(now());
        }
    }

    /** Ends the verifications whose node is lost. */
    void checkNodes() {
        for (BackupLocation.Builder location : backups.getLocationsBuilderList()) {
            if (isVerifying(location)) {
                state.node(location.getVerification().getNodeId()).map(VolumeMoves::findTransferProblem)
                        .orElse(Optional.of("its node was removed"))
                        .ifPresent(problem -> endVerification(location, problem));
            }
        }
    }

    public static boolean isVerifying(BackupLocationOrBuilder location) {
        return !location.getVerification().getOrderId().isEmpty();
    }

    public static void endVerification(BackupLocation.Builder location, String error) {
        location.getVerificationBuilder().clearOrderId().clearNodeId().setError(BackupAttempts.shorten(error));
    }

    /** Returns the problem of the first damaged repository that no sound backup has followed. */
    Optional<BackupProblem> findProblem() {
        return backups.getLocationsList().stream().filter(BackupLocation::hasDamage).map(BackupLocation::getDamage)
                .filter(damage -> !damage.getReplaced()).findFirst()
                .map(damage -> BackupProblem.newBuilder().setDamaged(true).setMessage(damage.getMessage())
                        .setSince(damage.getSince()).build());
    }

    private Timestamp now() {
        return StateTime.wallTime(state, nowMillis);
    }
}
