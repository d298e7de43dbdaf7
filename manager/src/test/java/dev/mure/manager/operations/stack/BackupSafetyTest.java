package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.operations.object.BackUpVolume;
import dev.mure.manager.operations.object.CancelVolumeMove;
import dev.mure.manager.operations.object.RemoveVolumeBackups;
import dev.mure.manager.operations.object.RestoreVolume;
import dev.mure.manager.operations.object.VerifyVolumeBackups;
import dev.mure.manager.planning.notifications.NotifiedScenario;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupOrder;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.BackupRetention;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RemoveVolumeBackupsRequest;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the managers verify backups, deal with damage, and protect a volume's history. */
class BackupSafetyTest extends BackupFixture {

    private BackupOrder order() {
        return orders("n2").getLast().getBackup();
    }

    private SnapshotResult.Builder sound(int index) {
        return SnapshotResult.newBuilder().setChecked(true)
                .setRepositoryNumber(order().getRepositories(index).getNumber())
                .setSnapshot(VolumeSnapshot.newBuilder().setId("snap" + ++lastId).setSeries(order().getSeries())
                        .setTime(StateTime.wallTime(stack.state(), cluster.now())));
    }

    private void finish(SnapshotResult.Builder... results) {
        VolumeResult.Builder result = VolumeResult.newBuilder();
        List.of(results).forEach(result::addSnapshots);
        report("n2", result);
    }

    /** Returns the order of a backup that succeeds everywhere. */
    private BackupOrder backUpSoundly() throws RejectedException {
        backUp();
        BackupOrder order = order();
        finish(IntStream.range(0, order.getRepositoriesCount()).mapToObj(this::sound)
                .toArray(SnapshotResult.Builder[]::new));
        return order;
    }

    private void verify() throws RejectedException {
        stack.decide(new VerifyVolumeBackups("data", () -> "verify" + ++lastId));
    }

