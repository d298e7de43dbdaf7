package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AnswerForgotten;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests idempotency: a retried request is applied only once, as long as its id is retained. */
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
    void rejectsAnOverlongRequestId() {
        assertRejected(() -> create("x", "r".repeat(65), 0), Status.Code.INVALID_ARGUMENT, "longer than 64 characters");
    }

    private void create(String name, String requestId, long firstIndex) {
        control.createService(CreateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId(requestId).setFirstIndex(firstIndex))
                .setSpec(SpecSamples.redis(name, "redis:3.0.6"))
                .build());
    }
}
