package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.FieldMask;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.FailureKind;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageFound;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.LookUpImageRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PutNode;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RequestId;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a revision's image digest and registry login are resolved, through a real gRPC server and stubbed agents.
 */
class ImageResolutionTest {

    private static final String IMAGE = "127.0.0.1:5000/web:1";
    private static final RegistryLogin LOGIN = RegistryLogin.newBuilder()
            .setRegistry("127.0.0.1:5000")
            .setUsername("me")
            .setPassword("secret")
            .build();

    /** The registry's digests by image. A missing entry represents an image that did not come from a registry. */
    private final Map<String, String> digests = new ConcurrentHashMap<>();
    private final List<LookUpImage> lookups = new CopyOnWriteArrayList<>();
    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        manager.agents = (nodeId, query, timeout) -> {
            assertThat(nodeId).isEqualTo("n1");
            assertThat(timeout).isLessThan(Duration.ofSeconds(10));
            if (query.hasDescribeImage()) {
                return AgentResponse.getDefaultInstance();
            }
            lookups.add(query.getLookUpImage());
            return AgentResponse.newBuilder()
                    .setImageFound(ImageFound.newBuilder()
                            .setDigest(digests.getOrDefault(query.getLookUpImage().getImage(), "")))
                    .build();
        };
        addNode("n1", "docker", FeatureLevel.CURRENT);
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    private void addNode(String id, String runtime, int level) {
        manager.state.apply(
                Mutation.newBuilder()
                        .setPutNode(PutNode.newBuilder().setId(id).setName(id)
                                .setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("s-" + id)
                                .setManagerId("m1")
                                .setDescription(NodeDescription.newBuilder().setRuntime(runtime)
                                        .setFeatureLevel(level)))
                        .build(),
                Mutation.newBuilder()
                        .setSetNodeState(
                                SetNodeState.newBuilder().setNodeId(id).setState(NodeState.NODE_STATE_READY))
                        .build());
    }

    private CreateServiceResponse create(ImageChoice choice) {
        return control.createService(CreateServiceRequest.newBuilder()
                .setSpec(SpecSamples.redis("web", IMAGE))
                .setImageChoice(choice)
                .build());
    }

    private UpdateServiceResponse update(ServiceSpec spec, ImageChoice choice) {
        return control.updateService(request(spec, choice).build());
    }

    private UpdateServiceRequest.Builder request(ServiceSpec spec, ImageChoice choice) {
        return UpdateServiceRequest.newBuilder()
                .setService("web")
                .setSpecVersion(manager.state.current().serviceByName("web").orElseThrow().getSpecVersion())
                .setSpec(spec)
                .setImageChoice(choice);
    }

    private Revision revision(long number) {
        String id = manager.state.current().serviceByName("web").orElseThrow().getId();
        return manager.state.current().revision(id, number).orElseThrow();
    }

    private static ServiceSpec withEnv(String image, String env) {
        ServiceSpec.Builder spec = SpecSamples.redis("web", image).toBuilder();
        spec.getTaskBuilder().getContainerBuilder().addEnv(env);
        return spec.build();
    }

    @Test
    void newServicePinsTheRegistrysCurrentDigest() {
        digests.put(IMAGE, "sha256:a");
        assertThat(create(ImageChoice.IMAGE_CHOICE_LOOK_UP).getWarningsList()).isEmpty();
        assertThat(revision(1).getImageDigest()).isEqualTo("sha256:a");
        assertThat(revision(1).getTagMoved()).isFalse();
    }

    @Test
    void aPatchLooksUpOnlyAnImageThatItNamesAndGoesOnIfTheRegistryRejectsIt() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        digests.put(IMAGE, "sha256:b");

        assertThat(revision(patch(IMAGE, "task.container.env").getRevision()).getImageDigest()).isEqualTo("sha256:a");
        assertThat(revision(patch(IMAGE, "task.container.image").getRevision()).getImageDigest()).isEqualTo("sha256:b");