    private ScheduledRun lastRun() {
        return backups().getStatus().getRunsList().getLast();
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 24, 7 * 24, 31 * 24})
    void allDataIsReadWithinAboutAMonthAndOnlyOnce(int hoursBetweenBackups) throws Exception {
        backUpSoundly();
        List<Integer> parts = new ArrayList<>();
        for (int hours = 0; hours < 30 * 24; hours += hoursBetweenBackups) {
            cluster.advance(Duration.ofHours(hoursBetweenBackups).toMillis());
            parts.addAll(backUpSoundly().getRepositories(0).getPartsList());
        }

        assertThat(Set.copyOf(parts)).hasSize(30).allMatch(part -> part >= 1 && part <= 30);
        assertThat(parts).hasSizeLessThanOrEqualTo(35);
    }

    @Test
    void anS3PolicyOfAnOlderReleaseReadsNothingBackUntilItOptsIn() throws Exception {
        NamedObject.Builder record = BackupRecords.findOrCreate(stack.state(), "data").toBuilder();
        record.getVolumeBackupsBuilder().setPolicy(BackupPolicies.complete(policy("", "cluster", S3)));
        cluster.put(record.build());
        deploy("db:1", policy("@monthly", "cluster", S3));
        assertThat(backUpSoundly().getRepositoriesList()).map(BackupRepository::getPartsCount).containsExactly(1, 0);

        set(policy("", S3).toBuilder().setReadBack(true).build());
        assertThat(backUpSoundly().getRepositories(0).getPartsCount()).isOne();
    }

    @Test
    void aNewS3PolicyReadsBackUnlessThatIsTurnedOff() throws Exception {
        set(policy("", S3));
        assertThat(backUpSoundly().getRepositories(0).getPartsCount()).isOne();

        set(policy("", "cluster", S3).toBuilder().setReadBack(false).build());
        cluster.advance(Duration.ofDays(2).toMillis());
        assertThat(backUpSoundly().getRepositoriesList()).map(BackupRepository::getPartsCount).containsOnly(0);
    }

    @Test
    void damageIsAProblemUntilItsDestinationHasASoundBackupInANewRepository() throws Exception {
        set(policy("", "cluster", S3));
        backUpSoundly();
        backUp();
        assertThat(order().getRepositoriesList()).allMatch(BackupRepository::getMustExist);
        finish(sound(0), SnapshotResult.newBuilder().setDamaged(true).setError("it has vanished"));
        assertThat(explanation("backup-damaged").getCommand()).isEqualTo("mure volume backup data");

        cluster.leaderChange();
        backUp();
        assertThat(order().getRepositoriesList()).map(BackupRepository::getNumber, BackupRepository::getMustExist)
                .containsExactly(tuple(0, true), tuple(1, false));
        finish(sound(0), SnapshotResult.newBuilder().setRepositoryNumber(1).setError("denied"));
        assertThat(explanation("backup-damaged").getSummary()).endsWith("it has vanished");
        backUpSoundly();

        assertThat(explain()).isEmpty();
        assertThat(view().getLocationsList()).map(BackupPolicies::describe, BackupLocation::hasDamage).containsExactly(
                tuple("node n2", false), tuple("https://s3.test/bucket", true),
                tuple("https://s3.test/bucket/~1", false));
    }

    @Test
    void aDamagedRepositoryIsNotUsedAgainAfterAUserHasRemovedIt() throws Exception {
        set(policy("@monthly", "cluster", S3));
        backUp();
        finish(sound(0), SnapshotResult.newBuilder().setDamaged(true).setError("a pack is missing"));

        stack.decide(new RemoveVolumeBackups(
                RemoveVolumeBackupsRequest.newBuilder().setVolume("data").setDamaged(true).build(), () -> "delete"));

        assertThat(orders("n2")).isEmpty();
        assertThat(backUpSoundly().getRepositoriesList()).map(BackupRepository::getNumber).containsExactly(0, 1);
    }

    @Test
    void aVerificationProvesDamageOnlyWithEvidenceAndCanClearIt() throws Exception {
        backUpSoundly();
        verify();
        report("n2", VolumeResult.newBuilder().setError("locked").setRetryable(true));
        assertThat(explain()).isEmpty();
        assertThat(backups().getLocations(0).getVerification().getError()).isEqualTo("locked");

        backUp();
        verify();
        report("n2", VolumeResult.newBuilder().setError("a pack differs").setDamaged(true));
        assertThat(explanation("backup-damaged").getSummary()).endsWith("on n2, a pack differs");
        assertThat(order().getRepositories(0).getNumber()).as("the attempt that was waiting").isOne();
        stack.decide(new CancelVolumeMove("data"));

        verify();
        report("n2", VolumeResult.newBuilder());
        assertThat(explain()).isEmpty();
        assertThat(backups().getLocations(0).getVerification().hasAllReadAt()).isTrue();
    }

    @Test
    void aVerificationEndsWithItsNode() throws Exception {
        backUpSoundly();
        verify();

        cluster.nodeDown("n2").settle();

        assertThat(backups().getLocations(0).getVerification().getOrderId()).isEmpty();
        assertThat(backups().getLocations(0).getVerification().getError()).isEqualTo("n2 is down");
    }

    @Test
    void onlyTheDestinationWithATemporaryErrorIsTriedAgain() throws Exception {
        set(policy("", "cluster", S3));
        backUp();
        finish(sound(0), SnapshotResult.newBuilder().setError("connection refused").setRetryable(true));
        assertThat(view().getMessage()).isEqualTo("https://s3.test/bucket: connection refused");
        pass(1);
        assertThat(order().getRepositoriesList()).map(BackupRepository::getS3)
                .containsExactly("https://s3.test/bucket");
        finish(sound(0));
        assertThat(lastRun().getState()).isEqualTo(ScheduledRun.State.SUCCEEDED);

        backUp();
        finish(SnapshotResult.newBuilder().setError("full"),
                SnapshotResult.newBuilder().setError("timeout").setRetryable(true));
        pass(1);
        finish(sound(0));
        assertThat(explanation("backup-failed").getSummary()).endsWith("failed: node n2: full");
    }

    @Test
    void aBackupAfterThePolicyHasEndedGoesToItsDestinationsAndPrunesNothing() throws Exception {
        BackupRetention keep = BackupRetention.newBuilder().setMonthly(12).build();
        deploy("db:1", policy("@monthly", "cluster", S3).toBuilder().setKeep(keep).build());
        backUpSoundly();
        stack.decide(new RemoveStack("shop", stack::nextId));
        cluster.settleFor(6_000);

        assertThat(stack.decide(new BackUpVolume("data")).getWarningsList())
                .containsExactly("the backup policy of volume data has ended, so no snapshot is removed");

        assertThat(order().getKeep()).isEqualTo(BackupRetention.getDefaultInstance());
        assertThat(order().getManual()).isTrue();
        finish(sound(0), sound(1));
        assertThat(lastRun().getState()).isEqualTo(ScheduledRun.State.SUCCEEDED);
        assertThat(backups().hasPolicy()).isFalse();
        set(policy("@daily"));
        assertThat(backups().getPolicy().getKeep()).as("a new schedule keeps the retention").isEqualTo(keep);
    }

    @Test
    void aVolumeThatHasShrunkIsOneNotification() throws Exception {
        set(policy("", "cluster", S3));
        NotifiedScenario notified = new NotifiedScenario(cluster, stack::advance);
        VolumeSnapshot before = VolumeSnapshot.newBuilder().setId("0123456789").setSizeBytes(5 << 20)
                .setTime(Timestamps.fromSeconds(1)).build();
        backUp();

        finish(sound(0).setShrunkFrom(before), sound(1).setShrunkFrom(before.toBuilder().setId("other")));

        assertThat(view().getWarningsList()).singleElement().asString().startsWith("volume data shrank from 5MiB");
        assertThat(notified.run(600)).containsExactly("PROBLEM data volume-shrank");
        assertThat(notified.last().getCommand()).isEqualTo("mure volume restore --snapshot 01234567 data");
        backUpSoundly();
        assertThat(view().getWarningsList()).isEmpty();
        assertThat(notified.run(600)).isEmpty();
    }

    @Test
    void aCancelledBackupKeepsItsPolicyAndIsNoProblem() throws Exception {
        set(policy("@hourly"));
        pass(2);
        assertThat(order().getManual()).isFalse();

        stack.decide(new CancelVolumeMove("data"));

        assertThat(orders("n1")).isEmpty();
        assertThat(orders("n2")).isEmpty();
        assertThat(explain()).isEmpty();
        assertThatThrownBy(() -> stack.decide(new CancelVolumeMove("data"))).hasMessageContaining("is not being");
        pass(60);
        assertThat(orders("n2")).hasSize(1);
    }

    @Test
    void noBackupPrunesWhileARestoreIntoANewVolumeReads() throws Exception {
        backUpSoundly();
        backUp();
        BackupLocation location = backups().getLocations(0);
        RepositorySnapshots listed = RepositorySnapshots.newBuilder().setLocation(location).setReaderNodeId("n2")
                .addSnapshots(location.getNewest()).build();

        stack.decide(new RestoreVolume(RestoreVolumeRequest.newBuilder().setVolume("data").setNewVolume("test").build(),
                Map.of("data", List.of(listed)), "r", "admin"));

        assertThat(orders("n2")).noneMatch(VolumeOrder::hasBackup);
        report("n2", VolumeResult.newBuilder());
        assertThat(orders("n2")).anyMatch(VolumeOrder::hasBackup);
    }
}
