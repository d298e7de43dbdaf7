package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Blocking access to a tunnel connection, with backpressure in both directions. One thread reads at a time; any thread
 * may write or close.
 */
public final class TunnelStream implements AutoCloseable {

    private static final int MAX_QUEUED_BYTES = 1 << 20;
    private static final Duration LINGER = Duration.ofSeconds(5);

    private final Channel channel;

    // Guarded by this.
    private final ArrayDeque<ByteBuffer> received = new ArrayDeque<>();
    private int queuedBytes;
    private boolean ended;

    TunnelStream(Channel channel) {
        this.channel = channel;
    }

    /** Returns the handler that feeds this stream. */
    ChannelHandler handler() {
        var _ = channel.closeFuture().addListener(_ -> end());
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                if (message instanceof ByteBuf bytes) {
                    enqueue(ByteBufUtil.getBytes(bytes));
                } else {
                    ProxyChannels.close(channel);
                }
                ReferenceCountUtil.release(message);
            }
        };
    }

    private synchronized void enqueue(byte[] bytes) {
        if (!ended && bytes.length > 0) {
            received.add(ByteBuffer.wrap(bytes));
            queuedBytes += bytes.length;
            if (queuedBytes > MAX_QUEUED_BYTES) {
                channel.config().setAutoRead(false);
            }
            notifyAll();
        }
    }

    private synchronized void end() {
        ended = true;
        notifyAll();
    }

    /** Returns the received bytes. A read fails if nothing arrives within the timeout. */
    public InputStream input(Duration timeout) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return take(target, offset, length, timeout);
            }
        };
    }

    private synchronized int take(byte[] target, int offset, int length, Duration timeout) throws IOException {
        Deadline deadline = Deadline.after(timeout);
        while (received.isEmpty()) {
            if (ended) {
                return -1;
            }
            if (deadline.isExpired()) {
                throw new IOException("no response within " + GoDuration.format(timeout));
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, deadline.remaining().toNanos());
            } catch (InterruptedException e) {
                throw interrupted();
            }
        }
        ByteBuffer first = received.getFirst();
        int count = Math.min(length, first.remaining());
        first.get(target, offset, count);
        if (!first.hasRemaining()) {
            received.removeFirst();
        }
        queuedBytes -= count;
        if (queuedBytes < MAX_QUEUED_BYTES / 2 && !channel.config().isAutoRead()) {
            channel.config().setAutoRead(true);
        }
        return count;
    }

    /** Sends bytes that the caller no longer changes. Blocks while the peer does not read. */
    public void write(byte[] bytes) throws IOException {
        if (!isOpen()) {
            throw new IOException("the connection is closed");
        }
        ChannelFuture written = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes));
        try {
            if (!channel.isWritable()) {
                written.await();
            }
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    private static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException();
    }

    public synchronized boolean isOpen() {
        return !ended;
    }

    /** Sends last bytes, and leaves the close to the peer for a while, because a reset could overtake them. */
    public void closeAfter(byte[] bytes) {
        end();
        channel.config().setAutoRead(true);
        var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes));
        var _ = channel.eventLoop().schedule(this::close, LINGER.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Closes the connection at once. Does not block. */
    @Override
    public void close() {
        end();
        ProxyChannels.close(channel);
    }
}
