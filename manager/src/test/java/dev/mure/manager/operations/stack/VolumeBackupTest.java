package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.docker.StackLabel;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.stack.ExportedStack;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.object.BackupViews;
import dev.mure.manager.operations.object.MoveVolume;
import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.operations.object.RemoveFile;
import dev.mure.manager.operations.object.RemoveVolumeBackups;
import dev.mure.manager.operations.object.SetBackupPolicy;
import dev.mure.manager.planning.notifications.NotifiedScenario;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupOrder;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.Cluster;
import dev.mure.v1.Explanation;
import dev.mure.v1.FailureKind;
import dev.mure.v1.FileKind;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mount;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.RemoveVolumeBackupsRequest;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeBackupsView;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeOrders;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSupport;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the backups of a stack's volume, from the decisions through the planner to orders, results and problems. */
class VolumeBackupTest extends BackupFixture {

    @Test
    void aScheduleAloneBacksUpToAnotherNode() throws Exception {
        assertThat(set(policy("@hourly"))).isEmpty();
        assertThat(orders("n2")).isEmpty();
        pass(2);
        ServeOrder serve = orders("n1").getFirst().getServe();
        assertThat(serve.getReaderNodeId()).isEqualTo("n2");
        assertThat(serve.getMaxPause().getSeconds()).isEqualTo(10);
        BackupOrder order = orders("n2").getFirst().getBackup();
        assertThat(order.getKeep().getLast()).isEqualTo(6);
        assertThat(order.getRepositories(0).getPassword()).isNotEmpty().isEqualTo(backups().getPassword());
        cluster.leaderChange();
        assertThat(orders("n2").getFirst().getBackup()).isEqualTo(order);

        save("n2", "");
        assertThat(orders("n1")).isEmpty();
        assertThat(NodeVolumeOrders.of(stack.state(), "n2").getBackedUpVolumesList()).containsExactly("data");
        assertThat(VolumeRecords.holder(stack.state(), "data", "n1").orElseThrow().getGeneration()).isOne();
        VolumeBackupsView view = BackupViews.of(stack.state(), "data").orElseThrow();
        assertThat(view.hasNewest()).isTrue();
        assertThat(view.toString()).doesNotContain(backups().getPassword(), "password");
        assertThat(explain()).isEmpty();
    }

    @Test
    void retriesWithNewOrdersAndThenReportsTheFailureUntilABackupSucceeds() throws Exception {
        backUp();
        Set<String> ids = new HashSet<>();
        for (int i = 0; i < 3; i++) {
            assertThat(explain()).isEmpty();
            ids.add(orders("n2").getFirst().getId());
            report("n2", VolumeResult.newBuilder().setError("connection lost").setRetryable(true));
            assertThat(orders("n2")).isEmpty();
            pass(1);
        }
        assertThat(ids).hasSize(3);
        Explanation failed = explanation("backup-failed");
        assertThat(failed.getSummary()).isEqualTo("the backup of volume data failed: connection lost");
        assertThat(failed.getDetailsList()).containsExactly("volume data has no backup");
        backUp();
        save("n2", "");
        assertThat(explain()).isEmpty();
    }

