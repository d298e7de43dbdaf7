package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.traffic.connections.HalfCloseHandler;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.SourcePorts;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;
import dev.mure.agent.traffic.datagrams.UdpSocket;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to the tasks of this node, and only to their published ports, regardless of the caller. Futures complete on
 * the given event loop.
 */
public final class LocalTaskDialer {

    private static final Logger log = LoggerFactory.getLogger(LocalTaskDialer.class);

    /** Short because the connection is local, but needed because a container's network may drop packets. */
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
    /** The connect timeout plus the time for the engine to return the container's address. */
    private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_CACHE_SIZE = 1_000;

    /** Finds the containers of serving tasks. */
    public interface ServingTasks {

        /** Returns a task's running container if the task has this port published for the protocol. Must not block. */
        Optional<ContainerRef> container(String taskId, PortConfig.Protocol protocol, int port);
    }

    /** Resolves container ports to addresses. */
    public interface EndpointResolver {

        /** Returns the address at which this host reaches a port of a running container. May block. */
        Optional<InetSocketAddress> resolve(ContainerRef container, PortConfig.Protocol protocol, int port)
                throws ContainerRuntimeException, InterruptedException;
    }

    /** Finds the network namespaces of containers. */
    public interface Namespaces {

        /** Returns the network directory of a container's main process, such as {@code /proc/7/net}. May block. */
        Optional<Path> procNet(ContainerRef container) throws ContainerRuntimeException, InterruptedException;
    }

    /** Lists the host ports that the container engine binds for tasks. */
    public interface EnginePorts {

        /** Returns the ports for the protocol. Must not block. */
        Set<Integer> inUse(PortConfig.Protocol protocol);
    }

    private record Endpoint(ContainerRef container, PortConfig.Protocol protocol, int port) {}

    private record Resolved(InetSocketAddress address, Optional<ContainerConnections> connections) {}

    private final ServingTasks tasks;
    private final EndpointResolver endpoints;
    private final Namespaces namespaces;
    private final EnginePorts enginePorts;
    /** Includes lookups in progress, so that all clients of a new task share one request to the engine. */
    private final Map<Endpoint, CompletableFuture<Resolved>> addressCache = new ConcurrentHashMap<>();

    private volatile boolean retainsAddresses;

    public LocalTaskDialer(ServingTasks tasks, EndpointResolver endpoints, Namespaces namespaces,
            EnginePorts enginePorts) {
        this.tasks = tasks;
        this.endpoints = endpoints;
        this.namespaces = namespaces;
        this.enginePorts = enginePorts;
    }

    /** Returns the host ports that the engine has bound, or is about to bind, for tasks. */
    public Set<Integer> enginePorts(PortConfig.Protocol protocol) {
        return enginePorts.inUse(protocol);
    }

    /** Connects to a task. Nothing has been read from the returned channel. */
    public CompletableFuture<Channel> connect(EventLoop loop, String taskId, int port) {
        return connect(loop, taskId, port, _ -> new Bootstrap().channel(NioSocketChannel.class));
    }

