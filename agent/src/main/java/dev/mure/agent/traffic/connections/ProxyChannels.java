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

/** How connections begin and end. Nothing here blocks. */
public final class ProxyChannels {

    /** Netty's usual one makes new memory for much of what is encrypted, which costs more than the encryption. */
    public static final ByteBufAllocator BUFFERS = PooledByteBufAllocator.DEFAULT;

    private ProxyChannels() {}

    /**
     * One that is still to be made.
     *
     * @param loop
     *            on which it fails when it is not made in time
     */
    public static CompletableFuture<Channel> within(Duration limit, EventLoop loop) {
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        Future<?> end = loop.schedule(
                () -> connection.completeExceptionally(new IOException("no answer within " + limit.toSeconds() + " s")),
                limit.toMillis(), TimeUnit.MILLISECONDS);
        var _ = connection.whenComplete((_, _) -> end.cancel(false));
        return connection;
    }

    /** Both sides have said all. */
    public static void close(Channel connection) {
        var _ = connection.close();
    }

    /** So that the other side can't take that for a regular end. */
    public static void reset(Channel connection) {
        if (connection.isOpen()) {
            connection.config().setOption(ChannelOption.SO_LINGER, 0);
            close(connection);
        }
    }
}