    @Test
    void eachNightsFailureIsOneNotification() throws Exception {
        NotifiedScenario notified = new NotifiedScenario(cluster, stack::advance);
        for (int night = 0; night < 6; night++) {
            backUp();
            save("n2", "disk full");
            assertThat(notified.run(120)).containsExactly("PROBLEM shop_db backup-failed");
            cluster.advance(Duration.ofDays(1).toMillis());
            assertThat(notified.run(10)).isEmpty();
        }
        backUp();
        save("n2", "");
        assertThat(notified.run(60)).containsExactly("RESOLVED shop_db backup-failed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void backupsThatADeadNodePreventsAreOneFollowUpOfItsNotification(String node) throws Exception {
        backUp();
        save("n2", "");
        set(policy("30 * * * *"));
        NotifiedScenario notified = new NotifiedScenario(cluster, stack::advance);

        cluster.nodeDown(node);
        assertThat(notified.run(600)).containsExactly("PROBLEM " + node + " node-down");
        assertThat(notified.run(4 * 3600)).containsExactly("PROBLEM " + node + " node-down");
        assertThat(notified.last().getDetailsList())
                .anyMatch(line -> line.startsWith("service shop_db: the backup of volume data failed"));
    }

    @Test
    void aRunThatHangsIsOverdueAndThenFails() throws Exception {
        set(policy("@hourly"));
        pass(2);
        cluster.advance(Duration.ofMinutes(76).toMillis()).settle();
        assertThat(explanation("backup-overdue").getSummary()).endsWith(
                "it was due at 2027-01-01 04:00 UTC, but the previous one has not finished");
        cluster.advance(Duration.ofHours(11).toMillis()).settle();
        assertThat(explanation("backup-failed").getSummary()).endsWith("it did not finish within 12 hours");
        assertThat(orders("n2")).as("the next run").hasSize(1);
    }

    @Test
    void aMoveOntoTheBackupNodeSuspendsTheRunWhichThenGoesElsewhere() throws Exception {
        backUp();
        save("n2", "");
        backUp();
        stack.decide(new MoveVolume(MoveVolumeRequest.newBuilder().setName("data").setNode("n2").build(), "m", ""));
        while (VolumeMoves.active(stack.state(), "data").isPresent()) {
            assertThat(orders("n2")).noneMatch(VolumeOrder::hasBackup);
            if (!cluster.stepAgents()) {
                report("n2", VolumeResult.newBuilder());
            }
        }
        assertThat(orders("n1")).filteredOn(VolumeOrder::hasBackup).singleElement()
                .satisfies(order -> assertThat(order.getBackup().getSource().getNodeId()).isEqualTo("n2"));
        assertThat(backups().getLocationsList()).extracting(BackupLocation::getNodeId).containsExactly("n2", "n1");
        assertThat(backups().hasProblem()).isFalse();
        assertThat(backups().getSeries()).isEqualTo(backups().getLocations(0).getNewest().getSeries());

        assertThat(view().getNewestRisk()).isEqualTo("on the volume's own node");
        cluster.nodeDown("n2");
        pass(5);
        assertThat(explanation("node-down").getDetailsList())
                .contains("volume data has no backup outside its own node");
        assertThat(explanation("node-down").getStep()).doesNotContain("restore");
    }

    @Test
    void saysWhenTheNewestBackupIsOutOfReach() throws Exception {
        backUp();
        save("n2", "");
        assertThat(view().getNewestRisk()).isEmpty();
        cluster.nodeDown("n2");
        assertThat(view().getNewestRisk()).isEqualTo("n2 is down");
        cluster.nodeUp("n2").reportVolumeSupport("n2", "");
        set(policy("", "cluster", S3));
        backUp();
        save("n2", "", "");
        cluster.nodeDown("n2");
        assertThat(view().getNewestRisk()).isEmpty();
    }

    @Test
    void aBackupThatIsLostWithItsNodeIsOverdueUntilAnotherIsPossible() throws Exception {
        set(policy("@monthly"));
        backUp();
        save("n2", "");
        cluster.availability("n3", Node.Availability.ACTIVE).nodeUp("n3").reportVolumeSupport("n3", "no rsync");
        cluster.nodeDown("n2").removeNode("n2").settle();
        assertThat(explanation("backup-overdue").getCommand()).isEqualTo("mure volume backup data");
        cluster.reportVolumeSupport("n3", "");
        save("n3", "");
        assertThat(explain()).isEmpty();
    }

    @Test
    void aVolumeThatStartsEmptyBeginsANewSeries() throws Exception {
        set(policy("", S3));
        backUp();
        save("n2", "");
        String first = backups().getSeries();
        deploy("db:2");
        cluster.nodeDown("n1").removeNode("n1").settleFor(6_000);
        assertThat(backups().getSeries()).isEqualTo(first);
        stack.decide(new ReleaseVolume("data"));
        cluster.settleFor(6_000);
        backUp();
        String second = orders("n2").getLast().getBackup().getSeries();
        assertThat(second).isNotEqualTo(first);
        save("n2", "");
        pass(1);
        assertThat(backups().getSeries()).isEqualTo(second);
    }

    @Test
    void aRestoredClusterStateBeginsANewSeries() throws Exception {
        set(policy("@hourly", S3));
        String first = backups().getSeries();
        cluster.commit(Mutation.newBuilder().setPutCluster(
                stack.state().cluster().orElseGet(Cluster::getDefaultInstance).toBuilder().setEpoch(77)));
        cluster.leaderChange().settle();
        assertThat(backups().getSeries()).isNotEqualTo(first);
    }

    @Test
    void aSnapshotWithAWrongDateFailsItsRunAndDoesNotStayTheNewest() throws Exception {
        backUp();
        VolumeResult.Builder result = VolumeResult.newBuilder();
        result.addSnapshotsBuilder().getSnapshotBuilder().setId("future").getTimeBuilder().setSeconds(4_102_444_800L);
        report("n2", result);
        assertThat(explanation("backup-failed").getSummary())
                .contains("n1 dated the snapshot 2100-01-01T00:00:00Z: correct its clock");
        set(policy("", S3));
        backUp();
        save("n2", "");
        assertThat(view().getNewest().getSeconds()).isLessThan(4_102_444_800L);
    }

    @Test
    void aFormerBucketIsForgottenWithItsSecrets() throws Exception {
        assertThat(set(policy("", S3))).singleElement().asString().contains("has no backup-schedule");
        backUp();
        save("n2", "");
        set(policy("", "cluster"));
        assertThat(view().hasNewest()).isTrue();
        stack.decide(new RemoveFile(
                RemoveFileRequest.newBuilder().setKind(FileKind.FILE_KIND_SECRET).setFile("pw").build()));
        assertThat(view().hasNewest()).isFalse();
    }

    @Test
    void aScheduleForSharedStorageIsRefusedOrFailsInsteadOfResting() throws Exception {
        stack.decide(new SetBackupPolicy("nfs", Optional.of(policy("@hourly")), ""));
        stack.updateManually("db", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("nfs")
                    .setTarget("/nfs").getVolumeOptionsBuilder().getDriverConfigBuilder().setName("local")
                    .addOptionsBuilder().setKey("type").setValue("nfs");
            return spec;
        });
        pass(3);
        assertThat(explanation("backup-failed").getSummary()).endsWith("back them up where they are");
        stack.decide(new SetBackupPolicy("nfs", Optional.empty(), ""));
        assertThatThrownBy(() -> stack.decide(new SetBackupPolicy("nfs", Optional.of(policy("@hourly")), "")))
                .hasMessageStartingWith("volume nfs cannot be backed up: the volume has a driver");
    }

