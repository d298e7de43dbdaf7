package dev.mure.agent.traffic.connections;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the proxied connections, and limits the sockets that they use. Thread-safe. */
public final class ConnectionLimiter {

    private static final Logger log = LoggerFactory.getLogger(ConnectionLimiter.class);

    /** One to the client, and one to the task. */
    private static final int SOCKETS_PER_CONNECTION = 2;

    private final int maxSockets;
    private final ServiceShares shares;
    private int sockets;
    private int openCount;
    /**
     * True if connections were rejected since the count was last at most half the maximum. Suppresses repeated
     * warnings.
     */
    private boolean saturated;
    /** The number of connections that have not reached a task yet. */
    private int connecting;
    private boolean shuttingDown;

    public ConnectionLimiter(int maxConnections) {
        maxSockets = SOCKETS_PER_CONNECTION * maxConnections;
        shares = new ServiceShares("sockets for connections", maxSockets, () -> sockets);
    }

    /** Counts a new connection. Returns false if the maximum is reached. */
    public synchronized boolean tryAcquire() {
        if (!tryAcquireSockets(SOCKETS_PER_CONNECTION)) {
            return false;
        }
        openCount++;
        connecting++;
        return true;
    }

    /** Counts a new connection to a service. Also returns false if the service has had its share. */
    public synchronized boolean tryAcquire(String service) {
        if (!shares.tryAcquire(service, SOCKETS_PER_CONNECTION)) {
            return false;
        }
        if (!tryAcquire()) {
            shares.release(service, SOCKETS_PER_CONNECTION);
            return false;
        }
        return true;
    }

    /** Like {@link #tryAcquire(String)}, but also returns false during shutdown. */
    public synchronized boolean tryAcquireUnlessShuttingDown(String service) {
        return !shuttingDown && tryAcquire(service);
    }

    /** Records that a connection has reached its task, or has failed to reach any. */
    public synchronized void onConnectFinished() {
        connecting--;
        notifyAll();
    }

    public synchronized void release(String service) {
        shares.release(service, SOCKETS_PER_CONNECTION);
        release();
    }

    public synchronized void release() {
        sockets -= SOCKETS_PER_CONNECTION;
        openCount--;
        notifyAll();
    }

    /** Counts an HTTP client, which has no socket to a task of its own. Returns false if the maximum is reached. */
    public synchronized boolean tryAcquireHttpClient() {
        boolean admitted = tryAcquireSockets(1);
        openCount += admitted ? 1 : 0;
        return admitted;
    }

    public synchronized void releaseHttpClient() {
        sockets--;
        openCount--;
        notifyAll();
    }

    /** Counts sockets that a shutdown does not wait for. Returns false if the maximum is reached. */
    public synchronized boolean tryAcquireSockets(int count) {
        if (sockets + count > maxSockets) {
            if (!saturated) {
                log.warn("Connection limit reached: forwarding {} connections; rejecting new ones", openCount);
            }
            saturated = true;
            return false;
        }
        saturated &= sockets > maxSockets / 2;
        sockets += count;
        return true;
    }

    public synchronized void releaseSockets(int count) {
        sockets -= count;
    }

    public synchronized boolean isShuttingDown() {
        return shuttingDown;
    }

    public synchronized int openCount() {
        return openCount;
    }

    /**
     * Starts the shutdown, and waits until all accepted connections have reached their tasks. After that they depend on
     * nothing else in the agent.
     */
    public synchronized void shutDown(Duration timeout) throws InterruptedException {
        shuttingDown = true;
        await(() -> connecting == 0, timeout);
    }

    /** Waits until all connections have closed. */
    public synchronized void awaitDrained(Duration timeout) throws InterruptedException {
        await(() -> openCount == 0, timeout);
    }

    private synchronized void await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        while (!condition.getAsBoolean() && !deadline.isExpired()) {
            wait(Math.max(1, deadline.remaining().toMillis()));
        }
    }
}
