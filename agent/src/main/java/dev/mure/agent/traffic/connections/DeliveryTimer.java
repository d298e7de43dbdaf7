package dev.mure.agent.traffic.connections;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.SocketChannel;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A timeout that can wait for a client to receive what was written to it, for as long as the client makes progress.
 * Progress is what the client acknowledges: a socket becomes writable only after a third of its buffer has drained,
 * which takes a slow client many minutes. Must be used on the channel's event loop.
 */
public final class DeliveryTimer {

    /** For a client that reads nothing. */
    public static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);
    /** What the slowest client that is served, at 2 kB/s, safely reads within one stall timeout. */
    private static final long BYTES_PER_STALL_TIMEOUT = 96_000;
    /** Linux reopens its window once a sixteenth of its buffer is free, and that buffer commonly grows to 6 MB. */
    private static final int MAX_STALL_TIMEOUTS = 5;
    private static final int SAMPLES_PER_STALL_TIMEOUT = 6;

    private final Channel channel;
    private final LongSupplier writtenBytes;
    private final Duration stallTimeout;
    private final Runnable onExpiry;
    private final DeadlineTimer timer;
    private @Nullable Wait current;

    /**
     * @param channel a socket, or one of its streams
     * @param writtenBytes counts all that was written to the socket
     */
    public DeliveryTimer(Channel channel, LongSupplier writtenBytes, Duration stallTimeout, Runnable onExpiry) {
        this.channel = channel;
        this.writtenBytes = writtenBytes;
        this.stallTimeout = stallTimeout;
        this.onExpiry = onExpiry;
        timer = new DeadlineTimer(channel.eventLoop(), this::onTimer);
    }

    /** Runs the action once the client has received all, has stalled or has left. A reset would discard the rest. */
    public static void afterDelivery(Channel client, Runnable action) {
        new DeliveryTimer(client, () -> 0, STALL_TIMEOUT, action)
                .restartAfter(client.writeAndFlush(Unpooled.EMPTY_BUFFER), Duration.ZERO);
    }

    /**
     * Returns how long a client may show no progress. It acknowledges nothing while it reads from its own buffers, so
     * it gets more time if those may hold more.
     */
    static Duration allowedSilence(Duration stallTimeout, long deliveredBytes) {
        long buffered =
                Math.clamp(deliveredBytes, BYTES_PER_STALL_TIMEOUT, MAX_STALL_TIMEOUTS * BYTES_PER_STALL_TIMEOUT);
        return Duration.ofMillis(stallTimeout.toMillis() * buffered / BYTES_PER_STALL_TIMEOUT);
    }

    /** Expires after this time, whatever the client does. */
    public void restart(Duration timeout) {
        current = null;
        timer.restart(timeout);
    }

    /** Expires once the client stalls. */
    public void restartUntilStalled() {
        restartAfter(channel.newPromise(), stallTimeout);
    }

    /** Expires this long after the client has received this write and all before it, or once it stalls. */
    public void restartAfter(ChannelFuture written, Duration timeout) {
        if (written.isDone()
                && writtenBytes.getAsLong() < BYTES_PER_STALL_TIMEOUT * timeout.toMillis() / stallTimeout.toMillis()) {
            restart(timeout); // Even the slowest client is done by then.
        } else {
            current = new Wait(written, timeout);
            current.scheduleSample(current.progressNanos, timeout.toNanos());
        }
    }

    /** Clears the deadline until the next restart. */
    public void suspend() {
        current = null;
        timer.suspend();
    }

    /** Clears the deadline, and releases the event loop's reference to the owner. */
    public void close() {
        current = null;
        timer.close();
    }

    private void onTimer() {
        if (current == null) {
            onExpiry.run();
        } else {
            current.sample();
        }
    }

    private Channel socket() {
        return channel instanceof SocketChannel ? channel : channel.parent();
    }

    /** Returns the bytes that were written to the socket, and that the kernel has not taken yet. */
    private long unsentBytes() {
        AtomicLong unsent = new AtomicLong();
        ChannelOutboundBuffer buffer = socket().unsafe().outboundBuffer();
        try {
            if (buffer != null) {
                buffer.forEachFlushedMessage(message -> {
                    unsent.addAndGet(((ByteBuf) message).readableBytes());
                    return true;
                });
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        return unsent.get();
    }

    /** One wait for the client. */
    private final class Wait {
        private final ChannelFuture written;
        private final Duration timeout;
        private long progressNanos = System.nanoTime();
        /** Changes whenever a write of the channel completes. At its minimum until the first sample. */
        private long backlog = Long.MIN_VALUE;
        private long delivered;
        /** Bytes beyond this position belong to other streams, whose progress does not count. */
        private long ownBytesEnd;

        Wait(ChannelFuture written, Duration timeout) {
            this.written = written;
            this.timeout = timeout;
        }

        /** All timers sample at the same moments, so that they share one reading of the kernel's table. */
        void scheduleSample(long nowNanos, long maxDelayNanos) {
            long interval = stallTimeout.toNanos() / SAMPLES_PER_STALL_TIMEOUT;
            long delay = interval / 2 + Math.floorMod(-nowNanos, interval);
            timer.restart(Duration.ofNanos(Math.min(delay, maxDelayNanos)));
        }

        void sample() {
            boolean inKernel = written.isDone();
            SendQueues.read(socket(), unacknowledged -> {
                if (equals(current)) {
                    onSample(inKernel && unacknowledged == 0, unacknowledged);
                }
            });
        }

        private void onSample(boolean complete, long unacknowledged) {
            long now = System.nanoTime();
            if (complete || !channel.isActive()) {
                boolean wasLate = backlog != Long.MIN_VALUE;
                restart(wasLate ? timeout : timeout.minusNanos(now - progressNanos));
                return;
            }
            if (recordProgress(unacknowledged)) {
                progressNanos = now;
            }
            long remainingNanos = allowedSilence(stallTimeout, delivered).toNanos() - (now - progressNanos);
            if (remainingNanos > 0) {
                scheduleSample(now, Math.min(remainingNanos, timeout.toNanos()));
            } else {
                restart(Duration.ZERO);
            }
        }

        /** Returns true if the client has made progress since the last sample, or if this is the first. */
        private boolean recordProgress(long unacknowledged) {
            long previousBacklog = backlog;
            long previouslyDelivered = delivered;
            backlog = channel.bytesBeforeWritable() - channel.bytesBeforeUnwritable();
            delivered = writtenBytes.getAsLong() - unsentBytes() - unacknowledged;
            if (backlog != previousBacklog) {
                ownBytesEnd = writtenBytes.getAsLong();
                return true;
            }
            return delivered != previouslyDelivered && previouslyDelivered < ownBytesEnd;
        }
    }
}
