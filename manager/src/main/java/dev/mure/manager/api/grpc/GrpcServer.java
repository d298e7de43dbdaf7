package dev.mure.manager.api.grpc;

import dev.mure.manager.api.common.HealthReasonInterceptor;
import dev.mure.manager.api.common.ResponseBudget;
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

/** The gRPC server of a manager, with the health and reflection services. Handlers run on virtual threads. */
public final class GrpcServer implements AutoCloseable {

    private final Server server;
    private final HealthStatusManager health = new HealthStatusManager();
    private final List<String> healthNames;
    private final HandshakeExecutor handshakes = new HandshakeExecutor();
    private final ExecutorService handlers =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("grpc-", 0).factory());

    /**
     * Creates a server that is not listening yet.
     *
     * @param address the listen address; port 0 picks a free port
     * @param tls this manager's certificate and trusted roots
     * @param access authenticates and authorizes calls
     * @param notServingReason the reason why this manager cannot serve, if any
     * @param services the services, with their interceptors
     */
    public GrpcServer(InetSocketAddress address, SslContext tls, AccessControl access, ResponseBudget budget,
            Supplier<Optional<String>> notServingReason, List<ServerServiceDefinition> services) {
        ReadCallLimit readLimit = new ReadCallLimit(handlers);
        NettyServerBuilder builder =
                NettyServerBuilder.forAddress(address, ServerNegotiator.credentials(tls, handshakes))
                        .addTransportFilter(access.transportFilter())
                        // The last interceptor runs first.
                        .intercept(new BudgetInterceptor(budget))
                        .intercept(access)
                        .intercept(readLimit)
                        .handshakeTimeout(Limits.HANDSHAKE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .directExecutor()
                        .callExecutor(readLimit)
                        .maxInboundMessageSize(Limits.MESSAGE_BYTES)
                        .maxInboundMetadataSize(Limits.HEADER_BYTES)
                        // By default the window grows to 8 MB per call.
                        .flowControlWindow(Limits.FLOW_CONTROL_WINDOW_BYTES)
                        .maxConcurrentCallsPerConnection(Limits.CALLS_PER_CONNECTION)
                        .maxRstFramesPerWindow(Limits.RESETS, (int) Limits.RESET_WINDOW.toSeconds())
                        .maxConnectionIdle(Limits.IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        // Detect peers that vanish silently, and disconnect peers that ping too often.
                        .keepAliveTime(Limits.KEEPALIVE_TIME.toMillis(), TimeUnit.MILLISECONDS)
                        .keepAliveTimeout(Limits.KEEPALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .permitKeepAliveTime(5, TimeUnit.SECONDS)
                        .permitKeepAliveWithoutCalls(true)
                        .addService(ServerInterceptors.intercept(health.getHealthService(),
                                new HealthReasonInterceptor(notServingReason)))
                        .addService(ProtoReflectionServiceV1.newInstance())
                        .addService(legacyReflection());
        services.forEach(builder::addService);
        healthNames = Stream.concat(Stream.of(HealthStatusManager.SERVICE_NAME_ALL_SERVICES),
                services.stream().map(service -> service.getServiceDescriptor().getName())).toList();
        server = builder.build();
    }

    /** Many clients support only the v1alpha reflection service. */
    @SuppressWarnings("deprecation")
    private static BindableService legacyReflection() {
        return ProtoReflectionService.newInstance();
    }

    /**
     * Starts listening.
     *
     * @throws IOException if the address cannot be bound
     */
    public void start() throws IOException {
        server.start();
        setServing(true);
    }

    /** Returns the port that the server listens on. */
    public int port() {
        return server.getPort();
    }

    /** Sets the health status of the server as a whole and of each of its services. */
    public void setServing(boolean serving) {
        ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        healthNames.forEach(name -> health.setStatus(name, status));
    }

    /** Stops accepting calls, waits up to {@code grace} for the running calls, then cancels them. */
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
        handshakes.close();
    }

    /** Stops the server immediately. */
    @Override
    public void close() {
        try {
            stop(Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
