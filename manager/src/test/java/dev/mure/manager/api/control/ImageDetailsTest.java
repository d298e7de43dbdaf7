package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.FieldMask;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Explanation;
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
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the validation of specs against what their images declare, through a real gRPC server and stubbed agents. */
class ImageDetailsTest {

    private static final String REGISTRY_IMAGE = "127.0.0.1:5000/web:1";
    private static final String LOCAL_IMAGE = "web:1";
    private static final String FIRST_DIGEST = "sha256:" + "1".repeat(64);
    private static final String SECOND_DIGEST = "sha256:" + "2".repeat(64);
    private static final String ARM_ON_AMD = " is for linux/arm64, but the nodes are linux/amd64; nothing was changed";

    /** The digest that the tag resolves to in the registry; empty until the image is pushed. */
    private volatile String pushedDigest = "";
    /** Image details, keyed by digest for pushed images and by node id for local ones. */
    private final Map<String, ImageDetails> images = new ConcurrentHashMap<>();
    private final AtomicInteger queryCount = new AtomicInteger();
    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        manager.agents = (nodeId, query, _) -> handleQuery(nodeId, query);
        addNode("n1", "x86_64");
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    @Test
    void everyRequestRejectsAnImageForAnotherArchitecture() {
        push(FIRST_DIGEST, image("arm64"));
        assertRejected(() -> create(spec(REGISTRY_IMAGE)), REGISTRY_IMAGE + ARM_ON_AMD, "--platform linux/amd64",
                "--no-resolve-image");
        assertRejected(() -> control.deployStack(stack(REGISTRY_IMAGE)), "shop_web", ARM_ON_AMD,
                "--resolve-image never");
        assertRejected(
                () -> control.planStack(PlanStackRequest.newBuilder().setDeployment(stack(REGISTRY_IMAGE)).build()),
                ARM_ON_AMD);
        assertThat(manager.state.current().services()).isEmpty();

        create(spec(LOCAL_IMAGE));
        UpdateServiceRequest update = request(spec(REGISTRY_IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP).build();
        assertRejected(() -> control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update).build()), ARM_ON_AMD);
        assertRejected(() -> control.updateService(update), ARM_ON_AMD);
        assertRejected(() -> control.updateService(update.toBuilder().setImageDigest(FIRST_DIGEST).build()),
                ARM_ON_AMD);
        assertRejected(() -> update(spec(REGISTRY_IMAGE + '@' + FIRST_DIGEST), ImageChoice.IMAGE_CHOICE_LOOK_UP),
                ARM_ON_AMD);
        assertThat(currentRevision().getNumber()).isOne();