    /**
     * Connects to a task with a custom socket type.
     *
     * @param bootstrapFactory creates the bootstrap, given the task's address
     */
    public CompletableFuture<Channel> connect(EventLoop loop, String taskId, int port,
            Function<InetSocketAddress, Bootstrap> bootstrapFactory) {
        return connect(loop, taskId, PortConfig.Protocol.TCP, port, address -> bootstrapFactory.apply(address)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(TcpKeepAlive.INSTANCE, new HalfCloseHandler());
                    }
                }));
    }

    /** Opens the task's end of a UDP flow, which forwards the task's replies to {@code client}. */
    public CompletableFuture<FlowEndpoint> openFlow(EventLoop loop, String taskId, int port, FlowEndpoint client) {
        return connect(loop, taskId, PortConfig.Protocol.UDP, port, _ -> new Bootstrap()
                .channelFactory(UdpSocket::open)
                .handler(new ChannelInboundHandlerAdapter()))
                .thenApply(channel -> TaskUdpSocket.attach(channel, client));
    }

    /** Returns true if the task has this port published for UDP. */
    boolean acceptsDatagrams(String taskId, int port) {
        return tasks.container(taskId, PortConfig.Protocol.UDP, port).isPresent();
    }

    private CompletableFuture<Channel> connect(EventLoop loop, String taskId, PortConfig.Protocol protocol, int port,
            Function<InetSocketAddress, Bootstrap> bootstrapFactory) {
        Optional<ContainerRef> container = tasks.container(taskId, protocol, port);
        if (container.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("no task " + taskId + " with a published port " + port
                    + (protocol == PortConfig.Protocol.UDP ? "/udp" : "") + " runs here"));
        }
        Endpoint endpoint = new Endpoint(container.get(), protocol, port);
        CompletableFuture<Channel> connection = ProxyChannels.futureWithTimeout(TOTAL_TIMEOUT, loop);
        CompletableFuture<Resolved> address = addressOf(endpoint);
        if (address.state() == Future.State.SUCCESS) {
            connect(loop, bootstrapFactory, endpoint, address.resultNow(), connection);
        } else {
            var _ = address.whenCompleteAsync((found, failure) -> {
                if (failure != null) {
                    connection.completeExceptionally(failure);
                } else if (!connection.isDone()) {
                    connect(loop, bootstrapFactory, endpoint, found, connection);
                }
            }, loop);
        }
        return connection;
    }

    /**
     * Returns the address at which this host reaches a published port of a task; empty if it is unreachable. May block.
     */
    public Optional<InetSocketAddress> findAddress(String taskId, IngressPort port) throws InterruptedException {
        Optional<ContainerRef> container = tasks.container(taskId, port.getProtocol(), port.getTargetPort());
        if (container.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional
                    .of(addressOf(new Endpoint(container.get(), port.getProtocol(), port.getTargetPort()))
                            .get().address);
        } catch (ExecutionException e) {
            log.debug("No route to task {}", taskId, e);
            return Optional.empty();
        }
    }

    /** Resolves the ports of tasks, by task id, and from then on forgets no address. Blocks briefly. */
    public void retain(Map<String, List<IngressPort>> ports) throws InterruptedException {
        retainsAddresses = true;
        List<CompletableFuture<Resolved>> lookups = new ArrayList<>();
        ports.forEach((taskId, ofTask) -> {
            for (IngressPort port : ofTask) {
                PortConfig.Protocol protocol =
                        port.getProtocol() == PortConfig.Protocol.UDP
                                ? PortConfig.Protocol.UDP
                                : PortConfig.Protocol.TCP;
                tasks.container(taskId, protocol, port.getTargetPort())
                        .ifPresent(
                                found -> lookups.add(addressOf(new Endpoint(found, protocol, port.getTargetPort()))));
            }
        });
        try {
            CompletableFuture.allOf(lookups.toArray(CompletableFuture[]::new)).get(TOTAL_TIMEOUT.toMillis(),
                    TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            log.warn("Some local tasks are unreachable until the next agent runs");
        }
    }

    private CompletableFuture<Resolved> addressOf(Endpoint endpoint) {
        CompletableFuture<Resolved> cached = addressCache.get(endpoint);
        if (cached != null && !cached.isCompletedExceptionally()) {
            return cached;
        }
        if (addressCache.size() >= MAX_CACHE_SIZE && !retainsAddresses) {
            addressCache.clear(); // Most entries are for exited tasks.
        }
        return addressCache.compute(endpoint,
                (_, current) -> current == null || current.isCompletedExceptionally() ? lookUp(endpoint) : current);
    }

    private CompletableFuture<Resolved> lookUp(Endpoint endpoint) {
        CompletableFuture<Resolved> address = new CompletableFuture<>();
        Thread.ofVirtual().name("endpoint-" + endpoint.container.taskId()).start(() -> {
            try {
                InetSocketAddress found = endpoints.resolve(endpoint.container, endpoint.protocol, endpoint.port)
                        .orElseThrow(() -> new IOException("task " + endpoint.container.taskId()
                                + " can't be reached at port " + endpoint.port
                                + ": it was started before that port was published, or its network is unreachable"));
                address.complete(new Resolved(found, namespaces.procNet(endpoint.container)
                        .flatMap(procNet -> ContainerConnections.of(procNet, found.getAddress()))));
            } catch (IOException | ContainerRuntimeException | InterruptedException | RuntimeException e) {
                address.completeExceptionally(e);
            }
        });
        return address;
    }

    private void connect(EventLoop loop, Function<InetSocketAddress, Bootstrap> bootstrapFactory, Endpoint endpoint,
            Resolved resolved, CompletableFuture<Channel> connection) {
        InetSocketAddress address = resolved.address;
        Bootstrap bootstrap = bootstrapFactory.apply(address)
                .group(loop)
                .option(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                .option(ChannelOption.AUTO_READ, false);
        Consumer<ChannelFuture> callback = connected -> {
            if (!connected.isSuccess()) {
                if (!retainsAddresses) {
                    addressCache.remove(endpoint); // The engine may have assigned a new address.
                }
                // Includes the connect timeout, which a task causes by not emptying its accept queue.
                connection.completeExceptionally(connected.cause() instanceof ConnectException refused
                        ? new TaskRefusedException(refused.getMessage())
                        : connected.cause());
            } else if (!connection.complete(connected.channel())) {
                ProxyChannels.close(connected.channel());
            } else if (endpoint.protocol != PortConfig.Protocol.UDP) {
                resolved.connections.ifPresent(connections -> connections.add(connected.channel()));
            }
        };
        if (endpoint.protocol == PortConfig.Protocol.UDP) {
            var _ = bootstrap.connect(address).addListener((ChannelFuture connected) -> callback.accept(connected));
        } else {
            SourcePorts.SYSTEM.connect(bootstrap, address, callback);
        }
    }
}