    @Test
    void filesThatOmitTheServiceEndItsBackupsOnlyIfTheyPruneIt() throws Exception {
        deploy("db:1", policy("@hourly"));
        StackSpec.Builder onlyWeb = StackSpec.newBuilder().setName("shop");
        onlyWeb.addServicesBuilder().getSpecBuilder().mergeFrom(SpecSamples.redis("shop_web", "web:1"));
        stack.deploy(false, onlyWeb.build());
        stack.runToEnd();
        assertThat(backups().getStatus().hasNextDue()).isTrue();
        assertThat(StackScenario.effects(stack.deploy(true, onlyWeb.build()))).contains("data REMOVED");
    }

    @Test
    void aFailedDestinationDoesNotDiscardTheOthersSnapshot() throws Exception {
        set(policy("", "cluster", S3));
        backUp();
        save("n2", "", "wrong password");
        Explanation failed = explanation("backup-failed");
        assertThat(failed.getSummary()).endsWith("failed: https://s3.test/bucket: wrong password");
        assertThat(failed.getDetails(0)).endsWith("old (node n2)");
    }

    @Test
    void aSingleServerKeepsItsBackupsUntilAnotherNodeJoins() throws Exception {
        cluster.nodeDown("n2").removeNode("n2").settle();
        assertThat(deploy("db:1", policy("@hourly")).getWarningsList()).isEmpty();
        pass(2);
        save("n1", "");
        pass(20);
        assertThat(orders("n1")).isEmpty();
        assertThat(explain()).singleElement().satisfies(note -> {
            assertThat(note.getUrgency()).isEqualTo(Urgency.URGENCY_NOTE);
            assertThat(note.getSummary()).startsWith("no other machine has the backups of volume data");
        });

        cluster.availability("n3", Node.Availability.ACTIVE).nodeUp("n3").reportVolumeSupport("n3", "");
        save("n3", "");
        assertThat(explain()).isEmpty();
    }

