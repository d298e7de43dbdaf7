package dev.mure.agent.traffic;

import dev.mure.agent.network.PortLocator;
import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.routes.NodeProbes;
import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.DeliveryTimer;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.http.HttpProxy;
import dev.mure.agent.traffic.ports.HttpPorts;
import dev.mure.agent.traffic.ports.LoadBalancer;
import dev.mure.agent.traffic.ports.LocalAddresses;
import dev.mure.agent.traffic.ports.PortListeners;
import dev.mure.agent.traffic.ports.PortTable;
import dev.mure.agent.traffic.ports.PublishedPort;
import dev.mure.agent.traffic.ports.RemoteConnections;
import dev.mure.agent.traffic.ports.TaskDialer;
import dev.mure.agent.traffic.ports.TcpProxy;
import dev.mure.agent.traffic.ports.TransparentDialer;
import dev.mure.agent.traffic.ports.UdpProxy;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.agent.traffic.tunnel.MeshDialer;
import dev.mure.agent.traffic.tunnel.TunnelDialer;
import dev.mure.agent.traffic.tunnel.TunnelListeners;
import dev.mure.agent.traffic.tunnel.TunnelOptions;
import dev.mure.agent.traffic.tunnel.TunnelServer;
import dev.mure.agent.traffic.tunnel.TunnelStream;
import dev.mure.agent.traffic.tunnel.TunnelTls;
import dev.mure.node.LocalSubnets;
import dev.mure.trust.NodeTls;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.CountRequests;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.VolumeSource;
import dev.mure.v1.VolumeStreamRequest;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.NettyRuntime;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.spi.SelectorProvider;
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
 * Serves this node's published ports, the domains, and its tunnel server for other agents. The last received routes
 * stay in effect while no manager is reachable.
 */
public final class IngressProxy implements RouteListener, PortLocator, AutoCloseable {

    /**
     * The maximum startup wait for the tunnel server. A host that cannot resolve its managers' names opens it later.
     */
    private static final Duration TUNNEL_START_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration FLOW_EXPIRY_INTERVAL = Duration.ofSeconds(5);

    /** One thread per processor: the loops never block, so more threads would only add context switches. */
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(NettyRuntime.availableProcessors(),
            new DefaultThreadFactory("traffic", true), NioIoHandler.newFactory());
    /** The event loops for ports that preserve client addresses. Their threads start with the first such port. */
    private final Optional<EventLoopGroup> transparentLoops;
    private final NodeProbes nodeProbes = new NodeProbes(this::hasTasksOn);
    private final LoadBalancer loadBalancer;
    private final LocalTaskDialer localDialer;
    private final TunnelServer tunnelServer;
    private final TunnelDialer tunnelDialer;
    private final TunnelListeners tunnelListeners;
    private final String nodeId;
    private final PortListeners listeners;
    private final ConnectionLimiter connectionLimiter;
    private final FlowLimiter flowLimiter;
    private final HttpPorts domainPorts;
    /** Not a supplier, whose return type would be loaded with the lambda. */
    private final Runnable createHttpProxy;
    /** Created with the first domain, so that a cluster without domains loads none of its classes. */
    private volatile Optional<HttpProxy> httpProxy = Optional.empty();

    /**
     * Creates the proxy without opening any port.
     *
     * @param managers supplies the known manager addresses
     * @param returnPath the kernel rules that route the tasks' replies back to the agent when it connects from a
     *     client's address
     */
    public IngressProxy(String nodeId, NodeTls tls, LocalTaskDialer localDialer, TunnelOptions options,
            HttpPorts domainPorts, Supplier<List<String>> managers, TransparentReturnPath returnPath,
            ListeningSockets sockets) {
        this(nodeId, tls, localDialer, options, domainPorts, managers, returnPath, sockets,
                FileDescriptorBudget.ofThisProcess(), DeliveryTimer.STALL_TIMEOUT);
    }