        update(spec(REGISTRY_IMAGE), ImageChoice.IMAGE_CHOICE_UNSPECIFIED);
        assertThat(currentRevision().getNumber()).as("check skipped on request").isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"LOOK_UP_IMAGE", "DESCRIBE_IMAGE"})
    void aHungAgentLeavesTimeForAnother(AgentQuery.KindCase hangsOn) {
        addNode("n2", "x86_64");
        push(FIRST_DIGEST, image("amd64"));
        CountDownLatch finished = new CountDownLatch(1);
        manager.agents = (nodeId, query, timeout) -> {
            if (nodeId.equals("n1") && query.getKindCase() == hangsOn
                    && !finished.await(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw Status.DEADLINE_EXCEEDED.asException();
            }
            return handleQuery(nodeId, query);
        };

        create(spec(REGISTRY_IMAGE));
        finished.countDown();

        assertThat(currentRevision().getImageDigest()).isEqualTo(FIRST_DIGEST);
        assertThat(currentRevision().getImageDetails()).isEqualTo(image("amd64"));
    }

    @Test
    void forcedUpdateChecksAReloadedImage() {
        images.put("n1", image("amd64"));
        create(spec(LOCAL_IMAGE));
        images.put("n1", image("arm64"));
        assertRejected(() -> update(forced(LOCAL_IMAGE), ImageChoice.IMAGE_CHOICE_KEEP), LOCAL_IMAGE + ARM_ON_AMD);
    }

    @Test
    void nativeAndEmulatingNodesQualifyUnlessConstraintsExcludeThem() {
        addNode("n2", "x86_64", "arm64");
        push(FIRST_DIGEST, image("arm64"));
        ServiceSpec.Builder onFirstNode = spec(REGISTRY_IMAGE).toBuilder();
        onFirstNode.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n1");
        assertRejected(() -> create(onFirstNode.build()), "the nodes that meet the constraints are linux/amd64");
        create(spec(REGISTRY_IMAGE));
        assertThat(currentRevision().getImageDetails()).isEqualTo(image("arm64"));
        assertRejected(() -> update(onFirstNode.build(), ImageChoice.IMAGE_CHOICE_KEEP), "is for linux/arm64");
    }

    @Test
    void localBuildsOnMoreNodesAddPlatformsWithoutReplacingTasks() {
        addNode("n2", "aarch64");
        images.put("n1", image("amd64"));
        create(spec(LOCAL_IMAGE));
        assertThat(Platforms.format(currentRevision().getImageDetails().getPlatformsList())).isEqualTo("linux/amd64");
        images.put("n2", image("arm64"));
        update(spec(LOCAL_IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        assertThat(currentRevision().getNumber()).isOne();
        assertThat(Platforms.format(currentRevision().getImageDetails().getPlatformsList()))
                .isEqualTo("linux/amd64, linux/arm64");
    }

    @Test
    void warnsWhenAGlobalServiceWouldStopRunningOnSomeNodes() {
        addNode("n2", "aarch64");
        push(FIRST_DIGEST, image("amd64"));
        create(spec(LOCAL_IMAGE).toBuilder().setGlobal(GlobalMode.getDefaultInstance()).build());
        assertThat(update(spec(REGISTRY_IMAGE).toBuilder().setGlobal(GlobalMode.getDefaultInstance()).build(),
                ImageChoice.IMAGE_CHOICE_LOOK_UP).getWarningsList())
                .containsExactly("the image is for linux/amd64: the service stops running on the linux/arm64 nodes");
    }

    @ParameterizedTest
    @ValueSource(strings = {REGISTRY_IMAGE, LOCAL_IMAGE})
    void everyRequestWarnsAboutAVolumeWithoutAMount(String name) {
        ImageDetails withVolume = image("amd64").toBuilder().addVolumes("/data").build();
        push(FIRST_DIGEST, withVolume);
        addNode("n2", "x86_64");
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
    void everyRequestRejectsADatabaseWithoutItsVolume() {
        String fact = "the image declares VOLUME /var/lib/db, and nothing is mounted";
        push(FIRST_DIGEST, database());
        assertRejected(() -> create(spec(REGISTRY_IMAGE)), fact, "use --mount type=volume,target=/var/lib/db");
        assertRejected(() -> control.deployStack(stack(REGISTRY_IMAGE)), "service shop_web: " + fact,
                "on purpose, add \"/var/lib/db\" to the service's volumes");
        assertThat(manager.state.current().services()).isEmpty();

        ServiceSpec.Builder onPurpose = spec(REGISTRY_IMAGE).toBuilder();
        onPurpose.getTaskBuilder().getContainerBuilder().addMountsBuilder().setTarget("/var/lib/db");
        create(onPurpose.build());
        UpdateServiceRequest unmount = request(spec(REGISTRY_IMAGE), ImageChoice.IMAGE_CHOICE_KEEP).build();
        assertRejected(() -> control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(unmount).build()), fact);
        assertRejected(() -> control.updateService(unmount), fact, "use --mount-add type=volume,target=/var/lib/db");
        assertRejected(() -> control.patchService(PatchServiceRequest.newBuilder().setService("web")
                .setUpdateMask(FieldMask.newBuilder().addPaths("task.container.mounts")).build()), fact);
    }

    @Test
    void aNewImageIsRejectedForANewVolumeButARestartIsNot() {
        push(FIRST_DIGEST, image("amd64"));
        create(spec(REGISTRY_IMAGE));
        push(SECOND_DIGEST, database());

        assertRejected(() -> update(spec(REGISTRY_IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP), "VOLUME /var/lib/db");
        assertThat(update(forced(REGISTRY_IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP).getRevision()).isEqualTo(2);
    }

    @Test
    void aServiceThatLacksItsVolumeAlreadyIsUpdatedRolledBackAndExplained() {
        push(FIRST_DIGEST, database());
        var _ = control.createService(CreateServiceRequest.newBuilder().setSpec(spec(REGISTRY_IMAGE)).build());
        update(spec(REGISTRY_IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        push(SECOND_DIGEST, database());
        update(scaled(2), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        ServiceSpec.Builder mounted = spec(REGISTRY_IMAGE).toBuilder();
        mounted.getTaskBuilder().getContainerBuilder().addMountsBuilder().setTarget("/var/lib/db");
        update(mounted.build(), ImageChoice.IMAGE_CHOICE_KEEP);
        assertThat(causes()).doesNotContain("volume-unmounted");

        var _ = control.rollbackService(RollbackServiceRequest.newBuilder().setService("web").setToRevision(3).build());

        assertThat(causes()).contains("volume-unmounted");
    }

    private static ImageDetails database() {
        return image("amd64").toBuilder().addVolumes("/var/lib/db").build();
    }

    private List<String> causes() {
        ClusterState state = manager.state.current();
        return new Explanations(state, state.clockMillis(), ManagerObservations.HEALTHY).all().stream()
                .map(Explanation::getCause).toList();
    }

    @Test
    void scalingQueriesNoAgent() {
        push(FIRST_DIGEST, image("amd64"));
        create(spec(REGISTRY_IMAGE));
        push(SECOND_DIGEST, image("arm64"));
        queryCount.set(0);
        control.updateService(request(scaled(5), ImageChoice.IMAGE_CHOICE_KEEP).setRefreshImage(true).build());
        control.updateService(
                request(scaled(6), ImageChoice.IMAGE_CHOICE_LOOK_UP).setImageDigest(FIRST_DIGEST).build());
        assertThat(queryCount).hasValue(0);
        assertThat(currentRevision().getImageDigest()).isEqualTo(FIRST_DIGEST);
    }

    @Test
    void refreshResolvesTheTagOnlyWhenAllTasksAreReplaced() {
        push(FIRST_DIGEST, image("amd64"));
        create(spec(REGISTRY_IMAGE));
        push(SECOND_DIGEST, image("amd64"));
        ServiceSpec.Builder constrained = spec(REGISTRY_IMAGE).toBuilder();
        constrained.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n1");
        refresh(constrained.build());
        assertThat(currentRevision().getImageDigest()).isEqualTo(FIRST_DIGEST);
        refresh(forced(REGISTRY_IMAGE));
        assertThat(currentRevision().getImageDigest()).isEqualTo(SECOND_DIGEST);
    }

    @Test
    void failedRefreshKeepsThePinnedDigestAndWarns() {
        push(FIRST_DIGEST, image("amd64"));
        create(spec(REGISTRY_IMAGE));
        pushedDigest = "";
        assertThat(refresh(forced(REGISTRY_IMAGE)).getWarningsList()).singleElement().asString()
                .contains("could not be looked up", FIRST_DIGEST, "No such image");
        assertThat(currentRevision().getImageDigest()).isEqualTo(FIRST_DIGEST);
    }

    @Test
    void refreshUnpinsATagThatIsNowALocalBuild() {
        control.createService(CreateServiceRequest.newBuilder().setSpec(spec(LOCAL_IMAGE))
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP).setImageDigest(FIRST_DIGEST).build());
        assertThat(refresh(forced(LOCAL_IMAGE)).getWarningsList()).isEmpty();
        assertThat(currentRevision().getImageDigest()).isEmpty();
    }

    private AgentResponse handleQuery(String nodeId, AgentQuery query) {
        queryCount.incrementAndGet();
        AgentResponse.Builder response = AgentResponse.newBuilder();
        if (query.hasDescribeImage()) {
            Optional.ofNullable(images.get(
                    ImageName.parse(query.getDescribeImage().getImage()).digest().orElse(nodeId)))
                    .ifPresent(response::setImageDetails);
        } else if (query.getLookUpImage().getImage().equals(LOCAL_IMAGE)) {
            response.setImageFound(ImageFound.getDefaultInstance());
        } else if (pushedDigest.isEmpty()) {
            response.setError("No such image").setFailure(FailureKind.FAILURE_KIND_IMAGE);
        } else {
            response.setImageFound(ImageFound.newBuilder().setDigest(pushedDigest));
        }
        return response.build();
    }

    private void addNode(String id, String architecture, String... emulated) {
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
        return spec(REGISTRY_IMAGE).toBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas))
                .build();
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

    private Revision currentRevision() {
        return manager.state.current().serviceByName("web").flatMap(manager.state.current()::currentRevision)
                .orElseThrow();
    }

    private static void assertRejected(Runnable call, String... message) {
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(call::run)
                .withMessageStartingWith("FAILED_PRECONDITION").withMessageContainingAll(message);
    }
}
