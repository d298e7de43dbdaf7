package dev.mure.agent.traffic.datagrams;

import dev.mure.agent.traffic.connections.IdleTracker;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** The flows that this node passes on: how many they may be, and how long one may be silent. Thread-safe. */
public final class FlowLimiter {

    /** Each has a socket, and with them go the ports from which the node calls its tasks. */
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

    /** Something was said in it just now. */
    void note(UdpFlow flow) {
        silent.add(flow).ifPresent(UdpFlow::closeSoon);
    }

    void remove(UdpFlow flow) {
        silent.remove(flow);
    }

    /** Ends those that have been silent for too long. */
    public void tidy() {
        silent.takeThoseFor(silence).forEach(UdpFlow::closeSoon);
    }

    /** Whether there is room for a datagram that has no task yet; {@link #letGo} has to follow. */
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