    IngressProxy(String nodeId, NodeTls tls, LocalTaskDialer localDialer, TunnelOptions options,
            HttpPorts domainPorts, Supplier<List<String>> managers, TransparentReturnPath returnPath,
            ListeningSockets sockets, FileDescriptorBudget budget, Duration stallTimeout) {
        this.domainPorts = domainPorts;
        this.localDialer = localDialer;
        connectionLimiter = new ConnectionLimiter(budget.maxConnections());
        flowLimiter = new FlowLimiter(budget);
        this.nodeId = nodeId;
        loadBalancer = new LoadBalancer(nodeId, nodeProbes::isSilent);
        Predicate<String> isRemoved = node -> routes().removedNodes().contains(node);
        tunnelServer =
                new TunnelServer(loops, TunnelTls.server(tls), localDialer, isRemoved, connectionLimiter, flowLimiter);
        tunnelListeners = new TunnelListeners(tunnelServer, options, managers);
        tunnelDialer = new TunnelDialer(TunnelTls.client(tls), isRemoved);
        TaskDialer taskDialer = new TaskDialer(nodeId, localDialer, tunnelDialer,
                new MeshDialer(nodeId, this::routes),
                new RemoteConnections(loops.next(), this::routes, nodeProbes));
        TcpProxy tcpProxy = new TcpProxy(loops,
                binding -> new NioServerSocketChannel(SelectorProvider.provider(), binding.family()), loadBalancer,
                taskDialer, connectionLimiter);
        UdpProxy udpProxy = new UdpProxy(loops, loadBalancer, taskDialer, flowLimiter);
        transparentLoops = TransparentDialer.isSupported()
                ? Optional.of(TransparentDialer.newEventLoops(NettyRuntime.availableProcessors()))
                : Optional.empty();
        TcpProxy transparentProxy = transparentLoops
                .map(group -> new TcpProxy(group, binding -> new EpollServerSocketChannel(binding.family()),
                        loadBalancer,
                        new TransparentDialer(localDialer, returnPath, LocalSubnets::of), connectionLimiter))
                .orElse(tcpProxy);
        createHttpProxy = () -> httpProxy =
                Optional.of(
                        new HttpProxy(nodeId, loops, domainPorts, loadBalancer, taskDialer, connectionLimiter, budget,
                                stallTimeout));
        listeners = new PortListeners(this::desiredPorts, sockets, binding -> {
            PublishedPort port = binding.port();
            if (port.servesDomains()) {
                return httpProxy.orElseThrow().createListener(binding);
            }
            return port.isUdp()
                    ? udpProxy.createListener(binding)
                    : (port.preservesClientAddress() ? transparentProxy : tcpProxy).createListener(binding);
        });
    }

    private RouteTable routes() {
        return loadBalancer.table().routes();
    }

    private boolean hasTasksOn(String node) {
        return routes().currentTasks().stream().anyMatch(task -> task.getNodeId().equals(node));
    }

    /**
     * A host-mode port of a local task takes precedence, because a service may switch between host and ingress mode in
     * either direction.
     */
    private Set<PublishedPort> desiredPorts() {
        Set<PublishedPort> desired = routedPorts();
        engineOwnedPorts(desired).forEach(desired::remove);
        return desired;
    }

    private Set<PublishedPort> routedPorts() {
        PortTable table = loadBalancer.table();
        Set<PublishedPort> ports = new HashSet<>(table.ports().keySet());
        ports.addAll(domainPorts.neededBy(table.routes()));
        return ports;
    }

    private List<PublishedPort> engineOwnedPorts(Set<PublishedPort> ports) {
        Set<Integer> tcp = localDialer.enginePorts(PortConfig.Protocol.TCP);
        Set<Integer> udp = localDialer.enginePorts(PortConfig.Protocol.UDP);
        return ports.stream().filter(port -> (port.isUdp() ? udp : tcp).contains(port.number())).toList();
    }

    /** Releases the ports that the container engine is about to bind for a task. Blocks briefly. */
    public void releaseEnginePorts() throws InterruptedException {
        if (!engineOwnedPorts(routedPorts()).isEmpty()) {
            boolean _ = listeners.reconcileNow();
        }
    }

    /** Waits briefly until the ports of the last routes are open, or have failed. Returns false on timeout. */
    public boolean awaitPorts() throws InterruptedException {
        return listeners.reconcileNow();
    }

