package dev.mure.agent.traffic.ports;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.node.AddressRange;
import dev.mure.v1.RouteTarget;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Connects to local tasks from the client's source address (IP_TRANSPARENT), so that tasks see the real client. This
 * needs epoll sockets, because Java's own cannot do it, and kernel rules that route the replies back. If either is
 * missing, tasks see this node's address.
 */
public final class TransparentDialer implements TcpProxy.Dialer {

    private static final int MAX_CACHE_SIZE = 1_000;
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(2);
    /** The time for which an isolated task is remembered, because detecting one delays a client by a second. */
    private static final Duration ISOLATION_TTL = Duration.ofMinutes(5);

    private final LocalTaskDialer localDialer;
    private final TransparentReturnPath returnPath;
    private final Function<InetAddress, Optional<AddressRange>> subnets;
    /** Cached by task address, because scanning the host's interfaces for each connection would be too slow. */
    private final Map<InetAddress, Optional<AddressRange>> subnetCache = new ConcurrentHashMap<>();
    /** The tasks that have no route to clients, as in an internal network, with the time of detection. */
    private final Map<String, Long> isolatedTasks = new ConcurrentHashMap<>();

    /**
     * @param subnets returns the directly connected subnet of this host that contains an address
     */
    public TransparentDialer(LocalTaskDialer localDialer, TransparentReturnPath returnPath,
            Function<InetAddress, Optional<AddressRange>> subnets) {
        this.localDialer = localDialer;
        this.returnPath = returnPath;
        this.subnets = subnets;
    }

    /** Returns true if this host supports transparent sockets. */
    public static boolean isSupported() {
        return Epoll.isAvailable();
    }

    /** Creates the event loops for both client and task connections. */
    public static EventLoopGroup newEventLoops(int threads) {
        return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory("seen-callers", true),
                EpollIoHandler.newFactory());
    }

    @Override
    public CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port) {
        InetAddress clientAddress = ((InetSocketAddress) client.remoteAddress()).getAddress();
        String task = target.getTaskId();
        if (!returnPath.isActive() || isIsolated(task)) {
            return localDialer.connect(client.eventLoop(), task, port, _ -> bootstrap());
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        connectTransparently(client, clientAddress, task, port, connection);
        return connection;
    }

    private boolean isIsolated(String task) {
        Long since = isolatedTasks.get(task);
        return since != null && System.nanoTime() - since < ISOLATION_TTL.toNanos();
    }

    private void connectTransparently(Channel client, InetAddress clientAddress, String task, int port,
            CompletableFuture<Channel> connection) {
        int repairCount = returnPath.repairCount();
        var _ = localDialer
                .connect(client.eventLoop(), task, port,
                        taskAddress -> bootstrap(clientAddress, taskAddress.getAddress()))
                .whenComplete((connected, failure) -> {
                    if (!(failure instanceof ConnectTimeoutException)) {
                        complete(connection, connected, failure);
                        return;
                    }
                    // Another process may have removed the rules of the return path.
                    var _ = returnPath.repair()
                            .completeOnTimeout(null, REPAIR_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                            .thenRun(() -> client.eventLoop().execute(() -> {
                                if (returnPath.repairCount() == repairCount) {
                                    connectDirectly(client, task, port, connection);
                                } else {
                                    connectTransparently(client, clientAddress, task, port, connection);
                                }
                            }));
                });
    }

    private void connectDirectly(Channel client, String task, int port, CompletableFuture<Channel> connection) {
        var _ = localDialer.connect(client.eventLoop(), task, port, _ -> bootstrap())
                .whenComplete((connected, failure) -> {
                    if (failure == null) {
                        if (isolatedTasks.size() >= MAX_CACHE_SIZE) {
                            isolatedTasks.clear(); // Most entries are for exited tasks.
                        }
                        isolatedTasks.put(task, System.nanoTime());
                    }
                    complete(connection, connected, failure);
                });
    }

    private static void complete(CompletableFuture<Channel> connection, Channel connected,
            @Nullable Throwable failure) {
        if (failure == null) {
            connection.complete(connected);
        } else {
            connection.completeExceptionally(failure);
        }
    }

    private Bootstrap bootstrap(InetAddress clientAddress, InetAddress task) {
        return canUseClientAddress(clientAddress, task)
                ? bootstrap().option(EpollChannelOption.IP_TRANSPARENT, true)
                        .option(EpollChannelOption.IP_BIND_ADDRESS_NO_PORT, true)
                        .localAddress(new InetSocketAddress(clientAddress, 0))
                : bootstrap();
    }

    private static Bootstrap bootstrap() {
        return new Bootstrap().channel(EpollSocketChannel.class);
    }

    /**
     * Returns false for a client in the task's own subnet: the task would send its replies directly to that client,
     * which would not recognize them.
     */
    boolean canUseClientAddress(InetAddress clientAddress, InetAddress task) {
        return clientAddress instanceof Inet4Address && task instanceof Inet4Address
                && !clientAddress.isLoopbackAddress()
                && !task.isLoopbackAddress()
                && subnet(task).filter(subnet -> subnet.contains(range(clientAddress))).isEmpty();
    }

    private Optional<AddressRange> subnet(InetAddress task) {
        if (subnetCache.size() >= MAX_CACHE_SIZE) {
            subnetCache.clear();
        }
        return subnetCache.computeIfAbsent(task, subnets);
    }

    private static AddressRange range(InetAddress address) {
        return AddressRange.parse(address.getHostAddress()).orElseThrow();
    }

    @Override
    public void release(RouteTarget target, Channel task) {
        ProxyChannels.close(task);
    }
}
