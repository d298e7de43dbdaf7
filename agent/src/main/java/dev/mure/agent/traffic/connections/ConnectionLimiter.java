package dev.mure.agent.traffic.connections;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the proxied connections and enforces their maximum. Thread-safe. */
public final class ConnectionLimiter {

    private static final Logger log = LoggerFactory.getLogger(ConnectionLimiter.class);

    private final int most;
    private int open;
    /**
     * True if connections were rejected since the count was last at most half the maximum. Suppresses repeated
     * warnings.
     */
    private boolean crowded;
    /** The number of connections that have not reached a task yet. */
    private int seeking;
    private boolean ending;

    public ConnectionLimiter(int most) {
        this.most = most;
    }

    /** Counts a new connection. Returns false if the maximum is reached. */
    public synchronized boolean begin() {
        if (open >= most) {
            if (!crowded) {
                log.warn("{} connections are passed on, as many as this agent may have: more are refused", open);
            }
            crowded = true;
            return false;
        }
        crowded &= open > most / 2;
        open++;
        seeking++;
        return true;
    }

    /** Like {@link #tryAcquire}, but also returns false during shutdown. */
    public synchronized boolean beginIfStillPossible() {
        return !ending && begin();
    }

    /** Records that a connection has reached its task, or has failed to reach any. */
    public synchronized void found() {
        seeking--;
        notifyAll();
    }

    public synchronized void end() {
        open--;
        notifyAll();
    }

    public synchronized boolean areEnding() {
        return ending;
    }

    public synchronized int open() {
        return open;
    }

    /**
     * Starts the shutdown, and waits until all accepted connections have reached their tasks. After that they depend on
     * nothing else in the agent.
     */
    public synchronized void finish(Duration timeout) throws InterruptedException {
        ending = true;
        await(() -> seeking == 0, timeout);
    }

    /** Waits until all connections have closed. */
    public synchronized void awaitEnd(Duration timeout) throws InterruptedException {
        await(() -> open == 0, timeout);
    }

    private synchronized void await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        Deadline end = Deadline.in(timeout);
        while (!condition.getAsBoolean() && !end.isOver()) {
            wait(Math.max(1, end.left().toMillis()));
        }
    }
}
