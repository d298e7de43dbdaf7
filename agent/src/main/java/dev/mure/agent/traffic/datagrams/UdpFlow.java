package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * The datagrams exchanged between one client and one task. Datagrams that arrive before the task is connected are
 * buffered. Must be used on its event loop.
 */
public final class UdpFlow implements FlowEndpoint {

    private static final int MOST_EARLY = 8;
    /** The resolution with which the time of the last activity is recorded. */
    private static final Duration NOTING = Duration.ofSeconds(1);

    private final EventLoop loop;
    private final FlowLimiter flows;
    private final FlowEndpoint client;
    private final Runnable whenRefused;
    private final Queue<ByteBuf> early = new ArrayDeque<>();
    private Optional<FlowEndpoint> task = Optional.empty();
    private long notedNanos;
    private boolean over;

    /**
     * @param onRejected called when the flow closes because the task no longer accepts datagrams
     */
    public UdpFlow(EventLoop loop, FlowLimiter flows, FlowEndpoint client, Runnable whenRefused) {
        this.loop = loop;
        this.flows = flows;
        this.client = client;
        this.whenRefused = whenRefused;
        notedNanos = System.nanoTime();
        flows.note(this);
    }

    /** Connects the flow to its task and flushes the buffered datagrams. */
    public void reach(FlowEndpoint found) {
        if (over) {
            found.end();
            return;
        }
        task = Optional.of(found);
        for (ByteBuf datagram = early.poll(); datagram != null; datagram = early.poll()) {
            flows.letGo(datagram.readableBytes());
            found.take(datagram);
        }
    }

    /** Forwards a datagram from the client to the task. */
    public void say(ByteBuf datagram) {
        note();
        if (task.isPresent()) {
            task.get().take(datagram);
            return;
        }
        if (!over && early.size() < MOST_EARLY && flows.keep(datagram.readableBytes())) {
            early.add(datagram.copy()); // The receive buffer is sized for the largest datagram.
        }
        datagram.release();
    }

    /** Forwards a datagram from the task to the client. */
    @Override
    public void take(ByteBuf datagram) {
        note();
        client.take(datagram);
    }

    /** Closes the flow because the task no longer accepts datagrams, or there is no task. */
    @Override
    public void end() {
        if (!over) {
            whenRefused.run();
            close();
        }
    }

    private void note() {
        long now = System.nanoTime();
        if (!over && now - notedNanos > NOTING.toNanos()) {
            notedNanos = now;
            flows.note(this);
        }
    }

    /** May be called from any thread. */
    void closeSoon() {
        loop.execute(this::close);
    }

    /** Closes the flow after an idle timeout, or when the client is gone. */
    public void close() {
        if (over) {
            return;
        }
        over = true;
        flows.remove(this);
        for (ByteBuf datagram = early.poll(); datagram != null; datagram = early.poll()) {
            flows.letGo(datagram.readableBytes());
            datagram.release();
        }
        task.ifPresent(FlowEndpoint::end);
        client.end();
    }
}
