package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.ServiceShares;
import io.netty.handler.codec.http.HttpRequest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the memory and sockets that clients can occupy, so that a flood is refused before it harms the agent. Heap is
 * charged by estimate, because its measured size includes garbage. Thread-safe.
 */
final class HttpBudget {
    private static final Logger log = LoggerFactory.getLogger(HttpBudget.class);
    static final int CONNECTION_COST = 5 << 10;
    /** In addition to {@link #CONNECTION_COST}. Mostly for the header table, which the client fills. */
    static final int HTTP2_COST = 10 << 10;
    static final int HEADER_FIELD_COST = 128;
    /** Includes the connection to the task. */
    private static final long REQUEST_COST = 6 << 10;
    private static final long BUFFER_CHECK_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();
    private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** An amount of one resource. */
    final class Quota {
        private final String name;
        private final long limit;
        private final AtomicLong used = new AtomicLong();

        private final ServiceShares shares;

        private Quota(String name, long limit) {
            this.name = name;
            this.limit = limit;
            this.shares = new ServiceShares(name + " for domains", limit, used::get);
        }

        /** Takes the amount, or returns false if too little is left. */
        boolean tryAcquire(long amount) {
            if (used.addAndGet(amount) <= limit) {
                return true;
            }
            release(amount);
            warn(name);
            return false;
        }

        /** Takes the amount for work that can be left out, if at least half of the quota remains for the rest. */
        boolean tryAcquireSpare(long amount) {
            return used.get() + amount <= limit / 2 && tryAcquire(amount);
        }

        void release(long amount) {
            used.addAndGet(-amount);
        }
    }

    final Quota heap;
    /**
     * Counts an HTTP/2 stream until Netty has disposed of it, which happens only after all connections have been read.
     * Refused streams would pile up until then. The limit is above the number that {@link #heap} admits.
     */
    final Quota streams;
    final Quota handshakes = new Quota("TLS handshakes", HttpLimits.HANDSHAKES);
    private final Quota clients;
    private final Quota taskConnections;
    private final ConnectionLimiter sharedLimiter;
    private final long maxBufferBytes;
    private volatile long buffersCheckedNanos = System.nanoTime();
    private volatile boolean hasBufferSpace = true;
    private volatile long warnedNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

    /**
     * Leaves half of the heap, and of the memory for network buffers, to the rest of the agent.
     *
     * @param sharedLimiter counts the sockets together with those of published ports
     */
    HttpBudget(FileDescriptorBudget descriptors, ConnectionLimiter sharedLimiter) {
        this.sharedLimiter = sharedLimiter;
        maxBufferBytes = Runtime.getRuntime().maxMemory() / 2;
        heap = new Quota("memory", Runtime.getRuntime().maxMemory() / 2);
        streams = new Quota("HTTP/2 streams", heap.limit / REQUEST_COST);
        clients = new Quota("connections", Math.min(HttpLimits.CONNECTIONS, descriptors.maxHttpClients()));
        taskConnections = new Quota("connections to tasks",
                Math.min(HttpLimits.CONNECTIONS, descriptors.maxHttpTaskConnections()));
    }

    boolean tryAcquireClient() {
        return tryAcquireBoth(clients, sharedLimiter::tryAcquireHttpClient);
    }

    void releaseClient() {
        clients.release(1);
        sharedLimiter.releaseHttpClient();
    }

    /** Attributes a request, whose cost is charged already, and the client's connection to a service. */
    boolean tryAttribute(String service, long cost) {
        if (!heap.shares.tryAcquire(service, cost)) {
            return false;
        }
        if (!clients.shares.tryAcquire(service, 1)) {
            heap.shares.release(service, cost);
            return false;
        }
        return true;
    }

    void releaseAttributed(String service, long cost) {
        heap.shares.release(service, cost);
        clients.shares.release(service, 1);
    }

    boolean tryAcquireTaskConnection(String service) {
        if (!taskConnections.shares.tryAcquire(service, 1)) {
            return false;
        }
        if (!tryAcquireBoth(taskConnections, () -> sharedLimiter.tryAcquireSockets(1))) {
            taskConnections.shares.release(service, 1);
            return false;
        }
        return true;
    }

    void releaseTaskConnection(String service) {
        taskConnections.shares.release(service, 1);
        taskConnections.release(1);
        sharedLimiter.releaseSockets(1);
    }

    private static boolean tryAcquireBoth(Quota own, BooleanSupplier shared) {
        if (!own.tryAcquire(1)) {
            return false;
        }
        if (!shared.getAsBoolean()) {
            own.release(1);
            return false;
        }
        return true;
    }

    /** Estimates the heap that a request occupies until it has ended. */
    static long costOf(HttpRequest request) {
        long cost = REQUEST_COST + request.uri().length();
        for (var fields = request.headers().iteratorCharSequence(); fields.hasNext();) {
            Map.Entry<CharSequence, CharSequence> field = fields.next();
            cost += HEADER_FIELD_COST + field.getKey().length() + field.getValue().length();
        }
        return cost;
    }

    /** Returns false while the network buffers are exhausted. Sampled, because measuring them takes locks. */
    boolean hasBufferSpace() {
        long now = System.nanoTime();
        if (now - buffersCheckedNanos >= BUFFER_CHECK_INTERVAL_NANOS) {
            buffersCheckedNanos = now;
            hasBufferSpace = ProxyChannels.bufferBytes() < maxBufferBytes;
            if (!hasBufferSpace) {
                warn("network buffers");
            }
        }
        return hasBufferSpace;
    }

    private void warn(String resource) {
        long now = System.nanoTime();
        if (now - warnedNanos >= WARNING_INTERVAL_NANOS) {
            warnedNanos = now;
            log.warn("HTTP proxy overloaded; refusing clients. Limit reached: {}", resource);
        }
    }
}
