package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.grpc.AccessControl;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HealthReasonInterceptorTest {

    private final HealthStatusManager health = new HealthStatusManager();
    private final List<Runnable> cleanups = new ArrayList<>();
    private Optional<String> notReadyReason = Optional.empty();

    @AfterEach
    void tearDown() {
        cleanups.forEach(Runnable::run);
    }

    @Test
    void sendsTheReasonInATrailerWhenNotServing() throws IOException {
        notReadyReason = Optional.of("2 of 3 managers are unreachable: größe (10.0.0.2:7370) since 12:01:05");
        health.setStatus("", ServingStatus.NOT_SERVING);
        assertThat(check(Caller.LOCAL_OPERATOR))
                .isEqualTo("NOT_SERVING 2 of 3 managers are unreachable: gr??e (10.0.0.2:7370) since 12:01:05");
    }

    @Test
    void sendsNoReasonWhenServing() throws IOException {
        health.setStatus("", ServingStatus.SERVING);
        assertThat(check(Caller.LOCAL_OPERATOR)).isEqualTo("SERVING ");
    }

    @Test
    void hidesTheReasonFromAnonymousCallers() throws IOException {
        notReadyReason = Optional.of("2 of 3 managers are unreachable: …");
        health.setStatus("", ServingStatus.NOT_SERVING);
        assertThat(check(Caller.NOBODY)).isEqualTo("NOT_SERVING ");
    }

    private String check(Caller caller) throws IOException {
        String name = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(name)
                .addService(ServerInterceptors.interceptForward(
                        ServerInterceptors.intercept(health.getHealthService(),
                                new HealthReasonInterceptor(() -> notReadyReason)),
                        AccessControl.callerFromHeader()))
                .build()
                .start();
        ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
        cleanups.add(server::shutdownNow);
        cleanups.add(channel::shutdownNow);
        AtomicReference<Metadata> trailers = new AtomicReference<>();
        ServingStatus status = HealthGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(caller.headers()),
                        MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus();
        return status + " " + Optional.ofNullable(trailers.get().get(HealthReasonInterceptor.NOT_READY)).orElse("");
    }
}
