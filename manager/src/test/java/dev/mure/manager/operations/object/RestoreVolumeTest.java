package dev.mure.manager.operations.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Placement;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.RestoreVolumeResponse;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the restore of web.1's volume on n1, whose backups are on n2 and in S3. */
class RestoreVolumeTest {

    private final MoveScenario cluster = new MoveScenario();
    private final Scenario web = cluster.web;
    private final RepositorySnapshots.Builder onNode = RepositorySnapshots.newBuilder().setReaderNodeId("n2");
    private final RepositorySnapshots.Builder inS3 = RepositorySnapshots.newBuilder().setReaderNodeId("n2");
    private int lastId;

    @BeforeEach
    void recordBackups() {
        onNode.addSnapshots(snapshot("aa1", 100)).addSnapshots(snapshot("aa2", 200)).getLocationBuilder()
                .setNodeId("n2").setNodeName("n2").setNewest(snapshot("aa2", 200));
        inS3.addSnapshots(snapshot("bb1", 100)).getLocationBuilder().getDestinationBuilder().setS3("https://s3.test/b");
        NamedObject.Builder record = BackupRecords.findOrCreate(web.state(), "data").toBuilder();
        record.getVolumeBackupsBuilder().setPassword("generated").addLocations(onNode.getLocation());
        web.put(record.build());
    }

    private static VolumeSnapshot snapshot(String id, long seconds) {
        return VolumeSnapshot.newBuilder().setId(id).setTime(Timestamps.fromSeconds(seconds)).build();
    }

    private static RestoreVolumeRequest.Builder data() {
        return RestoreVolumeRequest.newBuilder().setVolume("data");
    }

    private RestoreVolumeResponse restore(RestoreVolumeRequest.Builder request) throws RejectedException {
        Map<String, List<RepositorySnapshots>> listed = new HashMap<>();
        listed.put(request.getVolume(), List.of(onNode.build(), inS3.build()));
        for (String volume : request.getFurtherVolumesList()) {
            listed.put(volume, List.of(inS3.clone().clearSnapshots().addSnapshots(snapshot("dd1", 100))
                    .addSnapshots(snapshot("dd2", 200)).build()));
        }
        return cluster.decide(new RestoreVolume(request.build(), listed, "r" + ++lastId, "admin"));
    }

    private String complete() {
        cluster.runUntil(VolumeMove.Phase.COMPLETED);
        return web.settleFor(6_000).placement();
    }

    @Test
    void restoresTheNewestSnapshotInPlaceAndFollowsItWhenRepeated() throws Exception {
        RestoreVolumeResponse response = restore(data());
        assertThat(response.getSnapshot().getId()).isEqualTo("aa2");
        assertThat(NodeVolumeOrders.of(web.state(), "n2").getOrders(0).getExtract().getRepository().getPassword())
                .isEqualTo("generated");
        assertThat(restore(data()).getMoveId()).isEqualTo(response.getMoveId());
        assertThatThrownBy(() -> restore(data().setSnapshot("aa1"))).hasMessageContaining("mure volume cancel data");
        assertThat(complete()).isEqualTo("1@n1");
    }

    @Test
    void aDeadMachineNeedsRemovalOrForceAndTheDataAvoidsTheBackupNode() throws Exception {
        web.nodeDown("n1").settleFor(1_000);
        assertThatThrownBy(() -> restore(data())).hasMessageContaining("--force");
        web.removeNode("n1").settleFor(1_000);
        assertThat(restore(data()).getWarningsList()).isEmpty();
        assertThat(complete()).isEqualTo("1@n3");
    }

    @Test
    void constraintsTakePrecedenceOverAvoidingTheBackupNode() throws Exception {
        web.update(spec -> spec.setPlacement(Placement.newBuilder().addConstraints("node.id!=n3"))).settleFor(12_000);
        web.nodeDown("n1").settleFor(1_000);
        assertThat(restore(data().setForce(true)).getWarningsList()).singleElement().asString()
                .startsWith("n2 also has the volume's backups");
        assertThat(complete()).endsWith("1@n2");
    }

    @Test
    void takesNoOtherClustersSnapshotUnasked() throws Exception {
        inS3.addSnapshots(snapshot("cc1", 300).toBuilder().setSeries("rehearsal"));
        RestoreVolumeResponse own = restore(data());
        assertThat(own.getSnapshot().getId()).isEqualTo("aa2");
        assertThat(own.getWarningsList()).containsExactly("there are also backups by another cluster, or of an earlier"
                + " volume data: --snapshot cc1 restores the one from 1970-01-01T00:05:00Z");
        RestoreVolumeResponse asked = restore(data().setNewVolume("test").setFrom(inS3.getLocation().getDestination()));
        assertThat(asked.getSnapshot().getId()).isEqualTo("cc1");
    }

