package dev.mure.agent.traffic;

import dev.mure.agent.network.ReturnPath;
import dev.mure.agent.network.TaskPlaces;
import dev.mure.agent.routes.RouteFollower;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.agents.Door;
import dev.mure.agent.traffic.agents.DoorKeeper;
import dev.mure.agent.traffic.agents.DoorOptions;
import dev.mure.agent.traffic.agents.DoorTls;
import dev.mure.agent.traffic.agents.MeshWays;
import dev.mure.agent.traffic.agents.OtherAgents;
import dev.mure.agent.traffic.agents.OwnTasks;
import dev.mure.agent.traffic.connections.OpenFiles;
import dev.mure.agent.traffic.connections.Passages;
import dev.mure.agent.traffic.datagrams.Flows;
import dev.mure.agent.traffic.ports.BorrowedAddresses;
import dev.mure.agent.traffic.ports.Listeners;
import dev.mure.agent.traffic.ports.OwnAddresses;
import dev.mure.agent.traffic.ports.PortTable;
import dev.mure.agent.traffic.ports.PublishedPort;
import dev.mure.agent.traffic.ports.Signpost;
import dev.mure.agent.traffic.ports.TaskWays;
import dev.mure.agent.traffic.ports.TcpPorts;
import dev.mure.agent.traffic.ports.UdpPorts;
import dev.mure.node.OwnLinks;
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
public final class Traffic implements RouteFollower, TaskPlaces, AutoCloseable {

    /** A machine that does not know its own managers' names opens its door later. */
    private static final Duration DOOR_PATIENCE = Duration.ofSeconds(5);

    private static final Duration TIDYING = Duration.ofSeconds(5);

    /** Nothing blocks them: more than there are processors would only cost changes from one to the other. */
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(NettyRuntime.availableProcessors(),
            new DefaultThreadFactory("traffic", true), NioIoHandler.newFactory());
    /** Those of ports whose programs see who calls; they have threads once there is one. */
    private final Optional<EventLoopGroup> seenCallers;
    private final Signpost signpost;
    private final OwnTasks tasks;
    private final Door door;
    private final DoorKeeper keeper;
    private final Listeners listeners;
    private final Passages passages;
    private final Flows flows;

    /**
     * Does nothing yet.
     *
     * @param managers
     *            their addresses as far as they are known
     * @param answers
     *            whether the kernel brings what tasks answer to clients from whose addresses they were called
     */
    public Traffic(String nodeId, NodeTls tls, OwnTasks tasks, DoorOptions said, Supplier<List<String>> managers,
            ReturnPath answers) {
        this(nodeId, tls, tasks, said, managers, answers, OpenFiles.ofThisProcess());
    }

    Traffic(String nodeId, NodeTls tls, OwnTasks tasks, DoorOptions said, Supplier<List<String>> managers,
            ReturnPath answers, OpenFiles files) {
        this.tasks = tasks;
        passages = new Passages(files.connections());
        flows = new Flows(files);
        signpost = new Signpost(nodeId);
        Predicate<String> removed = node -> signpost.table().routes().removedNodes().contains(node);
        door = new Door(loops, DoorTls.server(tls), tasks, removed, passages, flows);
        keeper = new DoorKeeper(door, said, managers);
        TaskWays ways = new TaskWays(nodeId, tasks, new OtherAgents(DoorTls.client(tls), removed),
                new MeshWays(nodeId, () -> signpost.table().routes()));
        TcpPorts connections = new TcpPorts(loops, NioServerSocketChannel.class, signpost, ways, passages);
        UdpPorts datagrams = new UdpPorts(loops, signpost, ways, flows);
        seenCallers = BorrowedAddresses.arePossible()
                ? Optional.of(BorrowedAddresses.loops(NettyRuntime.availableProcessors()))
                : Optional.empty();
        TcpPorts seen = seenCallers.map(own -> new TcpPorts(own, EpollServerSocketChannel.class, signpost,
                new BorrowedAddresses(tasks, answers, OwnLinks::of), passages)).orElse(connections);
        listeners = new Listeners(this::wanted, opening -> {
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
        keeper.start(DOOR_PATIENCE);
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
        return OwnAddresses.of(text);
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
    public void finish(Duration patience) throws InterruptedException {
        keeper.close();
        passages.finish(patience);
        door.end();
    }

    /** How many connections it passes on. */
    public int open() {
        return passages.open();
    }

    /** Waits for their end. */
    public void awaitEnd(Duration patience) throws InterruptedException {
        passages.awaitEnd(patience);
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
