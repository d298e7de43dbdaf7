package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.HalfCloseHandler;
import dev.mure.agent.traffic.connections.SourcePorts;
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
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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
    private static final int CONNECT_MILLIS = 1_000;
    /** The connect timeout plus the time for the engine to return the container's address. */
    private static final Duration LIMIT = Duration.ofSeconds(2);
    private static final int MAX_KNOWN = 1_000;

    /** Finds the containers of serving tasks. */
    public interface Serving {

        /** Returns a task's running container if the task has this port published for the protocol. Must not block. */
        Optional<ContainerRef> container(String taskId, PortConfig.Protocol protocol, int port);
    }

    /** Resolves container ports to addresses. */
    public interface Endpoints {

        /** Returns the address at which this host reaches a port of a running container. May block. */
        Optional<InetSocketAddress> of(ContainerRef container, PortConfig.Protocol protocol, int port)
                throws ContainerRuntimeException, InterruptedException;
    }

    /** Lists the host ports that the container engine binds for tasks. */
    public interface EnginePorts {

        /** Returns the ports for the protocol. Must not block. */
        Set<Integer> taken(PortConfig.Protocol protocol);
    }

    private record Endpoint(ContainerRef container, PortConfig.Protocol protocol, int port) {}

    private final Serving tasks;
    private final Endpoints endpoints;
    private final EnginePorts enginePorts;
    private final Map<Endpoint, InetSocketAddress> known = new ConcurrentHashMap<>();

    public LocalTaskDialer(Serving tasks, Endpoints endpoints, EnginePorts enginePorts) {
        this.tasks = tasks;
        this.endpoints = endpoints;
        this.enginePorts = enginePorts;
    }

    /** Returns the host ports that the engine has bound, or is about to bind, for tasks. */
    public Set<Integer> enginePorts(PortConfig.Protocol protocol) {
        return enginePorts.taken(protocol);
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
            Function<InetSocketAddress, Bootstrap> sockets) {
        return connect(loop, taskId, PortConfig.Protocol.TCP, port, place -> sockets.apply(place)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(TcpKeepAlive.NOTICED, new HalfCloseHandler());
                    }
                }));
    }

    /** Opens the task's end of a UDP flow, which forwards the task's replies to {@code client}. */
    public CompletableFuture<FlowEndpoint> begin(EventLoop loop, String taskId, int port, FlowEndpoint client) {
        return connect(loop, taskId, PortConfig.Protocol.UDP, port, _ -> new Bootstrap()
                .channelFactory(UdpSocket::open)
                .handler(new ChannelInboundHandlerAdapter()))
                .thenApply(channel -> TaskUdpSocket.on(channel, client));
    }

    /** Returns true if the task has this port published for UDP. */
    boolean takesDatagrams(String taskId, int port) {
        return tasks.container(taskId, PortConfig.Protocol.UDP, port).isPresent();
    }

    private CompletableFuture<Channel> connect(EventLoop loop, String taskId, PortConfig.Protocol protocol, int port,
            Function<InetSocketAddress, Bootstrap> sockets) {
        Optional<ContainerRef> container = tasks.container(taskId, protocol, port);
        if (container.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("no task " + taskId + " with a published port " + port
                    + (protocol == PortConfig.Protocol.UDP ? "/udp" : "") + " runs here"));
        }
        Endpoint endpoint = new Endpoint(container.get(), protocol, port);
        CompletableFuture<Channel> connection = ProxyChannels.within(LIMIT, loop);
        InetSocketAddress address = known.get(endpoint);
        if (address != null) {
            connect(loop, sockets, endpoint, address, connection);
        } else {
            Thread.ofVirtual().name("endpoint-" + taskId).start(() -> lookUp(loop, sockets, endpoint, connection));
        }
        return connection;
    }

    /**
     * Returns the address at which this host reaches a published port of a task; empty if it is unreachable. May block.
     */
    public Optional<InetSocketAddress> place(String taskId, IngressPort port) throws InterruptedException {
        Optional<ContainerRef> container = tasks.container(taskId, port.getProtocol(), port.getTargetPort());
        if (container.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(lookUp(new Endpoint(container.get(), port.getProtocol(), port.getTargetPort())));
        } catch (IOException | ContainerRuntimeException e) {
            log.debug("No way to task {}", taskId, e);
            return Optional.empty();
        }
    }

    private InetSocketAddress lookUp(Endpoint endpoint) throws IOException, ContainerRuntimeException, InterruptedException {
        InetSocketAddress found = known.get(endpoint);
        if (found == null) {
            found = endpoints.of(endpoint.container, endpoint.protocol, endpoint.port)
                    .orElseThrow(() -> new IOException("task " + endpoint.container.taskId()
                            + " can't be reached at port " + endpoint.port
                            + ": it was started before that port was published, or its network is out of reach"));
            if (known.size() >= MAX_KNOWN) {
                known.clear(); // Most entries are for exited tasks.
            }
            known.put(endpoint, found);
        }
        return found;
    }

    private void lookUp(EventLoop loop, Function<InetSocketAddress, Bootstrap> sockets, Endpoint endpoint,
            CompletableFuture<Channel> connection) {
        try {
            InetSocketAddress address = lookUp(endpoint);
            loop.execute(() -> connect(loop, sockets, endpoint, address, connection));
        } catch (IOException | ContainerRuntimeException | RuntimeException e) {
            loop.execute(() -> connection.completeExceptionally(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void connect(EventLoop loop, Function<InetSocketAddress, Bootstrap> sockets, Endpoint endpoint,
            InetSocketAddress address, CompletableFuture<Channel> connection) {
        Bootstrap socket = sockets.apply(address)
                .group(loop)
                .option(ChannelOption.ALLOCATOR, ProxyChannels.BUFFERS)
                .option(ChannelOption.AUTO_READ, false);
        Consumer<ChannelFuture> then = connected -> {
            if (!connected.isSuccess()) {
                known.remove(endpoint); // The engine may have assigned a new address.
                connection.completeExceptionally(connected.cause());
            } else if (!connection.complete(connected.channel())) {
                ProxyChannels.close(connected.channel());
            }
        };
        if (endpoint.protocol == PortConfig.Protocol.UDP) {
            var _ = socket.connect(address).addListener((ChannelFuture connected) -> then.accept(connected));
        } else {
            SourcePorts.OF_THIS_MACHINE.connect(socket, address, then);
        }
    }
}
