package dev.mure.agent.traffic.datagrams;

import dev.mure.agent.traffic.connections.IdleTracker;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** Limits the number and the idle time of the UDP flows that this node proxies. Thread-safe. */
public final class FlowLimiter {

    /** Each flow has a socket, which uses up one of the node's ephemeral ports. */
    private static final int MOST = 10_000;
    private static final Duration SILENCE = Duration.ofSeconds(60);
    private static final int MOST_EARLY_BYTES = 16 << 20;

    private final IdleTracker<UdpFlow> silent;
    private final Duration silence;
    private final AtomicInteger earlyBytes = new AtomicInteger();

    public FlowLimiter(FileDescriptorBudget files) {
        this(Math.min(MOST, files.flows()), SILENCE);
    }

    public FlowLimiter(int most, Duration silence) {
        silent = new IdleTracker<>(most);
        this.silence = silence;
    }

    /** Records activity on a flow. */
    void note(UdpFlow flow) {
        silent.add(flow).ifPresent(UdpFlow::closeSoon);
    }

    void remove(UdpFlow flow) {
        silent.remove(flow);
    }

    /** Closes the flows that have been idle for too long. */
    public void tidy() {
        silent.takeThoseFor(silence).forEach(UdpFlow::closeSoon);
    }

    /**
     * Reserves buffer space for a datagram whose flow has no task yet. If this returns true, {@link #release} must
     * follow.
     */
    boolean keep(int bytes) {
        boolean room = earlyBytes.addAndGet(bytes) <= MOST_EARLY_BYTES;
        if (!room) {
            letGo(bytes);
        }
        return room;
    }

    void letGo(int bytes) {
        earlyBytes.addAndGet(-bytes);
    }
}
