package dev.mure.manager.api.control;

import static dev.mure.manager.planning.images.ImageScenario.digest;
import static dev.mure.v1.ImageChoice.IMAGE_CHOICE_KEEP;
import static dev.mure.v1.ImageChoice.IMAGE_CHOICE_LOOK_UP;
import static dev.mure.v1.ImageChoice.IMAGE_CHOICE_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.util.Durations;
import dev.mure.docker.StackLabel;
import dev.mure.docker.TaggedImage;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.ImageScenario;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Cluster;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Difference;
import dev.mure.v1.ExportStackRequest;
import dev.mure.v1.ExportStackResponse;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageFound;
import dev.mure.v1.ImageView;
import dev.mure.v1.ImageView.Usage;
import dev.mure.v1.ListImagesRequest;
import dev.mure.v1.LookUpImageRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutImageResponse;
import dev.mure.v1.PutNode;
import dev.mure.v1.RemoveImageRequest;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import dev.mure.v1.UpdateSwarmRequest;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the requests for pushed images, and how services are pinned to them, through a real gRPC server. */
class PushedImageRequestsTest {

    private static final String APP = "app:1";
    private static final String REGISTRY_DIGEST = digest(999);

    private final List<AgentQuery> registryQueries = new CopyOnWriteArrayList<>();
    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        manager.agents = (_, query, _) -> {
            registryQueries.add(query);
            return AgentResponse.newBuilder().setImageFound(ImageFound.newBuilder().setDigest(REGISTRY_DIGEST)).build();
        };
        manager.state.apply(
                Mutation.newBuilder().setPutNode(
                        PutNode.newBuilder().setId("n1").setName("host1").setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n1").setDescription(
                        NodeDescription.newBuilder().setRuntime("docker").setFeatureLevel(FeatureLevel.CURRENT)
                                .setOs("linux").setArchitecture("x86_64")))
                        .build());
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    private PutImageResponse push(String name, int version) {
        return push(name, version, "amd64");
    }

    private PutImageResponse push(String name, int version, String architecture) {
        PutImageRequest.Builder request = ImageScenario.request(name, version, "n1");
        request.getContentBuilder().getPlatformBuilder().setOs("linux").setArchitecture(architecture);
        return control.putImage(request.build());
    }

    private void remove(String name) {
        assertThat(control.removeImage(RemoveImageRequest.newBuilder().setName(name).build()).getName()).isNotEmpty();
    }

    private List<ImageView> list() {
        return control.listImages(ListImagesRequest.getDefaultInstance()).getImagesList();
    }

    private void create(String image) {
        assertThat(control.createService(CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", image))
                .setImageChoice(IMAGE_CHOICE_LOOK_UP).build()).getId()).isNotEmpty();
    }

    private ServiceView web() {
        return control.getService(GetServiceRequest.newBuilder().setService("web").setForDocker(true).build())
                .getService();
    }

    /** Changes the image in the spec that it has read, as the CLI does. */
    private UpdateServiceRequest.Builder update(String image, ImageChoice choice) {
        ServiceView web = web();
        ServiceSpec.Builder spec = web.getSpec().toBuilder();
        spec.getTaskBuilder().getContainerBuilder().setImage(image);
        return UpdateServiceRequest.newBuilder().setService("web").setSpecVersion(web.getSpecVersion()).setSpec(spec)
                .setImageChoice(choice);
    }

    /** Sends the spec without its pin, as a Docker client does. */
    private UpdateServiceRequest.Builder dockerUpdate(String image) {
        TaggedImage tagged = TaggedImage.forUpdate(web().getSpec().getTask().getContainer().getImage(), image);
        UpdateServiceRequest.Builder request =
                update(tagged.name(), tagged.choice()).setImageDigest(tagged.digest()).setRefreshImage(tagged.isBare());
        request.getSpecBuilder().getTaskBuilder().getContainerBuilder().clearPushedImage();
        return request;
    }

    private Effect apply(UpdateServiceRequest.Builder request) {
        return control.updateService(request.build()).getEffect();
    }

    private Revision revision(String service) {
        ClusterState state = manager.state.current();
        return state.serviceByName(service).flatMap(state::currentRevision).orElseThrow();
    }

    private void assertRuns(String image, String pushedImage, String registryDigest) {
        assertThat(revision("web").getTask().getContainer().getImage()).isEqualTo(image);
        assertThat(revision("web").getTask().getContainer().getPushedImage()).isEqualTo(pushedImage);
        assertThat(revision("web").getImageDigest()).isEqualTo(registryDigest);
    }

    @Test
    void listsTheVersionsOfEachNameWithTheirCopiesAndUsers() {
        assertThat(push("app", 3).getName()).isEqualTo("app:latest");
        assertThat(push(APP, 1).getChanged()).isTrue();
        assertThat(push(APP, 1).getChanged()).isFalse();
        create(APP);
        push(APP, 2);
        assertThat(push(APP, 1).getChanged()).isTrue();
        assertThat(list()).extracting(view -> view.getImage().getId())
                .containsExactly("app:1@" + digest(1), "app:1@" + digest(2), "app:latest@" + digest(3));
        assertThat(list().getFirst().getNodeNamesList()).containsExactly("host1");
        assertThat(list().getFirst().getDesiredCopies()).isEqualTo(1);
        assertThat(list().getFirst().getServiceNamesList()).containsExactly("web");
    }

    @Test
    void tagsAreCaseSensitive() {
        push("app:v", 1);
        push("app:V", 2);
        assertThat(list()).hasSize(2).noneMatch(view -> view.getImage().getSuperseded());
    }

    @Test
    void aChangedPushCreatesARevisionAndAnUnchangedOneDoesNot() {
        push(APP, 1);
        create(APP);
        push(APP, 1);
        assertThat(apply(update(APP, IMAGE_CHOICE_LOOK_UP))).isEqualTo(Effect.UNCHANGED);

        push(APP, 2);
        assertThat(apply(update(APP, IMAGE_CHOICE_KEEP))).isEqualTo(Effect.UNCHANGED);
        assertThat(apply(update(APP, IMAGE_CHOICE_UNSPECIFIED))).isEqualTo(Effect.UNCHANGED);
        assertThat(control.planUpdate(
                PlanUpdateRequest.newBuilder().setUpdate(update(APP, IMAGE_CHOICE_LOOK_UP)).build())
                .getChangesList())
                .containsExactly(Difference.newBuilder().setField("task.container.pushed_image")
                        .setSetting("image digest").setBefore(digest(1))
                        .setAfter(digest(2)).build());
        assertThat(apply(update(APP, IMAGE_CHOICE_LOOK_UP))).isEqualTo(Effect.NEW_REVISION);
        assertRuns(APP, digest(2), "");

        assertThat(control.rollbackService(
                RollbackServiceRequest.newBuilder().setService("web").setToRevision(1).build()).getRevision()).isOne();
        assertRuns(APP, digest(1), "");
        assertThat(registryQueries).isEmpty();
    }

    /** As in an export from another cluster, which has its own build. */
    @Test
    void warnsOfADigestThatThePushedImageOfThatNameLacks() {
        push(APP, 1);
        create(APP);

        assertThat(control.updateService(update(APP + '@' + digest(2), IMAGE_CHOICE_LOOK_UP).build()).getWarningsList())
                .anyMatch(line -> line.endsWith("push that build, or remove the digest"));
    }

    @Test
    void aPushRedirectsAServiceOfThatNameOnlyOnRequest() {
        create(APP);
        push(APP, 1);
        UpdateServiceResponse response = control.updateService(update(APP, IMAGE_CHOICE_LOOK_UP).build());
        assertThat(response.getEffect()).isEqualTo(Effect.UNCHANGED);
        assertThat(response.getWarningsList()).anyMatch(line -> line.endsWith("the image as app:1@" + digest(1)));
        apply(dockerUpdate(APP + '@' + digest(1)));
        assertRuns(APP, "", REGISTRY_DIGEST);

        apply(update(APP + '@' + digest(1), IMAGE_CHOICE_LOOK_UP));
        assertRuns(APP + '@' + digest(1), digest(1), "");
    }

    @Test
    void aDigestOutlastsPushesAndTheUpdatesOfAllClients() {
        String exact = APP + '@' + digest(1);
        push(APP, 1);
        create(exact);
        push(APP, 2);

        assertThat(apply(update(exact, IMAGE_CHOICE_LOOK_UP))).isEqualTo(Effect.UNCHANGED);
        UpdateServiceRequest.Builder forced = dockerUpdate(exact);
        forced.getSpecBuilder().getTaskBuilder().setForceUpdate(1);
        assertThat(apply(forced)).isEqualTo(Effect.NEW_REVISION);
        assertThatThrownBy(() -> apply(update(APP + '@' + digest(7), IMAGE_CHOICE_LOOK_UP)))
                .hasMessageStartingWith("NOT_FOUND: pushed image app:1 has no version");
        assertRuns(exact, digest(1), "");

        apply(update(APP, IMAGE_CHOICE_LOOK_UP));
        assertRuns(APP, digest(2), "");
        assertThat(apply(update(APP + '@' + digest(2), IMAGE_CHOICE_LOOK_UP))).isEqualTo(Effect.UNCHANGED);
        assertThat(registryQueries).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"IMAGE_CHOICE_LOOK_UP", "IMAGE_CHOICE_KEEP", "IMAGE_CHOICE_UNSPECIFIED"})
    void anExportChangesNothingAfterItsTagsHaveMoved(ImageChoice choice) {
        push(APP, 1);
        DeployStackRequest.Builder files = stack("");
        files.getStackBuilder().getServicesBuilderList().forEach(service -> service.getSpecBuilder().addLabelsBuilder()
                .setKey(StackLabel.IMAGE_KEY).setValue(service.getSpec().getTask().getContainer().getImage()));
        deploy(files);
        ExportStackResponse exported = control.exportStack(ExportStackRequest.newBuilder().setStack("shop").build());
        push(APP, 2);
        manager.agents = (_, _, _) -> AgentResponse.newBuilder()
                .setImageFound(ImageFound.newBuilder().setDigest(digest(998))).build();
        assertThat(plannedChanges(files)).containsExactly("shop_web", "shop_api");

        DeployStackRequest.Builder again = stack("").setStack(exported.getStack()).setImageChoice(choice);
        assertThat(plannedChanges(again)).isEmpty();
        again.getStackBuilder().getServicesBuilderList().forEach(service -> service.getSpecBuilder().getLabelsBuilder(0)
                .setValue(service.getSpec().getTask().getContainer().getImage()));
        assertThat(plannedChanges(again)).as("with the label that a compose file implies").isEmpty();

        again.getStackBuilder().getServicesBuilderList()
                .forEach(service -> service.getSpecBuilder().getTaskBuilder().getContainerBuilder().addEnv("A=1"));
        deploy(again);
        assertThat(List.of(revision("shop_web"), revision("shop_api"))).map(PushedImages::digest)
                .containsExactly(digest(1), REGISTRY_DIGEST);
    }

    @Test
    void aChangedNameDropsThePin() {
        push(APP, 1);
        create("other:1");
        apply(update(APP, IMAGE_CHOICE_LOOK_UP));
        assertRuns(APP, digest(1), "");
        apply(update("other:2", IMAGE_CHOICE_LOOK_UP));
        assertRuns("other:2", "", REGISTRY_DIGEST);
    }

    @Test
    void aDockerClientKeepsTheVersionThatItReadUnlessItResolvesTheName() {
        push(APP, 1);
        create(APP);
        push(APP, 2);
        assertThat(web().getDocker().getCurrent().getImageDigest()).isEqualTo(digest(1));
        assertThat(apply(dockerUpdate(APP + '@' + digest(1)))).isEqualTo(Effect.UNCHANGED);
        assertThat(apply(dockerUpdate(APP))).isEqualTo(Effect.UNCHANGED);

        String resolved = control.lookUpImage(LookUpImageRequest.newBuilder().setImage(APP).build()).getDigest();
        apply(dockerUpdate(APP + '@' + resolved));
        assertRuns(APP, digest(2), "");
        apply(dockerUpdate(APP + '@' + REGISTRY_DIGEST));
        assertRuns(APP, digest(2), "");

        push(APP, 3);
        UpdateServiceRequest.Builder forced = dockerUpdate(APP);
        forced.getSpecBuilder().getTaskBuilder().setForceUpdate(1);
        apply(forced);
        assertRuns(APP, digest(3), "");
        assertThat(registryQueries).isEmpty();
    }

    @Test
    void rejectsAnImageOfAnotherPlatformAndAnUnknownVersion() {
        push(APP, 1, "arm64");
        assertThatThrownBy(() -> create(APP))
                .hasMessageContaining("image app:1 is for linux/arm64, but the nodes are linux/amd64");
        push(APP, 2);
        create(APP);
        assertThat(Platforms.format(revision("web").getImageDetails().getPlatformsList())).isEqualTo("linux/amd64");

        UpdateServiceRequest.Builder unknown = update(APP, IMAGE_CHOICE_KEEP);
        unknown.getSpecBuilder().getTaskBuilder().getContainerBuilder().setPushedImage(digest(7));
        assertThatThrownBy(() -> apply(unknown)).hasMessageStartingWith("NOT_FOUND: pushed image app:1 has no version");
    }

    @Test
    void removesAnImageOnlyIfNoRetainedRevisionNeedsIt() {
        push(APP, 1);
        create(APP);
        push(APP, 2);
        apply(update("other:1", IMAGE_CHOICE_LOOK_UP));
        assertThatThrownBy(() -> remove(APP))
                .hasMessage("FAILED_PRECONDITION: image app:1 is needed by a retained revision of service web");

        assertThat(control.removeService(RemoveServiceRequest.newBuilder().setService("web").build()).getId())
                .isNotEmpty();
        remove(APP);
        assertThat(list()).isEmpty();
        assertThatThrownBy(() -> remove(APP)).hasMessageStartingWith("NOT_FOUND: no such image: app:1");
    }

    private void prune(String name) {
        assertThat(control.removeImage(RemoveImageRequest.newBuilder().setName(name).setPrune(true).build()).getName())
                .isNotEmpty();
    }

    @Test
    void pruningSparesAnImageForAnHourAfterEachPush() {
        push(APP, 1);
        manager.state.advance(Duration.ofMinutes(61));
        assertThat(list()).extracting(ImageView::getUsage).containsExactly(Usage.USAGE_UNUSED);

        push(APP, 1);
        manager.state.advance(Duration.ofMinutes(59));
        assertThat(list()).extracting(ImageView::getUsage).containsExactly(Usage.USAGE_JUST_PUSHED);
        assertThatThrownBy(() -> prune(APP)).hasMessageEndingWith("image app:1 was pushed within the last hour");

        manager.state.advance(Duration.ofMinutes(2));
        prune(APP);
        assertThat(list()).isEmpty();
    }

    @Test
    void pruningSparesEveryVersionOfANameThatIsNeeded() {
        push(APP, 1);
        create(APP);
        push(APP, 2);
        manager.state.advance(Duration.ofDays(1));

        assertThat(list()).extracting(ImageView::getUsage).containsExactly(Usage.USAGE_NEEDED, Usage.USAGE_NEEDED);
        assertThatThrownBy(() -> prune(APP)).hasMessageContaining("is needed by");
    }

    private Cluster pruneAfter(long minutes) {
        UpdateSwarmRequest.Builder request = UpdateSwarmRequest.newBuilder();
        request.getSwarmUpdateBuilder().setPruneImagesAfter(Durations.fromMinutes(minutes));
        var _ = control.updateSwarm(request.build());
        return manager.state.current().cluster().orElseThrow();
    }

    @Test
    void automaticPruningWaitsAtLeastAnHour() {
        assertThatThrownBy(() -> pruneAfter(59)).hasMessageContaining("must be at least 1h");
        assertThatThrownBy(() -> pruneAfter(-60)).hasMessageContaining("must be at least 1h");
        assertThat(pruneAfter(60).getPruneImagesAfter()).isEqualTo(Durations.fromHours(1));
        assertThat(pruneAfter(0).hasPruneImagesAfter()).isFalse();
    }

    private static DeployStackRequest.Builder stack(String webVersion) {
        DeployStackRequest.Builder request = DeployStackRequest.newBuilder().setImageChoice(IMAGE_CHOICE_LOOK_UP);
        StackSpec.Builder stack = request.getStackBuilder().setName("shop");
        stack.addServicesBuilder().setSpec(SpecSamples.redis("shop_web", APP)).getSpecBuilder().getTaskBuilder()
                .getContainerBuilder().setPushedImage(webVersion);
        stack.addServicesBuilder().setSpec(SpecSamples.redis("shop_api", "api:1"));
        return request;
    }

    private List<String> plannedChanges(DeployStackRequest.Builder request) {
        return control.planStack(PlanStackRequest.newBuilder().setDeployment(request).build()).getChangesList().stream()
                .filter(change -> change.getEffect() != StackChange.Effect.UNCHANGED).map(StackChange::getName)
                .toList();
    }

    private void deploy(DeployStackRequest.Builder request) {
        assertThat(control.deployStack(request.build()).getIndex()).isPositive();
    }

    @Test
    void aDeploymentChangesOnlyTheServiceWhoseImageChanged() {
        push(APP, 1);
        push("api:1", 5);
        deploy(stack(digest(1)));
        assertThat(PushedImages.digest(revision("shop_api"))).isEqualTo(digest(5));
        StackSpec exported = control.exportStack(ExportStackRequest.newBuilder().setStack("shop").build()).getStack();
        assertThat(exported.toString()).doesNotContain("pushed_image");
        assertThat(plannedChanges(stack("").setStack(exported))).isEmpty();

        assertThat(plannedChanges(stack(digest(2)))).as("before the push").containsExactly("shop_web");
        assertThatThrownBy(() -> deploy(stack(digest(2)))).hasMessageContaining("has no version");
        push(APP, 2);
        assertThat(plannedChanges(stack(""))).containsExactly("shop_web");
        assertThat(plannedChanges(stack("").setImageChoice(IMAGE_CHOICE_KEEP))).isEmpty();
        assertThat(plannedChanges(stack("").setImageChoice(IMAGE_CHOICE_UNSPECIFIED))).isEmpty();
        assertThat(registryQueries).isEmpty();
    }

    @Test
    void aBuiltImageReplacesTheRegistrysInAStack() {
        deploy(stack(""));
        push(APP, 1);
        assertThat(plannedChanges(stack(""))).isEmpty();
        deploy(stack(digest(1)));
        assertThat(revision("shop_web").getTask().getContainer().getPushedImage()).isEqualTo(digest(1));
        assertThat(revision("shop_web").getImageDigest()).isEmpty();
    }

    @Test
    void aWaitingStepOfAStackNeedsItsImage() {
        push(APP, 1);
        DeployStackRequest.Builder request = stack("");
        request.getStackBuilder().getServicesBuilder(0).addDependsOn("shop_api");
        deploy(request);
        assertThatThrownBy(() -> remove(APP)).hasMessageEndingWith("the deployment or rollback of stack shop");
    }

    @Test
    void aRestoredSnapshotHasTheImagesAndTheirCopies() {
        push(APP, 1);
        ClusterState state = manager.state.current();
        ClusterState restored = ClusterState.restore(state.snapshotHeader().build(), state.records().iterator());
        assertThat(PushedImages.newest(restored, APP)).isPresent().isEqualTo(PushedImages.newest(state, APP));
        assertThat(ImageCopies.sources(restored, digest(1))).extracting(Node::getId).containsExactly("n1");
    }
}
