package dev.mure.manager.api.control;

import static dev.mure.manager.planning.images.ImageScenario.digest;
import static dev.mure.v1.ImageChoice.IMAGE_CHOICE_KEEP;
import static dev.mure.v1.ImageChoice.IMAGE_CHOICE_LOOK_UP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.docker.StackLabel;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.planning.images.ImageScenario;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GitCommit;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutNode;
import dev.mure.v1.Release;
import dev.mure.v1.ReleaseChange;
import dev.mure.v1.RevisionView;
import dev.mure.v1.RollBackStackRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceView;
import dev.mure.v1.StackChange;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse.Effect;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the messages of revisions and the origins of pushed images, through a real gRPC server. */
class ReleaseRequestsTest {

    private static final String APP = "app:1";

    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        manager.state.apply(
                Mutation.newBuilder().setPutNode(
                        PutNode.newBuilder().setId("n1").setName("host1").setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n1").setDescription(
                        NodeDescription.newBuilder().setRuntime("docker").setFeatureLevel(FeatureLevel.CURRENT)))
                        .build());
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    private static GitCommit commit(int digit) {
        return GitCommit.newBuilder().setId(Integer.toString(digit).repeat(40)).build();
    }

    private static Release release(int version, String message) {
        return Release.newBuilder().setDigest(digest(version)).setPushed(true).setCommit(commit(version))
                .setMessage(message).build();
    }

    private static PutImageRequest.Builder build(String stack, int version) {
        PutImageRequest.Builder request = ImageScenario.request(APP, version, "n1");
        request.getOriginBuilder().addStacks(stack).setCommit(commit(version));
        return request;
    }

    private boolean push(PutImageRequest.Builder request) {
        return control.putImage(request.build()).getChanged();
    }

    private static DeployStackRequest.Builder stack(String name, String message) {
        DeployStackRequest.Builder request =
                DeployStackRequest.newBuilder().setImageChoice(IMAGE_CHOICE_LOOK_UP).setMessage(message);
        request.getStackBuilder().setName(name).addServicesBuilder().setSpec(SpecSamples.redis(name + "_web", APP));
        return request;
    }

    private DeployStackResponse deploy(DeployStackRequest.Builder request) {
        return control.deployStack(request.build());
    }

    private PlanStackResponse plan(DeployStackRequest.Builder request) {
        return control.planStack(PlanStackRequest.newBuilder().setDeployment(request).build());
    }

    private PlanStackResponse planWithBuild(String stack, int version) {
        DeployStackRequest.Builder request = stack(stack, "Planned");
        request.getStackBuilder().getServicesBuilder(0).getSpecBuilder().getTaskBuilder().getContainerBuilder()
                .setPushedImage(digest(version));
        return control.planStack(
                PlanStackRequest.newBuilder().setDeployment(request).addPushes(build(stack, version)).build());
    }

    private void create(String message) {
        assertThat(control.createService(CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", APP))
                .setMessage(message).build()).getId()).isNotEmpty();
    }

    private UpdateServiceRequest update(String service, String message) {
        ServiceView view = control.getService(GetServiceRequest.newBuilder().setService(service).build()).getService();
        return UpdateServiceRequest.newBuilder().setService(service).setSpecVersion(view.getSpecVersion())
                .setSpec(view.getSpec()).setImageChoice(IMAGE_CHOICE_LOOK_UP).setMessage(message).build();
    }

    private List<Release> history(String service) {
        return control.listRevisions(ListRevisionsRequest.newBuilder().setService(service).build()).getRevisionsList()
                .stream().map(RevisionView::getRelease).toList();
    }

    @Test
    void aRevisionKeepsItsMessageThroughUpdatesAndRollbacks() {
        push(build("shop", 1));
        create("One");
        assertThat(control.updateService(update("web", "Nothing")).getEffect()).isEqualTo(Effect.UNCHANGED);
        push(build("shop", 2));
        assertThat(control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update("web", "Two")).build())
                .getRelease())
                .isEqualTo(ReleaseChange.newBuilder().setBefore(release(1, "One")).setAfter(release(2, "Two")).build());
        assertThat(control.updateService(update("web", "Two")).getWarningsList()).as("not in a stack").isEmpty();
        push(build("shop", 3));
        assertThat(control.updateService(update("web", "")).getEffect()).isEqualTo(Effect.NEW_REVISION);

        RollbackServiceRequest rollback =
                RollbackServiceRequest.newBuilder().setService("web").setToRevision(1).build();
        assertThat(control.planRollout(PlanRolloutRequest.newBuilder().setRollback(rollback).build()).getRelease())
                .isEqualTo(ReleaseChange.newBuilder().setBefore(release(3, "")).setAfter(release(1, "One")).build());
        assertThat(control.rollbackService(rollback).getRelease()).isEqualTo(release(1, "One"));
        assertThat(history("web")).containsExactly(release(3, ""), release(2, "Two"), release(1, "One"));
    }

    @Test
    void anotherCommitOrMessageAloneChangesNoService() {
        push(build("shop", 1));
        deploy(stack("shop", "One"));

        PutImageRequest.Builder sameContent = build("shop", 1);
        sameContent.getOriginBuilder().setCommit(commit(2));
        assertThat(push(sameContent)).isFalse();

        assertThat(deploy(stack("shop", "Two")).getChangesList()).noneMatch(StackChange::hasRelease);
        assertThat(history("shop_web")).containsExactly(release(1, "One"));
    }

    @Test
    void aStacksRollbackNamesTheReleaseThatItRestores() {
        push(build("shop", 1));
        create("One");
        manager.state.apply(Mutation.newBuilder().setPutService(manager.state.current().serviceByName("web")
                .orElseThrow().toBuilder().addAllLabels(StackLabel.withStack(List.of(), "shop"))).build());
        push(build("shop", 2));
        DeployStackRequest.Builder request = stack("shop", "Two");
        request.getStackBuilder().getServicesBuilder(0).getSpecBuilder().setName("web");
        deploy(request);

        assertThat(history("web")).containsExactly(release(2, "Two"), release(1, "One"));
        assertThat(control.rollBackStack(RollBackStackRequest.newBuilder().setStack("shop").build()).getTargetsList())
                .containsExactly("web: revision 1 (app:1 000000000000 git:1111111 \"One\")");
    }

    @Test
    void aPlanShowsTheCommitOfAnImageThatIsNotPushedYet() {
        push(build("shop", 1));
        deploy(stack("shop", "One"));

        assertThat(planWithBuild("shop", 2).getChanges(0).getRelease()).isEqualTo(
                ReleaseChange.newBuilder().setBefore(release(1, "One")).setAfter(release(2, "Planned")).build());
    }

    @Test
    void warnsWhenAStackTakesAnImageThatWasBuiltForAnother() {
        push(build("shop", 1));
        assertThat(deploy(stack("shop", "")).getWarningsList()).isEmpty();
        push(build("test", 2));
        String warning = "image app:1 000000000000 git:2222222 was built for stack test, not for shop: if that is"
                + " unintended, deploy with --build, or give each stack its own image name; otherwise specify it as"
                + " app:1@" + digest(2) + ", or no deploy certificate can push that name";

        assertThat(plan(stack("shop", "").setImageChoice(IMAGE_CHOICE_KEEP)).getWarningsList()).isEmpty();
        assertThat(planWithBuild("shop", 2).getWarningsList()).as("its own build of that content").isEmpty();
        assertThat(plan(stack("shop", "")).getWarningsList()).containsExactly("service shop_web: " + warning);
        assertThat(control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update("shop_web", "")).build())
                .getWarningsList()).containsExactly(warning);
        assertThat(deploy(stack("shop", "")).getWarningsList()).containsExactly("service shop_web: " + warning);
        assertThat(deploy(stack("shop", "")).getWarningsList()).as("it already runs that image").isEmpty();
        assertThat(plan(stack("demo", "")).getWarningsList()).singleElement().asString().contains("not for demo");
    }

    @Test
    void doesNotWarnAboutAnImageOfNoStackOrOfBoth() {
        push(ImageScenario.request(APP, 1, "n1"));
        assertThat(plan(stack("shop", "")).getWarningsList()).isEmpty();

        push(build("shop", 2));
        push(build("test", 2));
        assertThat(plan(stack("shop", "")).getWarningsList()).isEmpty();
    }

    @Test
    void rejectsInvalidMessagesAndOriginsBeforeAnythingChanges() {
        push(build("shop", 1));
        assertThatThrownBy(() -> create("a\nb")).hasMessageStartingWith("INVALID_ARGUMENT: message: must be one line");
        create("");
        ClusterState before = manager.state.current();
        PutImageRequest.Builder badCommit = build("shop", 2);
        badCommit.getOriginBuilder().getCommitBuilder().setId("main");

        assertThatThrownBy(() -> control.updateService(update("web", "a".repeat(201))))
                .hasMessage("INVALID_ARGUMENT: message: has 201 characters, and the limit is 200");
        assertThatThrownBy(() -> deploy(stack("shop", "a\tb"))).hasMessageStartingWith("INVALID_ARGUMENT: message: ");
        assertThatThrownBy(() -> push(badCommit)).hasMessageStartingWith("INVALID_ARGUMENT: origin.commit.id: ");
        assertThatThrownBy(() -> push(build("a b", 2))).hasMessageStartingWith("INVALID_ARGUMENT: origin.stacks: ");
        assertThat(manager.state.current().index()).isEqualTo(before.index());
    }
}
