package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.operations.object.CreateFile;
import dev.mure.manager.operations.object.UpdateFile;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.TransactionParts;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileVersion;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateFileRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests requests that are too large for one log entry. */
class LargeServicesTest {

    private static final String VALUE = "x".repeat(100_000);

    private final StackScenario shop = new StackScenario();

    private static ServiceSpec.Builder large(ServiceSpec.Builder spec) {
        for (int i = 0; i < 10; i++) {
            spec.getTaskBuilder().getContainerBuilder().addEnv("V" + i + '=' + VALUE);
        }
        return spec;
    }

    /** The odd revisions are equal, and so are the even ones. */
    private void createWithTenRevisions() throws RejectedException {
        shop.createStandalone("web", "web:1", LargeServicesTest::large);
        for (int revision = 2; revision <= 10; revision++) {
            String image = revision % 2 == 0 ? "web:2" : "web:1";
            shop.updateManually("web", spec -> {
                spec.getTaskBuilder().getContainerBuilder().setImage(image);
                return spec;
            });
        }
        shop.cluster.settleFor(30_000);
    }

    /** Commits only the first entry of a decision, as if the leader had been killed after it. */
    private void loseLeaderDuring(Decision<?> decision) throws RejectedException {
        loseLeaderDuring(decision.decide(shop.state(), shop.cluster.now()));
    }

    private void loseLeaderDuring(DecisionResult<?> result) throws RejectedException {
        TransactionParts parts = TransactionParts.ofDecision(shop.state(), result);
        assertThat(EntryLimit.sizeOf(parts.first())).isLessThanOrEqualTo(EntryLimit.CHANGE_BYTES);
        assertThat(parts.following()).isNotEmpty();
        shop.cluster.atOnce(() -> shop.commit(parts.first())).leaderChange();
        shop.cluster.settleFor(30_000);
    }

    private Collection<Revision> revisions() {
        return shop.state().revisionsOf(shop.storedService("web").getId());
    }

    private List<String> taskIds() {
        return shop.state().tasksOfService(shop.storedService("web").getId()).stream().map(Task::getId).toList();
    }

    @Test
    void aNewPolicyReachesAllRevisionsAndReplacesNoTask() throws RejectedException {
        createWithTenRevisions();
        shop.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop_web").setToRevision(1).build()));
        shop.cluster.settleFor(30_000);
        List<String> tasks = taskIds();
        ServiceSpec.Builder spec = shop.spec("web").toBuilder();
        spec.getTaskBuilder().getContainerBuilder().getStopGracePeriodBuilder().setSeconds(77);

        loseLeaderDuring(new UpdateService(ServiceChanges.request(shop.storedService("web"), spec.build()).build(),
                ResolvedImage.NONE));

        assertThat(revisions()).hasSize(10)
                .extracting(revision -> revision.getTask().getContainer().getStopGracePeriod().getSeconds())
                .containsOnly(77L);
        assertThat(taskIds()).isEqualTo(tasks);
    }

    @Test
    void aRollbackRejectsAllRevisionsOfTheReleaseThatItLeaves() throws RejectedException {
        createWithTenRevisions();

        loseLeaderDuring(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop_web").setToRevision(1).build()));

        assertThat(revisions().stream().filter(Revision::getRejected).map(Revision::getNumber))
                .containsExactly(2L, 4L, 6L, 8L, 10L);
        assertThat(shop.storedService("web").getRevision()).isEqualTo(1);
        assertThat(shop.cluster.countRunning("web:2")).isZero();
    }

    /** Filler stands for the other services of a large stack. */
    @Test
    void aRemovalReachesAllTasks() throws RejectedException {
        shop.createStandalone("web", "web:1", StackScenario.replicas(200)).advance(1);
        List<Mutation> mutations =
                new ArrayList<>(new RemoveService("shop_web").decide(shop.state(), shop.cluster.now()).mutations());
        mutations.add(Mutation.newBuilder().setPutObject(NamedObject.newBuilder().setId("filler").setName("filler")
                .setConfig(FileVersion.newBuilder()
                        .setData(ByteString.copyFrom(new byte[EntryLimit.CHANGE_BYTES - 1_000]))))
                .build());

        loseLeaderDuring(DecisionResult.of(mutations));

        assertThat(shop.state().services()).isEmpty();
        assertThat(shop.cluster.countRunning("web:1")).isZero();
    }

    @Test
    void aConfigOfTooManyLargeServicesIsNotUpdated() throws RejectedException {
        shop.decide(new CreateFile("c1", CreateFileRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG)
                .setName("site").setData(ByteString.copyFromUtf8("old")).build()));
        for (String name : List.of("a", "b", "c")) {
            shop.createStandalone(name, "web:1", spec -> {
                spec.getTaskBuilder().getContainerBuilder().addConfigsBuilder().setConfigName("site");
                return large(spec);
            });
        }
        UpdateFile update = new UpdateFile("c2", UpdateFileRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG)
                .setFile("site").setData(ByteString.copyFrom(new byte[SpecLimits.CONFIG_BYTES])).build());

        assertThatThrownBy(() -> shop.decide(update)).isInstanceOf(RejectedException.class)
                .hasMessage("config site: its 3 services are too large to be updated at once: create it under a new"
                        + " name, and switch each service with 'mure service update --config-rm site --config-add"
                        + " source=NEW_NAME,target=PATH SERVICE'");
        shop.decide(new RemoveService("shop_c"));
        assertThat(shop.decide(update).getServicesList()).hasSize(2);
    }

    @Test
    void aStackWhoseServicesWereEnlargedByHandIsRolledBackAndRemoved() throws RejectedException {
        List<String> names = List.of("a", "b", "c", "d", "e");
        for (String image : List.of("web:1", "web:2")) {
            names.forEach(name -> shop.service(name, image));
            shop.deploySuccessfully();
        }
        for (String name : names) {
            shop.updateManually(name, LargeServicesTest::large);
        }

        shop.rollBack();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.cluster.countRunning("web:2")).isZero();
        shop.remove();
        assertThat(shop.advance(1).state().services()).isEmpty();
    }

    @Test
    void aSpecThatWouldOutgrowTheLimitByItsDefaultsIsRejected() {
        assertThatThrownBy(() -> shop.createStandalone("web", "web:1", spec -> {
            int missing = SpecLimits.SPEC_BYTES - large(spec).build().getSerializedSize();
            spec.getTaskBuilder().getContainerBuilder().addEnv("W=" + "x".repeat(missing - 6));
            assertThat(spec.build().getSerializedSize()).isEqualTo(SpecLimits.SPEC_BYTES);
            return spec;
        })).isInstanceOf(RejectedException.class).hasMessageContaining("move long values into configs");
    }
}