        manager.agents = (_, _, _) -> AgentResponse.newBuilder().setError("No such image")
                .setFailure(FailureKind.FAILURE_KIND_IMAGE).build();
        UpdateServiceResponse rejected = patch(IMAGE + "0", "task.container.image");
        assertThat(rejected.getRevision()).isEqualTo(4);
        assertThat(rejected.getWarningsList()).singleElement().asString().contains("No such image");
    }

    private UpdateServiceResponse patch(String image, String path) {
        return control.patchService(PatchServiceRequest.newBuilder().setService("web").setSpec(withEnv(image, "A=b"))
                .setUpdateMask(FieldMask.newBuilder().addPaths(path)).build());
    }

    @Test
    void unspecifiedChoiceSkipsTheLookup() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_UNSPECIFIED);
        assertThat(revision(1).getImageDigest()).isEmpty();
        UpdateServiceResponse same = update(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_UNSPECIFIED);
        assertThat(same.getEffect()).isEqualTo(Effect.UNCHANGED);
        assertThat(lookups).isEmpty();
    }

    /** The service starts on tag `1` with digest `a`; then an image is pushed and the service is updated. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            the same tag, not moved      | LOOK_UP     | 1 |     | sha256:a | UNCHANGED    | sha256:a | false
            the same tag, pushed again   | LOOK_UP     | 1 |     | sha256:b | NEW_REVISION | sha256:b | true
            another tag                  | LOOK_UP     | 2 |     | sha256:b | NEW_REVISION | sha256:b | false
            another tag, no registry's   | LOOK_UP     | 2 |     | ''       | NEW_REVISION | ''       | false
            the same tag, now no registry's | LOOK_UP  | 1 |     | ''       | UNCHANGED    | sha256:a | false
            moved, and more is changed   | LOOK_UP     | 1 | A=b | sha256:b | NEW_REVISION | sha256:b | false
            something else               | KEEP        | 1 | A=b | sha256:b | NEW_REVISION | sha256:a | false
            another tag without a look   | KEEP        | 2 |     | sha256:b | NEW_REVISION | ''       | false
            something else, as ever      | UNSPECIFIED | 1 | A=b | sha256:b | NEW_REVISION | ''       | false
            """)
    void updatePinsTheExpectedDigest(String name, String choice, String tag, String env, String digest, Effect effect,
            String expected, boolean moved) {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        String image = "127.0.0.1:5000/web:" + tag;
        digests.put(image, digest);
        UpdateServiceResponse updated = update(env == null ? SpecSamples.redis("web", image) : withEnv(image, env),
                ImageChoice.valueOf("IMAGE_CHOICE_" + choice));
        assertThat(updated.getEffect()).isEqualTo(effect);
        assertThat(revision(updated.getRevision()).getImageDigest()).isEqualTo(expected);
        assertThat(revision(updated.getRevision()).getTagMoved()).isEqualTo(moved);
    }

    /** The variable is added and removed again, so only the digest distinguishes the last revision from the first. */
    @Test
    void keptDigestIsDistinguishedFromThatOfAnOlderRevision() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        digests.put(IMAGE, "sha256:b");
        update(withEnv(IMAGE, "A=b"), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        UpdateServiceResponse reverted = update(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_KEEP);
        assertThat(revision(reverted.getRevision()).getImageDigest()).isEqualTo("sha256:b");
        assertThat(revision(reverted.getRevision()).getTagMoved()).isTrue();
    }

    @Test
    void skipsTheLookupWhenTheClientSuppliesTheDigest() {
        String digest = "sha256:" + "0".repeat(64);
        digests.put(IMAGE, digest);
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        LookUpImageRequest query = LookUpImageRequest.newBuilder().setImage(IMAGE).build();
        assertThat(control.lookUpImage(query).getDigest()).isEqualTo(digest);
        lookups.clear();

        UpdateServiceRequest.Builder withDigest =
                request(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP).setImageDigest(digest);
        assertThat(control.updateService(withDigest.build()).getEffect()).isEqualTo(Effect.UNCHANGED);
        withDigest.setImageDigest(digest.replace('0', '1'));
        assertThat(control.updateService(withDigest.build()).getEffect()).isEqualTo(Effect.NEW_REVISION);
        assertThat(lookups).isEmpty();
        assertRejected(() -> control.updateService(withDigest.setImageDigest("latest").build()),
                Status.Code.INVALID_ARGUMENT, "image digest: expected sha256:");
    }

    @Test
    void aPlanShowsThatATagMoved() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        digests.put(IMAGE, "sha256:b");
        PlanUpdateResponse plan = control.planUpdate(PlanUpdateRequest.newBuilder()
                .setUpdate(request(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP))
                .build());
        assertThat(plan.getEffect()).isEqualTo(Effect.NEW_REVISION);
        assertThat(plan.getDifferencesList())
                .containsExactly("image: " + IMAGE + " was pushed again: a -> b");
    }

    @Test
    void retriedRequestDoesNotRepeatTheLookup() {
        CreateServiceRequest request = CreateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("once"))
                .setSpec(SpecSamples.redis("web", IMAGE))
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                .build();
        CreateServiceResponse first = control.createService(request);
        assertThat(control.createService(request)).isEqualTo(first);
        assertThat(lookups).hasSize(1);
    }

    @Test
    void warnsWhenTheRegistryIsUnreachable() {
        stopRegistry();
        assertThat(create(ImageChoice.IMAGE_CHOICE_LOOK_UP).getWarningsList()).singleElement().asString()
                .startsWith("image " + IMAGE + " could not be accessed on a registry to record its digest: ")
                .contains("(connection refused)");
        assertThat(revision(1).getImageDigest()).isEmpty();
    }

    private void stopRegistry() {
        manager.agents = (_, _, _) -> AgentResponse.newBuilder()
                .setError("connection refused")
                .setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                .build();
    }

    @Test
    void anUpdateThatChangesNothingFailsWithoutTheRegistry() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        stopRegistry();
        ServiceSpec same = SpecSamples.redis("web", IMAGE);

        assertRejected(() -> update(same, ImageChoice.IMAGE_CHOICE_LOOK_UP), Status.Code.FAILED_PRECONDITION,
                "image " + IMAGE + " could not be looked up (connection refused), so it may not be up to date: try"
                        + " again, or add --no-resolve-image");
        assertRejected(() -> patch(IMAGE, "task.container.image"), Status.Code.FAILED_PRECONDITION, "up to date");
        assertThat(update(same, ImageChoice.IMAGE_CHOICE_UNSPECIFIED).getEffect()).isEqualTo(Effect.UNCHANGED);
    }

    @Test
    void otherUpdatesGoAheadOnTheKnownDigest() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        stopRegistry();
        ServiceSpec.Builder restarted = withEnv(IMAGE, "A=b").toBuilder();
        restarted.getTaskBuilder().setForceUpdate(1);

        for (ServiceSpec spec : List.of(withEnv(IMAGE, "A=b"), restarted.build())) {
            UpdateServiceResponse updated = update(spec, ImageChoice.IMAGE_CHOICE_LOOK_UP);
            assertThat(updated.getEffect()).isEqualTo(Effect.NEW_REVISION);
            assertThat(revision(updated.getRevision()).getImageDigest()).isEqualTo("sha256:a");
            assertThat(updated.getWarningsList()).singleElement().asString().endsWith("the service keeps sha256:a");
        }
        assertThat(revision(update(withEnv(IMAGE + "0", "A=b"), ImageChoice.IMAGE_CHOICE_LOOK_UP).getRevision())
                .getImageDigest()).isEmpty();
    }

    @Test
    void aTagThatWasNeverResolvedNeedsNoRegistry() {
        stopRegistry();
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);

        assertThat(update(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP).getEffect())
                .isEqualTo(Effect.UNCHANGED);
    }

    @Test
    void aDeploymentLooksUpWithTheKnownDigest() {
        digests.put(IMAGE, "sha256:a");
        control.deployStack(deployment("A=a"));
        stopRegistry();

        assertThat(control.planStack(PlanStackRequest.newBuilder().setDeployment(deployment("A=b")).build())
                .getWarningsList()).singleElement().asString().endsWith("the service keeps sha256:a");
    }

    private static DeployStackRequest deployment(String env) {
        return DeployStackRequest.newBuilder().setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                .setStack(StackSpec.newBuilder().setName("shop")
                        .addServices(StackService.newBuilder().setSpec(withEnv(IMAGE, env))))
                .build();
    }

    @Test
    void rejectsAnImageThatTheRegistryDoesNotProvide() {
        manager.agents = (_, _, _) -> AgentResponse.newBuilder()
                .setError("No such image: " + IMAGE)
                .setFailure(FailureKind.FAILURE_KIND_IMAGE)
                .build();
        assertRejected(() -> create(ImageChoice.IMAGE_CHOICE_LOOK_UP), Status.Code.FAILED_PRECONDITION,
                "No such image: " + IMAGE + "; nothing was changed");
        assertThat(manager.state.current().services()).isEmpty();
    }

    @Test
    void queriesAnotherAgentWhenOneIsUnavailable() {
        addNode("n0", "docker", FeatureLevel.CURRENT);
        digests.put(IMAGE, "sha256:a");
        var delegate = manager.agents;
        manager.agents = (nodeId, query, timeout) -> {
            if (nodeId.equals("n0")) {
                throw Status.UNAVAILABLE.asException();
            }
            return delegate.query(nodeId, query, timeout);
        };
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        assertThat(revision(1).getImageDigest()).isEqualTo("sha256:a");
    }

    @Test
    void warnsWhenANodesImageShadowsTheRegistrys() {
        digests.put(IMAGE, "sha256:a");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        manager.agents = (_, _, _) -> AgentResponse.newBuilder()
                .setImageFound(ImageFound.newBuilder().setShadowedDigest("sha256:b")).build();

        assertThat(update(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP).getWarningsList())
                .singleElement().asString().contains("built on node n1", IMAGE + "@sha256:b");
        UpdateServiceRequest.Builder refresh =
                request(withEnv(IMAGE, "A=b"), ImageChoice.IMAGE_CHOICE_UNSPECIFIED).setRefreshImage(true);
        assertThat(control.updateService(refresh.build()).getWarningsList())
                .singleElement().asString().contains("built on node n1", IMAGE + "@sha256:b");
    }

    @Test
    void aSlowNodesLocalBuildTakesPrecedenceOverTheFallbacksDigest() {
        delayFirstNode(() -> AgentResponse.newBuilder().setImageFound(ImageFound.getDefaultInstance()).build());

        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);

        assertThat(revision(1).getImageDigest()).isEmpty();
    }

    @Test
    void aSlowNodesRefusalTakesPrecedenceOverTheFallbacksDigest() {
        delayFirstNode(() -> AgentResponse.newBuilder().setError("unknown origin")
                .setFailure(FailureKind.FAILURE_KIND_IMAGE).build());

        assertRejected(() -> create(ImageChoice.IMAGE_CHOICE_LOOK_UP), Status.Code.FAILED_PRECONDITION,
                "unknown origin");
    }

    @Test
    void usesTheFallbacksDigestIfTheFirstNodeHangs() {
        delayFirstNode(() -> {
            throw Status.DEADLINE_EXCEEDED.asException();
        });

        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);

        assertThat(revision(1).getImageDigest()).isEqualTo("sha256:a");
    }

    private interface LateResponse {
        AgentResponse get() throws StatusException;
    }

    /** Adds a first node whose lookup completes only at its timeout, after n1 has returned the registry's digest. */
    private void delayFirstNode(LateResponse response) {
        addNode("n0", "docker", FeatureLevel.CURRENT);
        digests.put(IMAGE, "sha256:a");
        var delegate = manager.agents;
        manager.agents = (nodeId, query, timeout) -> {
            if (nodeId.equals("n0") && query.hasLookUpImage()) {
                boolean _ = new CountDownLatch(1).await(timeout.toMillis(), TimeUnit.MILLISECONDS);
                return response.get();
            }
            return delegate.query("n1", query, timeout);
        };
    }

    @Test
    void queriesOnlyNodesThatCanRunTheService() {
        addNode("n0", "process", FeatureLevel.CURRENT);
        addNode("n00", "docker", FeatureLevel.MINIMUM - 1);
        ServiceSpec.Builder constrained = SpecSamples.redis("web", IMAGE).toBuilder();
        constrained.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n2");
        create(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        assertThat(lookups).hasSize(1);
        CreateServiceResponse created = control.createService(CreateServiceRequest.newBuilder()
                .setSpec(constrained.setName("other"))
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                .build());
        assertThat(created.getWarningsList()).singleElement().asString()
                .contains("no eligible node is available to look it up");
        assertThat(lookups).hasSize(1);
    }

    @Test
    void loginIsScopedToItsServiceAndRegistry() {
        digests.put(IMAGE, "sha256:a");
        String id = control.createService(CreateServiceRequest.newBuilder()
                .setSpec(SpecSamples.redis("web", IMAGE))
                .setRegistryLogin(LOGIN)
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                .build()).getId();
        assertThat(logins()).containsExactly(LOGIN);

        update(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        update(SpecSamples.redis("web", "127.0.0.1:5001/web:1"), ImageChoice.IMAGE_CHOICE_LOOK_UP);
        assertThat(lookups).extracting(LookUpImage::getLogin)
                .containsExactly(LOGIN, LOGIN, RegistryLogin.getDefaultInstance());

        RegistryLogin newer = LOGIN.toBuilder().setPassword("newer").build();
        UpdateServiceResponse renewed = control.updateService(
                request(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_KEEP).setRegistryLogin(newer)
                        .build());
        assertThat(renewed.getEffect()).isEqualTo(Effect.NEW_REVISION);
        assertThat(logins()).containsExactly(newer);
        renewed = control.updateService(
                request(SpecSamples.redis("web", IMAGE), ImageChoice.IMAGE_CHOICE_KEEP).setRegistryLogin(LOGIN)
                        .build());
        assertThat(renewed.getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(logins()).containsExactly(LOGIN);

        control.removeService(RemoveServiceRequest.newBuilder().setService(id).build());
        assertThat(logins()).isEmpty();
    }

    private List<RegistryLogin> logins() {
        return manager.state.current()
                .objects(NamedObject.KindCase.REGISTRY_LOGIN)
                .stream()
                .map(NamedObject::getRegistryLogin)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1:5001, secret, is for \"127.0.0.1:5001\"; but the image is from 127.0.0.1:5000",
        "127.0.0.1:5000, '', has neither a password nor a token"})
    void rejectsAnInvalidLogin(String registry, String password, String message) {
        CreateServiceRequest request = CreateServiceRequest.newBuilder()
                .setSpec(SpecSamples.redis("web", IMAGE))
                .setRegistryLogin(LOGIN.toBuilder().setRegistry(registry).setPassword(password))
                .build();
        assertRejected(() -> control.createService(request), Status.Code.INVALID_ARGUMENT, message.replace(';', ','));
    }

    private static void assertRejected(Runnable call, Status.Code code, String message) {
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(call::run)
                .withMessageContaining(message)
                .satisfies(e -> assertThat(e.getStatus().getCode()).isEqualTo(code))
                .satisfies(e -> assertThat(e.getMessage()).doesNotContain("secret"));
    }
}
