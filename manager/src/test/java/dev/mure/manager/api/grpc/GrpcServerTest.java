package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.v1.ControlGrpc;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1alpha.ServerReflectionGrpc;
import io.grpc.reflection.v1alpha.ServerReflectionRequest;
import io.grpc.reflection.v1alpha.ServerReflectionResponse;
import io.grpc.reflection.v1alpha.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the standard services that gRPC clients expect of a server: health and reflection. */
class GrpcServerTest {

    private InMemoryManager manager;
    private ManagedChannel channel;

    @BeforeEach
    void setUp() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        channel = manager.connect();
    }

    @AfterEach
    void tearDown() {
        channel.shutdownNow();
        manager.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ControlGrpc.SERVICE_NAME})
    void reportsHealthByServiceName(String service) {
        assertThat(HealthGrpc.newBlockingStub(channel)
                .check(HealthCheckRequest.newBuilder().setService(service).build())
                .getStatus()).isEqualTo(ServingStatus.SERVING);
    }

    /** Older clients support only the v1alpha reflection API. */
    @Test
    void supportsV1AlphaReflection() throws Exception {
        CompletableFuture<ServerReflectionResponse> firstResponse = new CompletableFuture<>();
        StreamObserver<ServerReflectionRequest> requests =
                ServerReflectionGrpc.newStub(channel).serverReflectionInfo(new StreamObserver<>() {
                    @Override
                    public void onNext(ServerReflectionResponse response) {
                        firstResponse.complete(response);
                    }

                    @Override
                    public void onError(Throwable e) {
                        firstResponse.completeExceptionally(e);
                    }

                    @Override
                    public void onCompleted() {}
                });
        requests.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
        assertThat(firstResponse.get(10, TimeUnit.SECONDS).getListServicesResponse().getServiceList())
                .extracting(ServiceResponse::getName)
                .contains(ControlGrpc.SERVICE_NAME);
        requests.onCompleted();
    }
}
