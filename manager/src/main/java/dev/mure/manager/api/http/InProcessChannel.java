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
 * A channel to the manager's own gRPC services, interceptors included, for servers that speak another protocol. Calls
 * go through an in-process transport, because those servers rely on its deadlines, cancellation and flow control.
 */
public final class InProcessChannel implements AutoCloseable {

    private final List<ServerServiceDefinition> services;
    private final ExecutorService executor =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("in-process-call-", 0).factory());
    private final Server server;
    private final ManagedChannel channel;

    /**
     * Starts the in-process server and connects to it.
     *
     * @param services the services, which must trust {@link Caller#headers}
     * @throws IOException never, because no address is bound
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

    Channel forCaller(Caller caller) {
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(caller.headers()));
    }

    /** Cancels the calls in flight. */
    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
        executor.shutdown();
    }
}