    @Test
    void aSingleServerWithABucketNeedsNoNote() throws Exception {
        cluster.nodeDown("n2").removeNode("n2").settle();
        set(policy("@daily", "cluster", S3));
        backUp();
        save("n1", "", "");
        assertThat(explain()).isEmpty();
    }

    @Test
    void refusesOnlyANewPolicyThatNoNodeCanServe() throws Exception {
        assertThatThrownBy(() -> set(policy("@daily").toBuilder().setNode("n1").build())).hasMessage(
                "volume data cannot be backed up: the backup node n1 has the volume itself: change --backup-node");
        cluster.report("n2", description -> description.setVolumeSupport(VolumeSupport.getDefaultInstance()));
        assertThatThrownBy(() -> deploy("db:1", policy("@daily")))
                .hasMessage("volume data: cannot be backed up: no node"
                        + " can take the backup; n2 has no restic: install version 0.14 or newer there");
        deploy("db:1", policy("@daily", S3));
        assertThatThrownBy(() -> deploy("db:1", policy("@daily"))).hasMessageContaining("n2 has no restic");

        cluster.report("n1", description -> description.setVolumeSupport(VolumeSupport.getDefaultInstance()));
        deploy("db:2", policy("@hourly", S3));
    }

    @Test
    void refusesThePolicyOfANewGlobalServicesVolume() throws Exception {
        StackSpec.Builder spec = StackSpec.newBuilder().setName("logs");
        spec.addVolumesBuilder().setName("spool").setBackupPolicy(policy("@daily"));
        TaskSpec.Builder task = spec.addServicesBuilder().getSpecBuilder().mergeFrom(SpecSamples.redis("logs_a", "a:1"))
                .setGlobal(GlobalMode.getDefaultInstance()).getTaskBuilder();
        task.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("spool").setTarget("/spool");
        assertThatThrownBy(() -> stack.deploy(false, spec.build())).hasMessageContaining("its own copy on each node");

        task.getPlacementBuilder().addConstraints("node.id==n1");
        stack.deploy(false, spec.build());
    }

    @Test
    void whileTheOtherNodeIsDownTheHolderSavesOnlyToS3() throws Exception {
        cluster.nodeDown("n2").settle();
        assertThatThrownBy(this::backUp).hasMessageContaining("n2 is down");
        assertThat(set(policy("@daily", "cluster", S3))).singleElement().asString().contains("n2 is down");
        backUp();
        assertThat(orders("n1").getLast().getBackup().getRepositoriesList()).containsExactly(
                BackupRepository.newBuilder().setS3("https://s3.test/bucket").setAccessKeyId("the-id")
                        .setSecretAccessKey("the/key").setPassword("the password").setSearchSuccessors(true)
                        .addParts(30).setPartCount(30).build());
        save("n1", "");
        assertThat(backups().getProblem().getMessage()).contains("n2 is down");
    }

