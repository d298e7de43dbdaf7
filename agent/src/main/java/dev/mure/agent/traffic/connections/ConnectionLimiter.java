package dev.mure.agent.traffic.connections;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How many connections are being passed on, and whether there is room for more. Thread-safe. */
public final class ConnectionLimiter {

    private static final Logger log = LoggerFactory.getLogger(ConnectionLimiter.class);

    private final int most;
    private int open;
    /** Some were refused since there was last much room. */
    private boolean crowded;
    /** Those whose task is still to be reached. */
    private int seeking;
    private boolean ending;

    public ConnectionLimiter(int most) {
        this.most = most;
    }

    /** Answers whether there is room for one more. */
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

    /** The same, and none if no more are to begin. */
    public synchronized boolean beginIfStillPossible() {
        return !ending && begin();
    }

    /** One has reached its task, or none takes it. */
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

    /** No more are to begin; waits until those that have know their tasks. From then on they need nothing but themselves. */
    public synchronized void finish(Duration timeout) throws InterruptedException {
        ending = true;
        await(() -> seeking == 0, timeout);
    }

    /** Waits until all have ended. */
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
