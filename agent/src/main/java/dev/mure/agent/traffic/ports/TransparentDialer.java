package dev.mure.agent.traffic.ports;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.agent.traffic.connections.ProxyChannels;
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
public final class TransparentDialer implements TcpProxy.Calls {

    private static final int MAX_KNOWN = 1_000;
    private static final Duration LOOK = Duration.ofSeconds(2);
    /** The time for which an isolated task is remembered, because detecting one delays a client by a second. */
    private static final Duration SECLUDED = Duration.ofMinutes(5);

    private final LocalTaskDialer tasks;
    private final TransparentReturnPath answers;
    private final Function<InetAddress, Optional<AddressRange>> links;
    /** Cached by task address, because scanning the host's interfaces for each connection would be too slow. */
    private final Map<InetAddress, Optional<AddressRange>> knownLinks = new ConcurrentHashMap<>();
    /** The tasks that have no route to clients, as in an internal network, with the time of detection. */
    private final Map<String, Long> secluded = new ConcurrentHashMap<>();

    /**
     * @param subnets returns the directly connected subnet of this host that contains an address
     */
    public TransparentDialer(LocalTaskDialer tasks, TransparentReturnPath answers,
            Function<InetAddress, Optional<AddressRange>> links) {
        this.tasks = tasks;
        this.answers = answers;
        this.links = links;
    }

    /** Returns true if this host supports transparent sockets. */
    public static boolean arePossible() {
        return Epoll.isAvailable();
    }

    /** Creates the event loops for both client and task connections. */
    public static EventLoopGroup loops(int threads) {
        return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory("seen-callers", true),
                EpollIoHandler.newFactory());
    }

    @Override
    public CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port) {
        InetAddress caller = ((InetSocketAddress) client.remoteAddress()).getAddress();
        String task = target.getTaskId();
        if (!answers.comeBack() || isSecluded(task)) {
            return tasks.connect(client.eventLoop(), task, port, _ -> sockets());
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        callFromThere(client, caller, task, port, connection);
        return connection;
    }

    private boolean isSecluded(String task) {
        Long since = secluded.get(task);
        return since != null && System.nanoTime() - since < SECLUDED.toNanos();
    }

    private void callFromThere(Channel client, InetAddress caller, String task, int port,
            CompletableFuture<Channel> connection) {
        int mended = answers.mended();
        var _ = tasks.connect(client.eventLoop(), task, port, place -> sockets(caller, place.getAddress()))
                .whenComplete((reached, failure) -> {
                    if (!(failure instanceof ConnectTimeoutException)) {
                        complete(connection, reached, failure);
                        return;
                    }
                    // Another process may have removed the rules of the return path.
                    var _ = answers.look().completeOnTimeout(null, LOOK.toMillis(), TimeUnit.MILLISECONDS)
                            .thenRun(() -> client.eventLoop().execute(() -> {
                                if (answers.mended() == mended) {
                                    callFromHere(client, task, port, connection);
                                } else {
                                    callFromThere(client, caller, task, port, connection);
                                }
                            }));
                });
    }

    private void callFromHere(Channel client, String task, int port, CompletableFuture<Channel> connection) {
        var _ = tasks.connect(client.eventLoop(), task, port, _ -> sockets()).whenComplete((reached, failure) -> {
            if (failure == null) {
                if (secluded.size() >= MAX_KNOWN) {
                    secluded.clear(); // Most entries are for exited tasks.
                }
                secluded.put(task, System.nanoTime());
            }
            complete(connection, reached, failure);
        });
    }

    private static void complete(CompletableFuture<Channel> connection, Channel reached, @Nullable Throwable failure) {
        if (failure == null) {
            connection.complete(reached);
        } else {
            connection.completeExceptionally(failure);
        }
    }

    private Bootstrap sockets(InetAddress caller, InetAddress task) {
        return canLend(caller, task)
                ? sockets().option(EpollChannelOption.IP_TRANSPARENT, true)
                        .option(EpollChannelOption.IP_BIND_ADDRESS_NO_PORT, true)
                        .localAddress(new InetSocketAddress(caller, 0))
                : sockets();
    }

    private static Bootstrap sockets() {
        return new Bootstrap().channel(EpollSocketChannel.class);
    }

    /**
     * Returns false for a client in the task's own subnet: the task would send its replies directly to that client,
     * which would not recognize them.
     */
    boolean canLend(InetAddress caller, InetAddress task) {
        return caller instanceof Inet4Address && task instanceof Inet4Address && !caller.isLoopbackAddress()
                && !task.isLoopbackAddress()
                && link(task).filter(link -> link.contains(range(caller))).isEmpty();
    }

    private Optional<AddressRange> link(InetAddress task) {
        if (knownLinks.size() >= MAX_KNOWN) {
            knownLinks.clear();
        }
        return knownLinks.computeIfAbsent(task, links);
    }

    private static AddressRange range(InetAddress address) {
        return AddressRange.parse(address.getHostAddress()).orElseThrow();
    }

    @Override
    public void giveBack(RouteTarget target, Channel task) {
        ProxyChannels.close(task);
    }
}
