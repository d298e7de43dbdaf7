package dev.mure.manager.api.grpc;

import dev.mure.manager.api.common.HealthReasonInterceptor;
import dev.mure.manager.state.limits.Limits;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The gRPC server of a manager, with health and reflection. Handlers run on virtual threads. */
public final class GrpcServer implements AutoCloseable {

    private final Server server;
    private final HealthStatusManager health = new HealthStatusManager();
    private final List<String> healthNames;
    private final ExecutorService handlers =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("grpc-", 0).factory());

    /**
     * A door that is not open yet.
     *
     * @param address where to listen; port 0 takes a free one
     * @param tls how this manager shows itself, and whose certificates it accepts
     * @param access who may call what
     * @param obstacle why this manager can't serve, if it can't
     * @param services with their interceptors
     */
    public GrpcServer(InetSocketAddress address, SslContext tls, AccessControl access,
            Supplier<Optional<String>> obstacle, List<ServerServiceDefinition> services) {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address)
                .sslContext(tls)
                .addTransportFilter(access.peers())
                .intercept(access)
                .handshakeTimeout(Limits.HANDSHAKE.toMillis(), TimeUnit.MILLISECONDS)
                .executor(handlers)
                .maxInboundMessageSize(Limits.MESSAGE_BYTES)
                .maxInboundMetadataSize(Limits.HEADER_BYTES)
                // By itself it grows to 8 MB for each call.
                .flowControlWindow(Limits.UNREAD_BYTES)
                .maxConcurrentCallsPerConnection(Limits.CALLS_OF_A_CONNECTION)
                .maxRstFramesPerWindow(Limits.RESETS, (int) Limits.RESETS_WITHIN.toSeconds())
                .maxConnectionIdle(Limits.UNUSED.toMillis(), TimeUnit.MILLISECONDS)
                // A peer that vanished without a word is noticed; one that asks too often is sent away.
                .keepAliveTime(Limits.KEEPALIVE.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(Limits.KEEPALIVE_ANSWER.toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveTime(5, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .addService(ServerInterceptors.intercept(health.getHealthService(), new HealthReasonInterceptor(obstacle)))
                .addService(ProtoReflectionServiceV1.newInstance())
                .addService(olderReflection());
        services.forEach(builder::addService);
        healthNames = Stream.concat(Stream.of(HealthStatusManager.SERVICE_NAME_ALL_SERVICES),
                services.stream().map(service -> service.getServiceDescriptor().getName())).toList();
        server = builder.build();
    }

    /** Many clients know no other. */
    @SuppressWarnings("deprecation")
    private static BindableService olderReflection() {
        return ProtoReflectionService.newInstance();
    }

    /**
     * Opens the door.
     *
     * @throws IOException if the address can't be had
     */
    public void start() throws IOException {
        server.start();
        healthy(true);
    }

    /** The port that it listens on. */
    public int port() {
        return server.getPort();
    }

    /** What the health service answers, for the server as a whole and for each of its services. */
    public void healthy(boolean serving) {
        ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        healthNames.forEach(name -> health.setStatus(name, status));
    }

    /** Takes no new calls, gives those under way that long to end, then ends them. */
    public void stop(Duration grace) throws InterruptedException {
        if (server.isTerminated()) {
            return;
        }
        health.enterTerminalState();
        server.shutdown();
        if (!server.awaitTermination(grace.toNanos(), TimeUnit.NANOSECONDS)) {
            server.shutdownNow();
            server.awaitTermination(1, TimeUnit.SECONDS);
        }
        handlers.shutdown();
    }

    /** Ends it at once. */
    @Override
    public void close() {
        try {
            stop(Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
