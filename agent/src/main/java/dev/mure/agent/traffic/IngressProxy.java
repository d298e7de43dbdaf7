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

/** The published ports of this node, and its door for other agents. What it was told last holds while no manager is there. */
public final class IngressProxy implements RouteListener, PortLocator, AutoCloseable {

    /** A machine that does not know its own managers' names opens its door later. */
    private static final Duration DOOR_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration TIDYING = Duration.ofSeconds(5);

    /** Nothing blocks them: more than there are processors would only cost changes from one to the other. */
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(NettyRuntime.availableProcessors(),
            new DefaultThreadFactory("traffic", true), NioIoHandler.newFactory());
    /** Those of ports whose programs see who calls; they have threads once there is one. */
    private final Optional<EventLoopGroup> seenCallers;
    private final LoadBalancer signpost;
    private final LocalTaskDialer tasks;
    private final TunnelServer door;
    private final TunnelListeners keeper;
    private final PortListeners listeners;
    private final ConnectionLimiter passages;
    private final FlowLimiter flows;

    /**
     * Does nothing yet.
     *
     * @param managers
     *            their addresses as far as they are known
     * @param answers
     *            whether the kernel brings what tasks answer to clients from whose addresses they were called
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

    /** A port of a task's own node comes first: a service may change from one kind to the other, and back. */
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

    /** Lets go of the ports that the node's container engine is to take for a task. Blocks for a moment. */
    public void makeWay() throws InterruptedException {
        if (!leftToEngine().isEmpty()) {
            listeners.lookNow();
        }
    }

    /** Opens the door. Published ports follow with the first routes. */
    public void start() throws InterruptedException {
        keeper.start(DOOR_TIMEOUT);
        listeners.start();
        var _ = loops.scheduleAtFixedRate(flows::tidy, TIDYING.toMillis(), TIDYING.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** On which it takes connections from other agents. */
    public int port() {
        return keeper.port();
    }

    /** HOST:PORT at which it takes connections for its tasks from other agents; empty if it can't. */
    public String address() {
        return keeper.address();
    }

    /** Whether tasks can be called from the addresses of clients. */
    public boolean canBorrowAddresses() {
        return seenCallers.isPresent();
    }

    /** Published ports that don't answer here. */
    public List<ClosedPort> closedPorts() {
        return listeners.closed();
    }

    /** Addresses and interfaces that published ports are bound to and that this machine does not have. */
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

    /** Takes no more connections to published ports. */
    public void closePorts() throws InterruptedException {
        listeners.finish();
    }

    /** Takes none of other agents either. What it passes on by then goes on by itself until this is closed. */
    public void finish(Duration timeout) throws InterruptedException {
        keeper.close();
        passages.finish(timeout);
        door.end();
    }

    /** How many connections it passes on. */
    public int open() {
        return passages.open();
    }

    /** Waits for their end. */
    public void awaitEnd(Duration timeout) throws InterruptedException {
        passages.awaitEnd(timeout);
    }

    /** Ends all connections that it passes on. */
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
