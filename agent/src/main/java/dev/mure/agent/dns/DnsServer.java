package dev.mure.agent.dns;

import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.node.AddressRange;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Mesh;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves DNS over UDP and TCP. Until it gets a {@link DnsTable} it recognizes no client, and therefore drops all
 * queries.
 */
public final class DnsServer implements AutoCloseable {

    static final int PORT = 53;

    private static final Logger log = LoggerFactory.getLogger(DnsServer.class);

    /**
     * Polls because an address may appear, another process may release the port, and the host's name servers may
     * change.
     */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    /** Clients time out after 5 s, and some engines that relay their queries after 4 s. */
    private static final Duration FORWARD_TIMEOUT = Duration.ofMillis(3_500);

    private record Listener(InetSocketAddress address, boolean tcp) {}

    private final int port;
    private final ListeningSockets sockets;
    private final Supplier<List<InetSocketAddress>> hostResolvers;
    private final EventLoopGroup loops =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("names", true), NioIoHandler.newFactory());
    private final DnsResolver resolver = new DnsResolver((client, name) -> table().lookUp(client, name),
            this::upstreams, FORWARD_TIMEOUT, DnsSockets.HOST);
    private final Set<Listener> desired = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean started = new AtomicBoolean();
    private final Semaphore wakeups = new Semaphore(0);
    private final Thread thread =
            Thread.ofVirtual().name("name-server").unstarted(new RestartingLoop(this::run, log::error));
    // Changed only by the server's thread.
    private final Set<Listener> listening = ConcurrentHashMap.newKeySet();
    private final Set<Listener> failing = ConcurrentHashMap.newKeySet();

    private volatile DnsTable table = DnsTable.of(Mesh.getDefaultInstance(), List.of(), List.of());
    private volatile List<InetSocketAddress> hostServers = List.of();

    /** Creates a server that does not listen yet. */
    public DnsServer(ListeningSockets sockets) {
        this(PORT, sockets, new HostResolvers(Path.of("/etc/resolv.conf")));
    }

    /**
     * @param hostResolvers supplies the host's name servers; polled repeatedly, and may block
     */
    DnsServer(int port, ListeningSockets sockets, Supplier<List<InetSocketAddress>> hostResolvers) {
        this.port = port;
        this.sockets = sockets;
        this.hostResolvers = hostResolvers;
    }

    /** Sets the table from which subsequent queries are resolved. */
    public void setTable(DnsTable newTable) {
        table = newTable;
    }

    /** Listens at the address as soon as the host has it and the port is free. Idempotent; does not block. */
    public void listenAt(String address) {
        InetSocketAddress socket = new InetSocketAddress(InetAddress.ofLiteral(address), port);
        if (desired.addAll(List.of(new Listener(socket, false), new Listener(socket, true)))) {
            if (started.compareAndSet(false, true)) {
                thread.start();
            }
            wakeups.release();
        }
    }

    /** True once the server listens at every address, or has failed to. */
    public boolean hasBound() {
        return desired.stream().allMatch(listener -> listening.contains(listener) || failing.contains(listener));
    }

    /** Returns the current table. */
    public DnsTable table() {
        return table;
    }

    /** Returns the host's name servers except this server and other agents, which would cause a forwarding loop. */
    private List<InetSocketAddress> upstreams() {
        return hostServers.stream().filter(server -> !desired.contains(new Listener(server, false))
                && AddressRange.parse(server.getAddress().getHostAddress()).filter(table::isClusterAddress).isEmpty())
                .toList();
    }

    private void run() {
        try {
            while (true) {
                hostServers = hostResolvers.get();
                for (Listener listener : desired) {
                    if (!listening.contains(listener)) {
                        bind(listener);
                    }
                }
                boolean _ = wakeups.tryAcquire(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                wakeups.drainPermits();
            }
        } catch (InterruptedException e) {
            log.debug("DNS server stopped");
        }
    }

    private void bind(Listener listener) throws InterruptedException {
        ChannelFuture registered = (listener.tcp()
                ? new ServerBootstrap().group(loops).channelFactory(DnsSockets.HOST.tcpServer())
                        .childHandler(new TcpQueryHandler(resolver))
                : new Bootstrap().group(loops).channelFactory(DnsSockets.HOST.udp())
                        .handler(new UdpQueryHandler(resolver)))
                .register();
        ChannelFuture bound = sockets.bind(registered, listener.address());
        String endpoint =
                listener.address().getAddress().getHostAddress() + ":" + port + (listener.tcp() ? "/tcp" : "/udp");
        if (bound.isSuccess()) {
            listening.add(listener);
            failing.remove(listener);
            log.info("DNS server listening on {}", endpoint);
        } else if (failing.add(listener)) {
            log.warn("DNS server cannot listen on {}; retrying: {}", endpoint, bound.cause().getMessage());
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        boolean _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(1, TimeUnit.SECONDS);
    }
}
