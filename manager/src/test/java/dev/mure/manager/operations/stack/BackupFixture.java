package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.object.BackUpVolume;
import dev.mure.manager.operations.object.BackupViews;
import dev.mure.manager.operations.object.PutFile;
import dev.mure.manager.operations.object.SetBackupPolicy;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.storage.VolumeResults;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.BackupSetting;
import dev.mure.spec.InvalidSpecException;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.FileKind;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackSpec;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsView;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;

/** A stack whose database has its volume {@code data} on n1. Agents finish backup orders on request. */
abstract class BackupFixture {

    static final String S3 = "s3=https://s3.test/bucket,credentials=key,password=pw";

    final StackScenario stack = new StackScenario();
    final Scenario cluster = stack.cluster.setWallTime(Instant.parse("2027-01-01T02:58:00Z"));
    int lastId;

    @BeforeEach
    void deployDatabaseOnN1() throws Exception {
        cluster.reportVolumeSupport("n1", "").reportVolumeSupport("n2", "");
        secret("key", "export AWS_ACCESS_KEY_ID=the-id\nAWS_SECRET_ACCESS_KEY='the/key'\n");
        secret("pw", "the password\n");
        deploy("db:1");
        assertThat(BackupRecords.currentHolders(stack.state(), "data").getFirst().getNodeId()).isEqualTo("n1");
    }

    void secret(String name, String content) throws RejectedException {
        stack.decide(new PutFile("s" + ++lastId, FileKind.FILE_KIND_SECRET,
                StackFile.newBuilder().setName(name).setData(ByteString.copyFromUtf8(content)).build()));
    }

    static BackupPolicy policy(String cron, String... destinations) throws InvalidSpecException {
        BackupPolicy.Builder policy = BackupPolicy.newBuilder();
        BackupSetting.SCHEDULE.set(policy, List.of(cron));
        if (destinations.length > 0) {
            BackupSetting.TO.set(policy, List.of(destinations));
        }
        return policy.build();
    }

    DeployStackResponse deploy(String image, BackupPolicy... policy) throws RejectedException {
        StackSpec.Builder spec = StackSpec.newBuilder().setName("shop");
        ServiceSpec.Builder db = spec.addServicesBuilder().getSpecBuilder()
                .mergeFrom(SpecSamples.redis("shop_db", image))
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(1));
        db.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data")
                .setTarget("/data");
        List.of(policy).forEach(given -> spec.addVolumesBuilder().setName("data").setBackupPolicy(given));
        DeployStackResponse response = stack.deploy(false, spec.build());
        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        return response;
    }

    List<String> set(BackupPolicy policy) throws RejectedException {
        return stack.decide(new SetBackupPolicy("data", Optional.of(policy), "")).getWarningsList();
    }

    void backUp() throws RejectedException {
        stack.decide(new BackUpVolume("data"));
    }

    void pass(int minutes) {
        for (int i = 0; i < minutes; i++) {
            cluster.advance(60_000).settle();
        }
    }

    VolumeBackups backups() {
        return BackupRecords.find(stack.state(), "data").orElseThrow().getVolumeBackups();
    }

    List<VolumeOrder> orders(String node) {
        return NodeVolumeOrders.of(stack.state(), node).getOrdersList();
    }

    void report(String node, VolumeResult.Builder result) {
        result.setOrderId(orders(node).getLast().getId());
        cluster.commit(VolumeResults.record(stack.state(), node, result.build(), cluster.now()).stream()
                .map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
    }

    /** Reports a snapshot for each empty error. */
    void save(String node, String... errors) {
        VolumeResult.Builder result = VolumeResult.newBuilder();
        for (String error : errors) {
            SnapshotResult.Builder saved = result.addSnapshotsBuilder().setError(error);
            if (error.isEmpty()) {
                saved.getSnapshotBuilder().setId("snap" + ++lastId)
                        .setSeries(orders(node).getLast().getBackup().getSeries())
                        .setTime(StateTime.wallTime(stack.state(), cluster.now()));
            }
        }
        report(node, result);
    }

    List<Explanation> explain() {
        return new Explanations(stack.state(), cluster.now(),
                new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(), Optional.empty())).all();
    }

    Explanation explanation(String cause) {
        assertThat(explain()).extracting(Explanation::getCause).contains(cause);
        return explain().stream().filter(found -> found.getCause().equals(cause)).findFirst().orElseThrow();
    }

    VolumeBackupsView view() {
        return BackupViews.of(stack.state(), "data").orElseThrow();
    }
}
