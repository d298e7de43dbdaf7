package dev.mure.manager.api.forwarding;

import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.grpc.ManagerConnection;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A pool of gRPC channels to other managers, one per address, created on demand and closed when idle. A failed channel
 * is replaced at the next call, so that callers do not wait out a backoff for a manager that is up again.
 */
public final class ManagerChannels implements AutoCloseable {

    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
    /** The minimum that gRPC allows. The probes of {@link LeaderClient} detect a dead manager sooner. */
    private static final Duration KEEPALIVE = Duration.ofSeconds(10);
    private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(1);

    private record PooledChannel(ManagedChannel channel, long lastUsedNanos) {}

    private final SslContext tls;
    private final LongSupplier nanoTime;
    private final ExecutorService executor =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("manager-channel-", 0).factory());
    /** Not the server's event loops, which a burst of clients can keep busy for seconds: every read needs the leader. */
    private final EventLoopGroup eventLoop = new MultiThreadIoEventLoopGroup(1,
            new DefaultThreadFactory("manager-channels", true), NioIoHandler.newFactory());
    private final Map<String, PooledChannel> pool = new HashMap<>();
    private boolean closed;

    /**
     * Creates an empty pool.
     *
     * @param tls this manager's certificate and trusted roots
     * @param nanoTime monotonic time in nanoseconds
     */
    public ManagerChannels(SslContext tls, LongSupplier nanoTime) {
        this.tls = tls;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns the channel to a manager. Every call on it needs a deadline.
     *
     * @param address HOST:PORT
     */
    public synchronized Channel to(String address) {
        if (closed) {
            throw new IllegalStateException("the channels to managers are closed");
        }
        long now = nanoTime.getAsLong();
        closeIdle(now);
        PooledChannel existing = pool.get(address);
        ManagedChannel channel;
        if (existing == null) {
            channel = connect(address);
        } else if (existing.channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            existing.channel.shutdown();
            channel = connect(address);
        } else {
            channel = existing.channel;
        }
        pool.put(address, new PooledChannel(channel, now));
        return channel;
    }

    private ManagedChannel connect(String address) {
        return ManagerConnection.channelBuilder(address, tls)
                .executor(executor)
                .eventLoopGroup(eventLoop)
                .channelType(NioSocketChannel.class)
                .keepAliveTime(KEEPALIVE.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEPALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .maxInboundMessageSize(Limits.MESSAGE_BYTES)
                .disableRetry()
                .build();
    }

    private void closeIdle(long now) {
        for (Iterator<PooledChannel> iterator = pool.values().iterator(); iterator.hasNext();) {
            PooledChannel pooled = iterator.next();
            if (now - pooled.lastUsedNanos > IDLE_TIMEOUT.toNanos()) {
                pooled.channel.shutdown();
                iterator.remove();
            }
        }
    }

    /** Returns the number of pooled channels. */
    synchronized int size() {
        return pool.size();
    }

    /** Closes all channels and cancels their calls. */
    @Override
    public synchronized void close() {
        closed = true;
        pool.values().forEach(pooled -> pooled.channel.shutdownNow());
        pool.clear();
        executor.shutdown();
        var _ = eventLoop.shutdownGracefully();
    }
}
