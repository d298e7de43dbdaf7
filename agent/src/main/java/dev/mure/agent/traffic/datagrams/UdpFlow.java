package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/** What one client and one task say to each other in datagrams. What comes before the task is there waits. Used on its event loop. */
public final class UdpFlow implements FlowEndpoint {

    private static final int MOST_EARLY = 8;
    /** How exactly it is known when it was heard last. */
    private static final Duration NOTING = Duration.ofSeconds(1);

    private final EventLoop loop;
    private final FlowLimiter flows;
    private final FlowEndpoint client;
    private final Runnable whenRefused;
    private final Queue<ByteBuf> early = new ArrayDeque<>();
    private Optional<FlowEndpoint> task = Optional.empty();
    private long notedNanos;
    private boolean over;

    /** @param whenRefused told when it ends because the task takes no more */
    public UdpFlow(EventLoop loop, FlowLimiter flows, FlowEndpoint client, Runnable whenRefused) {
        this.loop = loop;
        this.flows = flows;
        this.client = client;
        this.whenRefused = whenRefused;
        notedNanos = System.nanoTime();
        flows.note(this);
    }

    /** The task is there. */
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

    /** The client says something. */
    public void say(ByteBuf datagram) {
        note();
        if (task.isPresent()) {
            task.get().take(datagram);
            return;
        }
        if (!over && early.size() < MOST_EARLY && flows.keep(datagram.readableBytes())) {
            early.add(datagram.copy()); // What it was read into has room for the largest.
        }
        datagram.release();
    }

    /** The task says something. */
    @Override
    public void take(ByteBuf datagram) {
        note();
        client.take(datagram);
    }

    /** The task takes no more, or there is none. */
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

    /** Any thread. */
    void closeSoon() {
        loop.execute(this::close);
    }

    /** Nobody has said anything for long, or the client is gone. */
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