    @Test
    void anotherNodeTakesOverAndTheOldRepositoryStaysUntilAUserDeletesIt() throws Exception {
        backUp();
        save("n2", "");
        cluster.availability("n3", Node.Availability.ACTIVE).nodeUp("n3").reportVolumeSupport("n3", "");
        backUp();
        cluster.nodeDown("n2");
        pass(1);
        save("n3", "");
        cluster.nodeUp("n2").reportVolumeSupport("n2", "");
        assertThat(backups().getLocationsList()).extracting(BackupLocation::getNodeId).containsExactly("n2", "n3");
        assertThat(NodeVolumeOrders.of(stack.state(), "n2")).isEqualTo(VolumeOrders.getDefaultInstance());

        stack.decide(new RemoveVolumeBackups(
                RemoveVolumeBackupsRequest.newBuilder().setVolume("data").setNode("n2").build(), () -> "delete"));
        assertThat(orders("n2").getFirst().hasDeleteRepository()).isTrue();
        report("n2", VolumeResult.newBuilder());
        assertThat(backups().getLocationsList()).extracting(BackupLocation::getNodeId).containsExactly("n3");
        stack.decide(new RemoveVolumeBackups(RemoveVolumeBackupsRequest.newBuilder().setVolume("data").build(),
                () -> "delete"));
        report("n3", VolumeResult.newBuilder());
        assertThat(BackupRecords.all(stack.state())).isEmpty();
    }

    @Test
    void secretsAreCheckedProtectedAndRotated() throws Exception {
        assertThatThrownBy(() -> set(policy("", S3.replace("=pw", "=hunter2"))))
                .hasMessageContaining("password= names does not exist").hasMessageNotContaining("hunter2");
        secret("plain", "id:hunter2");
        assertThatThrownBy(() -> set(policy("", S3.replace("=key", "=plain"))))
                .hasMessageContaining("AWS_ACCESS_KEY_ID=").hasMessageNotContaining("hunter2");
        set(policy("", S3));
        assertThatThrownBy(() -> stack.decide(new RemoveFile(
                RemoveFileRequest.newBuilder().setKind(FileKind.FILE_KIND_SECRET).setFile("pw").build())))
                .hasMessage("secret 'pw' is in use by the backups of the following volume: data");
        secret("key", """
                [other]
                aws_access_key_id = x
                [default]
                aws_access_key_id = new
                aws_secret_access_key = k\r
                region = eu-west-1
                """);
        backUp();
        BackupRepository repository = orders("n2").getFirst().getBackup().getRepositories(0);
        assertThat(List.of(repository.getAccessKeyId(), repository.getSecretAccessKey(), repository.getRegion()))
                .containsExactly("new", "k", "eu-west-1");
    }

    @Test
    void aDeploymentChangesThePolicyWithoutARestartAndRollsBack() throws Exception {
        List<Task> tasks = List.copyOf(stack.state().tasks());
        assertThat(StackScenario.effects(deploy("db:1", policy("@daily")))).containsExactly("data CREATED",
                "shop_db UNCHANGED");
        assertThat(deploy("db:1", policy("@daily")).getRolloutIndex()).isZero();
        assertThat(deploy("db:1", policy("@hourly")).getChanges(0).getDifferencesList())
                .containsExactly("backup-schedule: @daily -> @hourly");
        assertThat(new ExportedStack(stack.state(), "shop").export().getStack().getVolumes(0).getBackupPolicy())
                .isEqualTo(backups().getPolicy());
        stack.rollBack();
        stack.runToEnd();
        assertThat(backups().getPolicy().getSchedule().getCron()).isEqualTo("@daily");
        assertThat(set(policy("@weekly"))).singleElement().asString().contains("its next deployment undoes");
        assertThat(StackScenario.effects(deploy("db:1"))).containsExactly("data REMOVED", "shop_db UNCHANGED");
        assertThat(BackupRecords.all(stack.state())).isEmpty();
        assertThat(stack.state().tasks()).containsExactlyElementsOf(tasks);
    }

    @Test
    void removingTheStackKeepsTheBackupsAndEndsTheAlarm() throws Exception {
        deploy("db:1", policy("@hourly", "cluster", S3));
        pass(2);
        save("n2", "", "denied");
        stack.remove();
        pass(2);
        assertThat(backups().hasPolicy()).isFalse();
        assertThat(backups().hasProblem()).isFalse();
        assertThat(BackupRecords.newest(backups().getLocationsList())).isPresent();
    }