    @Test
    void skipsASnapshotThatIsDatedInTheFuture() throws Exception {
        onNode.addSnapshots(snapshot("aa0", 4_102_444_800L));
        assertThat(restore(data()).getSnapshot().getId()).isEqualTo("aa2");
    }

    @Test
    void restoresAnOlderSnapshotOnlyOnRequest() throws Exception {
        onNode.clearSnapshots();
        assertThatThrownBy(() -> restore(data())).hasMessageContaining("at node n2 (it is no longer there)");
        onNode.setError("n2 is down");
        assertThatThrownBy(() -> restore(data())).hasMessage("cannot read the newest backup of volume data, from"
                + " 1970-01-01T00:03:20Z, at node n2 (n2 is down): --snapshot bb1 restores the one from"
                + " 1970-01-01T00:01:40Z");
        assertThat(restore(data().setSnapshot("bb1")).getWarningsList())
                .containsExactly("cannot read the backups at node n2: n2 is down");
        assertThat(cluster.move().getRestore().getSnapshotId()).isEqualTo("bb1");
        assertThat(cluster.move().getRestore().getNodeId()).as("the target downloads it").isEqualTo("n1");
    }

    @Test
    void aListingWithAGapNeedsAChoiceUnlessTheClusterKnowsItsLastBackup() throws Exception {
        inS3.setError("a snapshot is unreadable");
        onNode.getLocationBuilder().setRun(2);
        assertThat(restore(data().setNewVolume("own")).getSnapshot().getId()).isEqualTo("aa2");

        onNode.clear();
        RestoreVolumeRequest.Builder from = data().setFrom(inS3.getLocation().getDestination());
        String refusal = "the newest backup of volume data is unknown (cannot read the backups at https://s3.test/b: a"
                + " snapshot is unreadable): --snapshot bb1 restores the one from 1970-01-01T00:01:40Z";
        assertThatThrownBy(() -> restore(from)).hasMessage(refusal);
        assertThatThrownBy(() -> restore(data())).hasMessage(refusal);
        inS3.getLocationBuilder().setNewest(snapshot("bb1", 100));
        assertThatThrownBy(() -> restore(data())).as("after a restore of that snapshot").hasMessage(refusal);
        assertThat(restore(from.setSnapshot("bb1")).getSnapshot().getId()).isEqualTo("bb1");
    }

    @Test
    void aGapInARepositoryThatHasASuccessorHidesNothingNewer() throws Exception {
        onNode.clear().setReaderNodeId("n2").setLocation(inS3.getLocation().toBuilder().setRepositoryNumber(1))
                .addSnapshots(snapshot("cc1", 300));
        inS3.setError("a snapshot is unreadable");

        assertThat(restore(data().setFrom(inS3.getLocation().getDestination())).getSnapshot().getId()).isEqualTo("cc1");
    }

    @Test
    void namingTheBucketDoesNotExcuseTheLossOfTheLastBackup() {
        onNode.clear();
        inS3.getLocationBuilder().setRun(2).setNewest(snapshot("bb2", 200));

        assertThatThrownBy(() -> restore(data().setFrom(inS3.getLocation().getDestination())))
                .hasMessageContaining("(it is no longer there): --snapshot bb1");
    }

    @Test
    void restoresIntoANewVolumeWithoutTouchingTheService() throws Exception {
        List<Task> tasks = web.tasks(1);
        restore(data().setNewVolume("test").setSnapshot("aa1"));
        complete();
        assertThat(VolumeRecords.holder(web.state(), "test", "n2")).isPresent();
        assertThat(web.tasks(1)).isEqualTo(tasks);
        assertThatThrownBy(() -> restore(data().setNewVolume("test"))).hasMessageStartingWith("volume test exists");
    }

    @Test
    void theVolumesOfASlotGoToOneNode() throws Exception {
        web.update(spec -> MoveScenario.mount(spec, "logs")).settleFor(12_000);
        web.nodeDown("n1").removeNode("n1").settleFor(1_000);
        assertThat(restore(data()).getWarningsList()).singleElement().asString().contains("also waits for volume logs");
        assertThat(complete()).doesNotContain("@n");
        assertThatThrownBy(() -> restore(data().setVolume("logs").setNode("n2")))
                .hasMessageContaining("also needs volume data, which is on n3");
        restore(data().setVolume("logs"));
        assertThat(complete()).isEqualTo("1@n3");
    }

