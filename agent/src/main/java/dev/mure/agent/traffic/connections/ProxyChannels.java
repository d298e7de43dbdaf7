package dev.mure.agent.traffic.connections;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Helpers for opening and closing proxied channels. No method blocks. */
public final class ProxyChannels {

    /**
     * Netty's default allocator allocates new memory for much of the TLS traffic, which costs more than the encryption
     * itself.
     */
    public static final ByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;

    private ProxyChannels() {}

    /**
     * Returns the future of a connection that is yet to be established, which fails after the timeout.
     *
     * @param loop the event loop that runs the timeout
     */
    public static CompletableFuture<Channel> futureWithTimeout(Duration timeout, EventLoop loop) {
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        Future<?> timer = loop.schedule(
                () -> connection
                        .completeExceptionally(new IOException("no response within " + timeout.toSeconds() + " s")),
                timeout.toMillis(), TimeUnit.MILLISECONDS);
        var _ = connection.whenComplete((_, _) -> timer.cancel(false));
        return connection;
    }

    /** Returns the memory that the buffers of all proxied connections occupy. */
    public static long bufferBytes() {
        return PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
    }

    /** Resets a connection that was just accepted, and has no event loop yet. */
    public static void resetUnregistered(Channel connection) {
        connection.config().setOption(ChannelOption.SO_LINGER, 0);
        connection.unsafe().closeForcibly();
    }

    /** Closes a connection normally, after both sides have finished sending. */
    public static void close(Channel connection) {
        var _ = connection.close();
    }

    /** Closes a connection with a TCP reset, so that the peer cannot mistake it for a normal close. */
    public static void reset(Channel connection) {
        if (connection.isOpen()) {
            connection.config().setOption(ChannelOption.SO_LINGER, 0);
            close(connection);
        }
    }
}
