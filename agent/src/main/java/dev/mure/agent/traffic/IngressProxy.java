package dev.mure.agent.traffic;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.network.PortLocator;
import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.tunnel.TunnelServer;
import dev.mure.agent.traffic.tunnel.TunnelListeners;
import dev.mure.agent.traffic.tunnel.TunnelOptions;
import dev.mure.agent.traffic.tunnel.TunnelTls;
import dev.mure.agent.traffic.tunnel.MeshDialer;
import dev.mure.agent.traffic.tunnel.TunnelDialer;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.ports.TransparentDialer;
import dev.mure.agent.traffic.ports.PortListeners;
import dev.mure.agent.traffic.ports.LocalAddresses;
import dev.mure.agent.traffic.ports.PortTable;
import dev.mure.agent.traffic.ports.PublishedPort;
import dev.mure.agent.traffic.ports.LoadBalancer;
import dev.mure.agent.traffic.ports.TaskDialer;
import dev.mure.agent.traffic.ports.TcpProxy;
import dev.mure.agent.traffic.ports.UdpProxy;
import dev.mure.node.LocalSubnets;
import dev.mure.trust.NodeTls;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.NettyRuntime;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Serves this node's published ports and its tunnel server for other agents. The last received routes stay in effect
 * while no manager is reachable.
 */
public final class IngressProxy implements RouteListener, PortLocator, AutoCloseable {

    /**
     * The maximum startup wait for the tunnel server. A host that cannot resolve its managers' names opens it later.
     */
    private static final Duration DOOR_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration TIDYING = Duration.ofSeconds(5);

    /** One thread per processor: the loops never block, so more threads would only add context switches. */
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(NettyRuntime.availableProcessors(),
            new DefaultThreadFactory("traffic", true), NioIoHandler.newFactory());
    /** The event loops for ports that preserve client addresses. Their threads start with the first such port. */
    private final Optional<EventLoopGroup> seenCallers;
    private final LoadBalancer signpost;
    private final LocalTaskDialer tasks;
    private final TunnelServer door;
    private final TunnelListeners keeper;
    private final PortListeners listeners;
    private final ConnectionLimiter passages;
    private final FlowLimiter flows;

    /**
     * Creates the proxy without opening any port.
     *
     * @param managers supplies the known manager addresses
     * @param returnPath the kernel rules that route the tasks' replies back to the agent when it connects from a
     *     client's address
     */
    public IngressProxy(String nodeId, NodeTls tls, LocalTaskDialer tasks, TunnelOptions said, Supplier<List<String>> managers,
            TransparentReturnPath answers) {
        this(nodeId, tls, tasks, said, managers, answers, FileDescriptorBudget.ofThisProcess());
    }

    IngressProxy(String nodeId, NodeTls tls, LocalTaskDialer tasks, TunnelOptions said, Supplier<List<String>> managers,
            TransparentReturnPath answers, FileDescriptorBudget files) {
        this.tasks = tasks;
        passages = new ConnectionLimiter(files.connections());
        flows = new FlowLimiter(files);
        signpost = new LoadBalancer(nodeId);
        Predicate<String> removed = node -> signpost.table().routes().removedNodes().contains(node);
        door = new TunnelServer(loops, TunnelTls.server(tls), tasks, removed, passages, flows);
        keeper = new TunnelListeners(door, said, managers);
        TaskDialer ways = new TaskDialer(nodeId, tasks, new TunnelDialer(TunnelTls.client(tls), removed),
                new MeshDialer(nodeId, () -> signpost.table().routes()));
        TcpProxy connections = new TcpProxy(loops, NioServerSocketChannel.class, signpost, ways, passages);
        UdpProxy datagrams = new UdpProxy(loops, signpost, ways, flows);
        seenCallers = TransparentDialer.arePossible()
                ? Optional.of(TransparentDialer.loops(NettyRuntime.availableProcessors()))
                : Optional.empty();
        TcpProxy seen = seenCallers.map(own -> new TcpProxy(own, EpollServerSocketChannel.class, signpost,
                new TransparentDialer(tasks, answers, LocalSubnets::of), passages)).orElse(connections);
        listeners = new PortListeners(this::wanted, opening -> {
            PublishedPort port = opening.port();
            return port.isUdp()
                    ? datagrams.listen(opening)
                    : (port.callerSeen() ? seen : connections).listen(opening);
        });
    }

    /**
     * A host-mode port of a local task takes precedence, because a service may switch between host and ingress mode in
     * either direction.
     */
    private Set<PublishedPort> wanted() {
        Set<PublishedPort> wanted = new HashSet<>(signpost.table().ports().keySet());
        wanted.removeAll(leftToEngine());
        return wanted;
    }

    private List<PublishedPort> leftToEngine() {
        Set<Integer> tcp = tasks.enginePorts(PortConfig.Protocol.TCP);
        Set<Integer> udp = tasks.enginePorts(PortConfig.Protocol.UDP);
        return signpost.table().ports().keySet().stream()
                .filter(port -> (port.isUdp() ? udp : tcp).contains(port.number()))
                .toList();
    }

    /** Releases the ports that the container engine is about to bind for a task. Blocks briefly. */
    public void makeWay() throws InterruptedException {
        if (!leftToEngine().isEmpty()) {
            listeners.lookNow();
        }
    }

    /** Starts the tunnel server. Published ports are opened when the first routes arrive. */
    public void start() throws InterruptedException {
        keeper.start(DOOR_TIMEOUT);
        listeners.start();
        var _ = loops.scheduleAtFixedRate(flows::tidy, TIDYING.toMillis(), TIDYING.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the port of the tunnel server. */
    public int port() {
        return keeper.port();
    }

    /** Returns the advertised HOST:PORT of the tunnel server; empty if it is not listening. */
    public String address() {
        return keeper.address();
    }

    /** Returns true if this host supports connecting to tasks from the clients' addresses. */
    public boolean canBorrowAddresses() {
        return seenCallers.isPresent();
    }

    /** Returns the published ports that could not be opened on this node. */
    public List<ClosedPort> closedPorts() {
        return listeners.closed();
    }

    /** Returns the bind addresses and interfaces of published ports that this host does not have. */
    public List<String> missingPortAddresses() {
        return listeners.missingAddresses();
    }

    @Override
    public Optional<InetSocketAddress> of(String taskId, IngressPort port) throws InterruptedException {
        return tasks.place(taskId, port);
    }

    @Override
    public List<InetAddress> ownAddresses(String text) {
        return LocalAddresses.of(text);
    }

    @Override
    public CompletableFuture<Void> follow(RouteTable routes) {
        CompletableFuture<Void> taken = signpost.follow(PortTable.of(routes));
        listeners.changed();
        return taken;
    }

    /** Stops accepting connections on published ports. */
    public void closePorts() throws InterruptedException {
        listeners.finish();
    }

    /** Stops accepting connections from other agents too. Established connections are proxied until {@link #close}. */
    public void finish(Duration timeout) throws InterruptedException {
        keeper.close();
        passages.finish(timeout);
        door.end();
    }

    /** Returns the number of proxied connections. */
    public int open() {
        return passages.open();
    }

    /** Waits until all proxied connections have closed. */
    public void awaitEnd(Duration timeout) throws InterruptedException {
        passages.awaitEnd(timeout);
    }

    /** Closes all proxied connections. */
    @Override
    public void close() {
        listeners.close();
        keeper.close();
        var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        seenCallers.ifPresent(own -> {
            var _ = own.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        });
    }
}