    @Test
    void severalVolumesStopTheirTaskOnceAndOneAloneWarns() throws Exception {
        web.update(spec -> MoveScenario.mount(spec, "logs")).settleFor(12_000);
        assertThat(restore(data()).getWarningsList()).singleElement().asString().contains("also uses volume logs");
        complete();
        Task running = web.newest(1);

        RestoreVolumeResponse response =
                restore(data().addFurtherVolumes("logs").setSnapshot("dd1").addFurtherSnapshots("aa2"));

        assertThat(response.getWarningsList()).isEmpty();
        assertThat(List.of(response.getSnapshot().getId(), response.getFurther(0).getSnapshot().getId()))
                .containsExactly("aa2", "dd1");
        assertThat(response.getFurther(0).getMoveId()).isEqualTo(response.getMoveId());
        assertThat(cluster.orders()).isEqualTo("n1:extract n2:extract");
        assertThat(cluster.runUntil(VolumeMove.Phase.COPYING).orders()).isEqualTo("n1:pull-last n1:extract n2:serve");
        assertThat(complete()).isEqualTo("1@n1");
        assertThat(web.tasks(1)).filteredOn(
                task -> task.getMeta().getCreatedVersion() > running.getMeta().getCreatedVersion()).hasSize(1);
    }

    @Test
    void aFailedExtractionRecordsDamageAndTriesOnlyTheSameBackupElsewhere() throws Exception {
        inS3.addSnapshots(snapshot("bb2", 200));
        restore(data());

        cluster.report(VolumeResult.newBuilder().setError("a pack differs").setDamaged(true));

        assertThat(cluster.move().getRestore().getSnapshotId()).isEqualTo("bb2");
        assertThat(cluster.orders()).isEqualTo("n1:extract");
        assertThat(BackupViews.of(web.state(), "data").orElseThrow().getProblem().getDamaged()).isTrue();
        cluster.report(VolumeResult.newBuilder().setError("denied"));
        assertThat(cluster.move().getPhase()).isEqualTo(VolumeMove.Phase.CANCELLED);
    }

    @Test
    void aRestoreContinuesFromS3WhenTheBackupNodeDies() throws Exception {
        inS3.addSnapshots(snapshot("bb2", 200));
        restore(data());
        cluster.runUntil(VolumeMove.Phase.COPYING);

        web.nodeDown("n2");

        assertThat(complete()).isEqualTo("1@n1");
        assertThat(cluster.move().getRestore().getSnapshotId()).isEqualTo("bb2");
    }

    @Test
    void aSeriesThatStartedEmptyIsRestoredOnlyOnRequest() throws Exception {
        inS3.setSnapshots(0, snapshot("bb1", 100).toBuilder().setSizeBytes(200 << 20))
                .addSnapshots(snapshot("cc1", 300).toBuilder().setSeries("new").setSizeBytes(40 << 20)
                        .setStartedEmpty(true).setUnpaused(true));
        onNode.clearSnapshots();
        RestoreVolumeRequest.Builder request = data().setFrom(inS3.getLocation().getDestination());

        assertThatThrownBy(() -> restore(request)).hasMessageEndingWith("--snapshot cc1 restores the one from"
                + " 1970-01-01T00:05:00Z (40MiB); --snapshot bb1 restores the one from 1970-01-01T00:01:40Z (200MiB)");
        assertThat(restore(request.setSnapshot("cc1")).getWarningsList()).singleElement().asString()
                .contains("without a pause", "loaded from its dump");
    }

    @Test
    void aBucketThatIsTooSlowToBeListedCanStillBeRestored() throws Exception {
        inS3.clearSnapshots().setError("it does not respond").setTimedOut(true);

        assertThat(restore(data().setSnapshot("bb1")).getSnapshot().getId()).isEqualTo("bb1");
        assertThat(complete()).isEqualTo("1@n1");
    }

    @Test
    void rejectsWhatCannotBeFound() {
        assertThatThrownBy(() -> restore(data().addFurtherVolumes("data"))).hasMessage("a volume is given twice");
        assertThatThrownBy(() -> restore(data().addFurtherVolumes("logs").setNewVolume("x")))
                .hasMessageStartingWith("--as names one volume");
        assertThatThrownBy(() -> restore(data().addFurtherVolumes("logs").setSnapshot("ee")))
                .hasMessageStartingWith("found no snapshot ee of data or logs");
        assertThatThrownBy(() -> restore(data().setSnapshot("aa"))).hasMessageContaining("ambiguous");
        assertThatThrownBy(() -> restore(data().setSnapshot("cc")))
                .hasMessage("found no snapshot cc of volume data at node n2 or https://s3.test/b");
        assertThatThrownBy(() -> restore(data().setNewVolume("../x"))).hasMessageContaining("not a valid name");
        onNode.clearSnapshots();
        inS3.clearSnapshots().setError("wrong password");
        assertThatThrownBy(() -> restore(data())).hasMessage(
                "found no backup of volume data: cannot read the backups at https://s3.test/b: wrong password");
    }
}