    @Test
    void removingTheStackLeavesTheSecretsOfItsBackups() throws Exception {
        NamedObject password = stack.state().objectNamed(KindCase.SECRET, "pw").orElseThrow();
        cluster.put(password.toBuilder().addAllLabels(StackLabel.withStack(List.of(), "shop")).build());
        deploy("db:1", policy("@hourly", S3));
        StackChange secret = stack.decide(new RemoveStack("shop", () -> "removed")).getChangesList().getLast();
        assertThat(secret.getEffect()).isEqualTo(StackChange.Effect.LEFT);
        assertThat(secret.getReason()).isEqualTo("the backups of data need it");
    }

    @Test
    void aNameThatTwoNodesUseIsNotBackedUp() throws Exception {
        set(policy("@hourly"));
        stack.updateManually("db", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().setMaxReplicas(1);
            return StackScenario.replicas(2).apply(spec);
        });
        cluster.settleFor(12_000);
        pass(2);
        assertThat(explanation("backup-failed").getSummary()).endsWith("such as data-{{.Task.Slot}}");
        assertThat(orders("n1")).isEmpty();
        stack.decide(new SetBackupPolicy("data", Optional.empty(), ""));
        assertThatThrownBy(() -> set(policy("@hourly"))).hasMessageContaining("2 nodes each have their own volume");
    }

    @Test
    void aPolicyFromACommandSurvivesDeploymentsAndRestsWithoutAService() throws Exception {
        set(policy("@hourly"));
        deploy("db:2");
        assertThat(backups().getStatus().hasNextDue()).isTrue();
        stack.remove();
        pass(3);
        assertThat(backups().hasPolicy()).isTrue();
        assertThat(backups().getStatus().getRunsList()).isEmpty();
    }

    @Test
    void explainsHowToRestoreTheVolumeOfADeadMachine() throws Exception {
        backUp();
        save("n2", "");
        cluster.nodeDown("n1");
        pass(5);
        Explanation down = explanation("node-down");
        assertThat(down.getDetailsList()).anyMatch(line -> line.matches("the newest backup of volume data is 5m.*"));
        assertThat(down.getStep()).endsWith("'mure node rm n1 && mure volume restore data'");
        assertThat(explanation("data-elsewhere").getSummary())
                .endsWith("; once that node is removed, 'mure volume restore data' restores its newest backup");
        cluster.removeNode("n1").settleFor(6_000);
        assertThat(explanation("data-elsewhere").getSummary()).endsWith("restores its newest backup");
        assertThat(SoleCopies.names(SoleCopies.lostWith(stack.state(), "n2"), SoleCopy.Kind.BACKUPS))
                .containsExactly("data");
        assertThat(explanation("data-elsewhere").getCommand()).isEqualTo("mure volume restore data");
    }

    @Test
    void aVolumeThatHasLostItsDataIsRestoredRatherThanReleased() throws Exception {
        backUp();
        save("n2", "");
        Task task = cluster.state().tasksOnNode("n1").stream().filter(TaskStates::isDesired).findFirst().orElseThrow();
        cluster.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId())
                .setNodeId("n1").setSessionId(cluster.state().node("n1").orElseThrow().getSession().getId())
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED)
                        .setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                        .setError("volume data has lost its data on this node"))));

        assertThat(explanation("volume-refused").getCommand()).isEqualTo("mure volume restore data");
    }

    @Test
    void anAttemptWhoseVolumeHasMovedIsNotOrderedEvenWithoutThePlanner() throws Exception {
        set(policy("@daily"));
        backUp();
        assertThat(orders("n2")).anyMatch(VolumeOrder::hasBackup);
        NamedObject.Builder volume =
                stack.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow().toBuilder();
        volume.getVolumeBuilder().getHoldersBuilder(0).setNodeId("n2");

        ClusterState moved = NextState.of(stack.state(), List.of(Mutation.newBuilder().setPutObject(volume).build()),
                cluster.now());

        assertThat(NodeVolumeOrders.of(moved, "n1").getOrdersList()).isEmpty();
        assertThat(NodeVolumeOrders.of(moved, "n2").getOrdersList()).isEmpty();
    }
}
