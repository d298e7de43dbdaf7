package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AnswerForgotten;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NothingChanged;
import dev.mure.v1.PutNode;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests idempotency: all attempts of a request have one outcome, as long as its id is retained. */
class RequestIdsTest extends ControlApiFixture {

    @Test
    void replaysTheResponseForAKnownRequestId() {
        CreateServiceRequest request = CreateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("r1"))
                .setSpec(SpecSamples.redis("web", "redis:3.0.6"))
                .build();
        CreateServiceResponse first = control.createService(request);
        CreateServiceResponse second = control.createService(request);
        assertThat(second).isEqualTo(first);
        assertThat(manager.state.current().services()).hasSize(1);
        // The same id with a different method is a different request.
        control.removeService(RemoveServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("r1"))
                .setService("web")
                .build());
        assertThat(manager.state.current().serviceByName("web")).isEmpty();
    }

    @Test
    void rejectsARequestIdReusedForADifferentRequest() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        UpdateServiceRequest first = UpdateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("r1"))
                .setService("redis")
                .setSpecVersion(specVersion("redis"))
                .setSpec(SpecSamples.redis("redis", "redis:3.0.7"))
                .build();
        UpdateServiceResponse response = control.updateService(first);
        ClusterState after = manager.state.current();
        assertRejected(
                () -> control
                        .updateService(first.toBuilder().setSpec(SpecSamples.redis("redis", "redis:3.0.8")).build()),
                Status.Code.INVALID_ARGUMENT, "request id: \"r1\" was used for another UpdateService request");
        assertThat(manager.state.current()).isSameAs(after);
        UpdateServiceRequest.Builder retry = first.toBuilder();
        retry.getRequestBuilder().setFirstIndex(after.index());
        assertThat(control.updateService(retry.build())).isEqualTo(response);
    }

    @Test
    void replaysAResponseStoredByAReleasedVersionRegardlessOfPayload() {
        RequestRecord record = RequestRecord.newBuilder()
                .setId("RemoveService:r1")
                .setResponse(RemoveServiceResponse.newBuilder().setId("s1").setIndex(3).build().toByteString())
                .build();
        manager.state.apply(List.of(), Optional.of(record));
        assertThat(control.removeService(RemoveServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("r1")).setService("any").build()).getId()).isEqualTo("s1");
    }

    @Test
    void rejectsARequestOlderThanTheRetainedIds() {
        create("old", "first", 0);
        long index = manager.state.current().index();
        manager.state.advance(java.time.Duration.ofMinutes(11));
        create("new", "second", 0);
        assertThat(manager.state.current().requestHorizon()).isEqualTo(index);
        assertRejected(() -> create("old2", "first", index - 1), Status.Code.UNKNOWN, "outcome unknown: ");
        StatusRuntimeException rejection =
                catchThrowableOfType(StatusRuntimeException.class, () -> create("old2", "first", index - 1));
        assertThat(Objects.requireNonNull(StatusProto.fromThrowable(rejection)).getDetailsList()).singleElement()
                .matches(detail -> detail.is(AnswerForgotten.class));
        create("old2", "third", index);
    }

    @Test
    void aDelayedAttemptOfARejectedRequestIsRejectedAgain() {
        StatusRuntimeException first = catchThrowableOfType(StatusRuntimeException.class, () -> remove("web", "r1"));
        create("web", "r2", 0);

        StatusRuntimeException late = catchThrowableOfType(StatusRuntimeException.class, () -> remove("web", "r1"));

        assertThat(first.getStatus().getCode()).isEqualTo(Status.Code.NOT_FOUND);
        assertThat(StatusProto.fromThrowable(late)).isEqualTo(StatusProto.fromThrowable(first));
        assertThat(Objects.requireNonNull(StatusProto.fromThrowable(late)).getDetailsList()).singleElement()
                .matches(detail -> detail.is(NothingChanged.class));
        assertThat(manager.state.current().serviceByName("web")).isPresent();
    }

    @Test
    void aDelayedAttemptOfARequestThatChangedNothingChangesNothing() {
        UpdateNodeRequest.Builder request =
                UpdateNodeRequest.newBuilder().setNode("m1").setAvailability(Node.Availability.ACTIVE);
        UpdateNodeRequest activation = request.clone().setRequest(RequestId.newBuilder().setId("r1")).build();
        UpdateNodeResponse first = control.updateNode(activation);
        control.updateNode(request.setAvailability(Node.Availability.DRAIN).build());

        assertThat(control.updateNode(activation)).isEqualTo(first);
        assertThat(manager.state.current().node("m1").orElseThrow().getAvailability())
                .isEqualTo(Node.Availability.DRAIN);
    }

    @Test
    void aRejectionWhileResolvingTheImageIsRecordedAndNeedsAQuorum() {
        UpdateServiceRequest request = UpdateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("r1"))
                .setService("web")
                .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                .setImageDigest("not a digest")
                .setSpec(SpecSamples.redis("web", "redis:3.0.7"))
                .build();
        long index = manager.state.current().index();

        assertRejected(() -> control.updateService(request), Status.Code.INVALID_ARGUMENT, "image digest");
        assertThat(manager.state.current().index()).isEqualTo(index + 1);

        manager.decisions.rejectCommits(true);
        manager.quorum.lost = Optional.of("no quorum");
        assertRejected(() -> control.updateService(request), Status.Code.UNAVAILABLE, "no quorum");
    }

    @Test
    void aDifferentRequestWithARejectedIdIsDecidedAfreshAndTheRejectionStays() {
        create("db", "r2", 0);
        assertRejected(() -> remove("web", "r1"), Status.Code.NOT_FOUND, "web");
        remove("db", "r1");
        create("web", "r3", 0);

        assertRejected(() -> remove("web", "r1"), Status.Code.NOT_FOUND, "web");
        assertThat(manager.state.current().serviceByName("db")).isEmpty();
    }

    @Test
    void aTransientRejectionIsNotRecorded() {
        manager.state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("silent")).build(),
                managerRole("silent", FeatureLevel.CURRENT));
        manager.voters.add("silent-1");
        manager.quorum.removalError = "the other managers do not respond";
        RemoveNodeRequest request =
                RemoveNodeRequest.newBuilder().setRequest(RequestId.newBuilder().setId("r1")).setNode("silent").build();
        assertRejected(() -> control.removeNode(request), Status.Code.FAILED_PRECONDITION, "do not respond");

        manager.quorum.removalError = "";

        assertThat(control.removeNode(request).getId()).isEqualTo("silent");
    }

    @Test
    void eachWriteReturnsTheVersionThatTheNextOneNeeds() {
        long version = create(SpecSamples.redis("web", "redis:3.0.6")).getSpecVersion();
        for (String image : List.of("redis:3.0.7", "redis:3.0.7", "redis:3.0.8")) {
            version = control.updateService(UpdateServiceRequest.newBuilder().setService("web").setSpecVersion(version)
                    .setSpec(SpecSamples.redis("web", image)).build()).getSpecVersion();
        }
        version = control.rollbackService(RollbackServiceRequest.newBuilder().setService("web").setToRevision(1)
                .setSpecVersion(version).build()).getSpecVersion();
        long nodeVersion = control.updateNode(
                UpdateNodeRequest.newBuilder().setNode("m1").setAvailability(Node.Availability.DRAIN).build())
                .getSpecVersion();

        assertThat(version).isEqualTo(specVersion("web"));
        assertThat(nodeVersion).isEqualTo(manager.state.current().node("m1").orElseThrow().getSpecVersion());
    }

    @Test
    void rejectsAnOverlongRequestId() {
        assertRejected(() -> create("x", "r".repeat(65), 0), Status.Code.INVALID_ARGUMENT, "longer than 64 characters");
    }

    /** Stored logs have such roles, and must replay as they did. */
    @Test
    void theRoleOfAManagerWithoutNoOpRecordsDropsThem() {
        assertRejected(() -> remove("web", "r1"), Status.Code.NOT_FOUND, "web");
        manager.state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("old")).build(),
                managerRole("old", 13));
        assertThat(manager.state.current().records()).anyMatch(record -> record.getNoOpsCount() == 1);

        manager.state.apply(managerRole("old", 12));
        assertThat(manager.state.current().records()).allMatch(record -> record.getNoOpsCount() == 0);
    }

    private static Mutation managerRole(String nodeId, int level) {
        return Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(nodeId)
                .setRole(ManagerRole.newBuilder().setRaftPeerId(nodeId + "-1").setFeatureLevel(level))).build();
    }

    private void remove(String name, String requestId) {
        control.removeService(RemoveServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId(requestId)).setService(name).build());
    }

    private void create(String name, String requestId, long firstIndex) {
        control.createService(CreateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId(requestId).setFirstIndex(firstIndex))
                .setSpec(SpecSamples.redis(name, "redis:3.0.6"))
                .build());
    }
}
