package dev.mure.agent.traffic.datagrams;

import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.agent.traffic.connections.IdleTracker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** Limits the number, the idle time and the buffers of the UDP flows that this node proxies. Thread-safe. */
public final class FlowLimiter {

    /** Each flow has a socket, which uses up one of the node's ephemeral ports. */
    private static final int MAX_FLOWS = 10_000;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
    private static final int MAX_PENDING_BYTES = 16 << 20;
    private static final int MAX_PENDING_BYTES_PER_FLOW = 256 << 10;
    /**
     * Flows that buffer more than this get only half of the node's space, so that the busy clients of a service without
     * tasks leave room for all others.
     */
    private static final int BURST_BYTES = 16 << 10;

    private final IdleTracker<UdpFlow> idleTracker;
    private final Duration idleTimeout;
    private final AtomicInteger pendingBytes = new AtomicInteger();

    public FlowLimiter(FileDescriptorBudget budget) {
        this(Math.min(MAX_FLOWS, budget.maxFlows()), IDLE_TIMEOUT);
    }

    public FlowLimiter(int maxFlows, Duration idleTimeout) {
        idleTracker = new IdleTracker<>(maxFlows);
        this.idleTimeout = idleTimeout;
    }

    /** Records activity on a flow. */
    void touch(UdpFlow flow) {
        idleTracker.touch(flow).ifPresent(UdpFlow::closeAsync);
    }

    void remove(UdpFlow flow) {
        idleTracker.remove(flow);
    }

    /** Closes the flows that have been idle for too long. */
    public void closeIdle() {
        idleTracker.removeIdle(idleTimeout).forEach(UdpFlow::closeAsync);
    }

    /**
     * Reserves buffer space for a datagram whose flow has no task yet. If this returns true, {@link #release} must
     * follow.
     *
     * @param heldBytes the space that the flow has reserved already
     */
    boolean tryReserve(int heldBytes, int bytes) {
        if (heldBytes + bytes > MAX_PENDING_BYTES_PER_FLOW) {
            return false;
        }
        int limit = heldBytes < BURST_BYTES ? MAX_PENDING_BYTES : MAX_PENDING_BYTES / 2;
        boolean reserved = pendingBytes.addAndGet(bytes) <= limit;
        if (!reserved) {
            release(bytes);
        }
        return reserved;
    }

    void release(int bytes) {
        pendingBytes.addAndGet(-bytes);
    }
}