    /** Starts the tunnel server. Published ports are opened when the first routes arrive. */
    public void start() throws InterruptedException {
        tunnelListeners.start(TUNNEL_START_TIMEOUT);
        listeners.start();
        var _ = loops.scheduleAtFixedRate(flowLimiter::closeIdle, FLOW_EXPIRY_INTERVAL.toMillis(),
                FLOW_EXPIRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the port of the tunnel server. */
    public int tunnelPort() {
        return tunnelListeners.port();
    }

    /** Returns the advertised HOST:PORT of the tunnel server; empty if it is not listening. */
    public String tunnelAddress() {
        return tunnelListeners.address();
    }

    /** Passes other agents' requests for volumes to the acceptor. */
    public void acceptVolumeStreams(TunnelServer.VolumeAcceptor acceptor) {
        tunnelServer.acceptVolumeStreams(acceptor);
    }

    /** Opens a stream to the node that serves a volume. */
    public CompletableFuture<TunnelStream> connectToVolume(VolumeSource source, VolumeStreamRequest request) {
        String address =
                source.getNodeId().equals(nodeId) ? tunnelListeners.localAddress() : source.getTrafficAddress();
        return tunnelDialer.connectToVolume(loops.next(), source.toBuilder().setTrafficAddress(address).build(),
                request);
    }

    /** Returns true if this host supports connecting to tasks from the clients' addresses. */
    public boolean supportsTransparentProxy() {
        return transparentLoops.isPresent();
    }

    /** Returns the published ports that could not be opened on this node. */
    public List<ClosedPort> closedPorts() {
        return listeners.closedPorts();
    }

    /** Returns the bind addresses and interfaces of published ports that this host does not have. */
    public List<String> missingPortAddresses() {
        return listeners.missingAddresses();
    }

    @Override
    public Optional<InetSocketAddress> taskAddress(String taskId, IngressPort port) throws InterruptedException {
        return localDialer.findAddress(taskId, port);
    }

    @Override
    public List<InetAddress> hostAddresses(String text) {
        return LocalAddresses.of(text);
    }

    @Override
    public CompletableFuture<Void> applyRoutes(RouteTable routes) {
        if (httpProxy.isEmpty() && !domainPorts.neededBy(routes).isEmpty()) {
            createHttpProxy.run();
        }
        if (httpProxy.isPresent()) {
            httpProxy.get().applyRoutes(routes); // First, so that a task has its counter before its first request.
        }
        CompletableFuture<Void> applied = loadBalancer.applyRoutes(PortTable.of(routes));
        listeners.requestReconcile();
        return applied;
    }

    @Override
    public List<IngressPort> domainPorts(RouteTable routes) {
        return domainPorts.neededBy(routes).stream()
                .map(port -> IngressPort.newBuilder().setProtocol(port.protocol()).setPublishedPort(port.number())
                        .setOnlyAt(port.bindAddress()).build())
                .toList();
    }

    /** Returns the counts of the requests to domains that this node has proxied. */
    public RequestsCounted countRequests(CountRequests query) {
        return httpProxy.isPresent() ? httpProxy.get().countRequests(query) : RequestsCounted.getDefaultInstance();
    }

    /** Resolves the addresses of this node's targets for good, so that they are served once the runtime is closed. */
    public void retainLocalAddresses() throws InterruptedException {
        localDialer.retain(loadBalancer.table().targetPortsOn(nodeId));
    }

    /** Stops accepting connections on published ports, and has the clients of domains reconnect. */
    public void closePorts() throws InterruptedException {
        listeners.closeAndAwait();
        if (httpProxy.isPresent()) {
            httpProxy.get().drain();
        }
    }

    /** Stops accepting connections from other agents too. Established connections are proxied until {@link #close}. */
    public void stopAccepting(Duration timeout) throws InterruptedException {
        tunnelListeners.close();
        connectionLimiter.shutDown(timeout);
        tunnelServer.shutDown();
    }

    /** Returns the number of proxied connections. */
    public int openConnections() {
        return connectionLimiter.openCount();
    }

    /** Waits until all proxied connections have closed. */
    public void awaitDrained(Duration timeout) throws InterruptedException {
        connectionLimiter.awaitDrained(timeout);
    }

    /** Closes all proxied connections. */
    @Override
    public void close() {
        nodeProbes.close();
        listeners.close();
        tunnelListeners.close();
        if (httpProxy.isPresent()) {
            httpProxy.get().close();
        }
        var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        transparentLoops.ifPresent(group -> {
            var _ = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        });
    }
}
