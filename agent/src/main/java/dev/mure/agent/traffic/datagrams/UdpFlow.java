package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * The datagrams exchanged between one client and one task. Datagrams that arrive before the task is connected are
 * buffered. Must be used on its event loop.
 */
public final class UdpFlow implements FlowEndpoint {

    /** The memory that a buffered datagram takes besides its payload, which may be empty. */
    private static final int DATAGRAM_OVERHEAD_BYTES = 128;
    /** The resolution with which the time of the last activity is recorded. */
    private static final Duration ACTIVITY_RESOLUTION = Duration.ofSeconds(1);

    private final EventLoop loop;
    private final FlowLimiter limiter;
    private final FlowEndpoint client;
    private final Runnable onRejected;
    private final Queue<ByteBuf> pending = new ArrayDeque<>();
    private int pendingBytes;
    private Optional<FlowEndpoint> task = Optional.empty();
    private long lastActiveNanos;
    private boolean closed;

    /**
     * @param onRejected called when the flow closes because the task no longer accepts datagrams
     */
    public UdpFlow(EventLoop loop, FlowLimiter limiter, FlowEndpoint client, Runnable onRejected) {
        this.loop = loop;
        this.limiter = limiter;
        this.client = client;
        this.onRejected = onRejected;
        lastActiveNanos = System.nanoTime();
        limiter.touch(this);
    }

    /** Connects the flow to its task and flushes the buffered datagrams. */
    public void attachTask(FlowEndpoint endpoint) {
        if (closed) {
            endpoint.onPeerClosed();
            return;
        }
        task = Optional.of(endpoint);
        drainPending(endpoint::send);
    }

    private void drainPending(Consumer<ByteBuf> consumer) {
        limiter.release(pendingBytes);
        pendingBytes = 0;
        for (ByteBuf datagram = pending.poll(); datagram != null; datagram = pending.poll()) {
            consumer.accept(datagram);
        }
    }

    /** Forwards a datagram from the client to the task. */
    public void sendToTask(ByteBuf datagram) {
        recordActivity();
        if (task.isPresent()) {
            task.get().send(datagram);
            return;
        }
        int bytes = datagram.readableBytes() + DATAGRAM_OVERHEAD_BYTES;
        if (!closed && limiter.tryReserve(pendingBytes, bytes)) {
            pendingBytes += bytes;
            pending.add(datagram.copy()); // The receive buffer is sized for the largest datagram.
        }
        datagram.release();
    }

    /** Forwards a datagram from the task to the client. */
    @Override
    public void send(ByteBuf datagram) {
        recordActivity();
        client.send(datagram);
    }

    /** Closes the flow because the task no longer accepts datagrams, or there is no task. */
    @Override
    public void onPeerClosed() {
        if (!closed) {
            onRejected.run();
            close();
        }
    }

    private void recordActivity() {
        long now = System.nanoTime();
        if (!closed && now - lastActiveNanos > ACTIVITY_RESOLUTION.toNanos()) {
            lastActiveNanos = now;
            limiter.touch(this);
        }
    }

    /** May be called from any thread. */
    void closeAsync() {
        loop.execute(this::close);
    }

    /** Closes the flow after an idle timeout, or when the client is gone. */
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        limiter.remove(this);
        drainPending(ByteBuf::release);
        task.ifPresent(FlowEndpoint::onPeerClosed);
        client.onPeerClosed();
    }
}
