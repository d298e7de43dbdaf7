package dev.mure.manager.api.http;

import dev.mure.manager.api.common.Caller;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Calls of a manager's own gRPC services, interceptors included, for doors that speak something else. They go through an in-process transport,
 * whose deadlines, cancellation and flow control these doors rely on.
 */
public final class InProcessChannel implements AutoCloseable {

    private final List<ServerServiceDefinition> services;
    private final ExecutorService executor =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("own-call-", 0).factory());
    private final Server server;
    private final ManagedChannel channel;

    /**
     * Opens the way to them.
     *
     * @param services that believe {@link Caller#headers}
     * @throws IOException never, as nothing is bound
     */
    public InProcessChannel(List<ServerServiceDefinition> services) throws IOException {
        this.services = List.copyOf(services);
        String name = InProcessServerBuilder.generateName();
        InProcessServerBuilder builder = InProcessServerBuilder.forName(name).executor(executor);
        services.forEach(builder::addService);
        server = builder.build().start();
        channel = InProcessChannelBuilder.forName(name).executor(executor).build();
    }

    List<ServerServiceDefinition> services() {
        return services;
    }

    ExecutorService executor() {
        return executor;
    }

    Channel as(Caller caller) {
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(caller.headers()));
    }

    /** Ends the calls under way. */
    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
        executor.shutdown();
    }
}
