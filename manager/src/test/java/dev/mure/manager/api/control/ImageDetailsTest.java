package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.Platforms;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.FailureKind;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImageFound;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the validation of specs against what their images declare, through a real gRPC server and stubbed agents. */
class ImageDetailsTest {

    private static final String PUSHED = "127.0.0.1:5000/web:1";
    private static final String LOADED = "web:1";
    private static final String FIRST = "sha256:" + "1".repeat(64);
    private static final String SECOND = "sha256:" + "2".repeat(64);
    private static final String ARM_ON_AMD = " is for linux/arm64, but the nodes are linux/amd64; nothing was changed";

    /** The digest that the tag resolves to in the registry; empty until the image is pushed. */
    private volatile String pushedDigest = "";
    /** Image details, keyed by digest for pushed images and by node id for local ones. */
    private final Map<String, ImageDetails> images = new ConcurrentHashMap<>();
    private final AtomicInteger questions = new AtomicInteger();
    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        manager.agents = (nodeId, question, _) -> answer(nodeId, question);
        node("n1", "x86_64");
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    @Test
    void anImageForAnotherArchitectureIsRefusedByEveryRequest() {
        push(FIRST, image("arm64"));
        assertRefused(() -> create(spec(PUSHED)), PUSHED + ARM_ON_AMD, "--platform linux/amd64", "--no-resolve-image");
        assertRefused(() -> control.deployStack(stack(PUSHED)), "shop_web", ARM_ON_AMD, "--resolve-image never");
        assertRefused(() -> control.planStack(PlanStackRequest.newBuilder().setDeployment(stack(PUSHED)).build()),
                ARM_ON_AMD);
        assertThat(manager.state.current().services()).isEmpty();

        create(spec(LOADED));
        UpdateServiceRequest update = request(spec(PUSHED), ImageChoice.IMAGE_CHOICE_LOOK_UP).build();
        assertRefused(() -> control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update).build()), ARM_ON_AMD);
        assertRefused(() -> control.updateService(update), ARM_ON_AMD);
        assertRefused(() -> control.updateService(update.toBuilder().setImageDigest(FIRST).build()), ARM_ON_AMD);
        assertRefused(() -> update(spec(PUSHED + '@' + FIRST), ImageChoice.IMAGE_CHOICE_LOOK_UP), ARM_ON_AMD);
        assertThat(current().getNumber()).isOne();

        update(spec(PUSHED), ImageChoice.IMAGE_CHOICE_UNSPECIFIED);
        assertThat(current().getNumber()).as("unchecked on request").isEqualTo(2);
    }

    @Test
    void aForcedUpdateChecksAnImageThatWasLoadedAgain() {
        images.put("n1", image("amd64"));
        create(spec(LOADED));
        images.put("n1", image("arm64"));
        assertRefused(() -> update(forced(LOADED), ImageChoice.IMAGE_CHOICE_KEEP), LOADED + ARM_ON_AMD);
    }

    @Test
    void nodesThatEmulateOrAreOfThatArchitectureCountUnlessConstraintsExcludeThem() {
        node("n2", "x86_64", "arm64");
        push(FIRST, image("arm64"));
        ServiceSpec.Builder onFirst = spec(PUSHED).toBuilder();
        onFirst.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n1");
        assertRefused(() -> create(onFirst.build()), "the nodes that meet the constraints are linux/amd64");
        create(spec(PUSHED));
        assertThat(current().getImageDetails()).isEqualTo(image("arm64"));
        assertRefused(() -> update(onFirst.build(), ImageChoice.IMAGE_CHOICE_KEEP), "is for linux/arm64");
    }

    @Test
    void buildsOnFurtherNodesWidenThePlatformsWithoutReplacingTasks() {
        node("n2", "aarch64");
        images.put("n1", image("amd64"));
        create(spec(LOADED));
        assertThat(Platforms.format(current().getImageDetails().getPlatformsList())).isEqualTo("linux/amd64");
        images.put("n2", image("arm64"));
        update(spec(LOADED), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        assertThat(current().getNumber()).isOne();
        assertThat(Platforms.format(current().getImageDetails().getPlatformsList()))
                .isEqualTo("linux/amd64, linux/arm64");
    }

    @Test
    void aGlobalServiceWarnsOfTheNodesThatItLeaves() {
        node("n2", "aarch64");
        push(FIRST, image("amd64"));
        create(spec(LOADED).toBuilder().setGlobal(GlobalMode.getDefaultInstance()).build());
        assertThat(update(spec(PUSHED).toBuilder().setGlobal(GlobalMode.getDefaultInstance()).build(),
                ImageChoice.IMAGE_CHOICE_LOOK_UP).getWarningsList())
                .containsExactly("the image is for linux/amd64: the service stops running on the linux/arm64 nodes");
    }

    @ParameterizedTest
    @ValueSource(strings = {PUSHED, LOADED})
    void everyRequestWarnsOfAVolumeWithoutAMount(String name) {
        ImageDetails withVolume = image("amd64").toBuilder().addVolumes("/data").build();
        push(FIRST, withVolume);
        node("n2", "x86_64");
        images.put("n2", withVolume);
        List<List<String>> warnings = List.of(
                create(spec(name)).getWarningsList(),
                control.planUpdate(PlanUpdateRequest.newBuilder()
                        .setUpdate(request(forced(name), ImageChoice.IMAGE_CHOICE_KEEP)).build()).getWarningsList(),
                update(forced(name), ImageChoice.IMAGE_CHOICE_KEEP).getWarningsList(),
                control.getService(GetServiceRequest.newBuilder().setService("web").build()).getService()
                        .getWarningsList(),
                control.planStack(PlanStackRequest.newBuilder().setDeployment(stack(name)).build()).getWarningsList(),
                control.deployStack(stack(name)).getWarningsList());
        assertThat(warnings).allSatisfy(lines -> assertThat(lines).singleElement().asString()
                .contains("the image declares VOLUME /data", "web-data"));
        assertThat(manager.state.current().serviceByName("shop_web").flatMap(manager.state.current()::currentRevision))
                .get().extracting(Revision::getImageDetails).isEqualTo(withVolume);
    }

    @Test
    void scalingAsksNoAgent() {
        push(FIRST, image("amd64"));
        create(spec(PUSHED));
        push(SECOND, image("arm64"));
        questions.set(0);
        control.updateService(request(scaled(5), ImageChoice.IMAGE_CHOICE_KEEP).setRefreshImage(true).build());
        control.updateService(request(scaled(6), ImageChoice.IMAGE_CHOICE_LOOK_UP).setImageDigest(FIRST).build());
        assertThat(questions).hasValue(0);
        assertThat(current().getImageDigest()).isEqualTo(FIRST);
    }

    @Test
    void aRefreshLooksTheTagUpOnlyWhereAllTasksAreReplaced() {
        push(FIRST, image("amd64"));
        create(spec(PUSHED));
        push(SECOND, image("amd64"));
        ServiceSpec.Builder constrained = spec(PUSHED).toBuilder();
        constrained.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n1");
        refresh(constrained.build());
        assertThat(current().getImageDigest()).isEqualTo(FIRST);
        refresh(forced(PUSHED));
        assertThat(current().getImageDigest()).isEqualTo(SECOND);
    }

    @Test
    void aRefreshThatFailsKeepsThePinAndSaysSo() {
        push(FIRST, image("amd64"));
        create(spec(PUSHED));
        pushedDigest = "";
        assertThat(refresh(forced(PUSHED)).getWarningsList()).singleElement().asString()
                .contains("could not be looked up", FIRST, "No such image");
        assertThat(current().getImageDigest()).isEqualTo(FIRST);
    }

    @Test
    void aRefreshDropsThePinOfATagThatIsNowALocalBuild() {
        control.createService(CreateServiceRequest.newBuilder().setSpec(spec(LOADED))
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP).setImageDigest(FIRST).build());
        assertThat(refresh(forced(LOADED)).getWarningsList()).isEmpty();
        assertThat(current().getImageDigest()).isEmpty();
    }

    private AgentAnswer answer(String nodeId, AgentQuestion question) {
        questions.incrementAndGet();
        AgentAnswer.Builder answer = AgentAnswer.newBuilder();
        if (question.hasDescribeImage()) {
            Optional.ofNullable(images.get(
                    ImageName.parse(question.getDescribeImage().getImage()).digest().orElse(nodeId)))
                    .ifPresent(answer::setImageDetails);
        } else if (question.getLookUpImage().getImage().equals(LOADED)) {
            answer.setImageFound(ImageFound.getDefaultInstance());
        } else if (pushedDigest.isEmpty()) {
            answer.setError("No such image").setFailure(FailureKind.FAILURE_KIND_IMAGE);
        } else {
            answer.setImageFound(ImageFound.newBuilder().setDigest(pushedDigest));
        }
        return answer.build();
    }

    private void node(String id, String architecture, String... emulated) {
        NodeDescription.Builder description = NodeDescription.newBuilder().setRuntime("docker").setOs("linux")
                .setArchitecture(architecture).addAllEmulatedArchitectures(List.of(emulated))
                .setFeatureLevel(FeatureLevel.CURRENT);
        manager.state.apply(
                Mutation.newBuilder().setPutNode(
                        PutNode.newBuilder().setId(id).setName(id).setAvailability(Node.Availability.ACTIVE)).build(),
                Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("s-" + id)
                        .setManagerId("m1").setDescription(description)).build(),
                Mutation.newBuilder().setSetNodeState(
                        SetNodeState.newBuilder().setNodeId(id).setState(NodeState.NODE_STATE_READY)).build());
    }

    private void push(String digest, ImageDetails image) {
        pushedDigest = digest;
        images.put(digest, image);
    }

    private static ImageDetails image(String architecture) {
        return ImageDetails.newBuilder()
                .addPlatforms(ImagePlatform.newBuilder().setOs("linux").setArchitecture(architecture)).build();
    }

    private static ServiceSpec spec(String image) {
        return SpecSamples.redis("web", image);
    }

    private static ServiceSpec forced(String image) {
        ServiceSpec.Builder spec = spec(image).toBuilder();
        spec.getTaskBuilder().setForceUpdate(1);
        return spec.build();
    }

    private static ServiceSpec scaled(int replicas) {
        return spec(PUSHED).toBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas)).build();
    }

    private static DeployStackRequest stack(String image) {
        return DeployStackRequest.newBuilder()
                .setStack(StackSpec.newBuilder().setName("shop")
                        .addServices(StackService.newBuilder().setSpec(SpecSamples.redis("shop_web", image))))
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                .build();
    }

    private CreateServiceResponse create(ServiceSpec spec) {
        return control.createService(CreateServiceRequest.newBuilder().setSpec(spec)
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP).build());
    }

    private UpdateServiceResponse update(ServiceSpec spec, ImageChoice choice) {
        return control.updateService(request(spec, choice).build());
    }

    private UpdateServiceResponse refresh(ServiceSpec spec) {
        return control.updateService(request(spec, ImageChoice.IMAGE_CHOICE_KEEP).setRefreshImage(true).build());
    }

    private UpdateServiceRequest.Builder request(ServiceSpec spec, ImageChoice choice) {
        return UpdateServiceRequest.newBuilder().setService("web").setSpec(spec).setImageChoice(choice)
                .setSpecVersion(manager.state.current().serviceByName("web").orElseThrow().getSpecVersion());
    }

    private Revision current() {
        return manager.state.current().serviceByName("web").flatMap(manager.state.current()::currentRevision)
                .orElseThrow();
    }

    private static void assertRefused(Runnable call, String... message) {
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(call::run)
                .withMessageStartingWith("FAILED_PRECONDITION").withMessageContainingAll(message);
    }
}
