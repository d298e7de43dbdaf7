package dev.mure.cli.connect;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Closes a channel at a deadline, which ends a blocking call on it: channels have no timeouts of their own, and a selector
 * costs more start-up time than this thread.
 */
final class Watchdog extends Thread {
    private final SocketChannel channel;
    private volatile Deadline deadline;
    private volatile boolean off;
    private volatile boolean expired;

    Watchdog(SocketChannel channel, Duration timeout) {
        super("mure-deadline");
        this.channel = channel;
        this.deadline = Deadline.after(timeout);
        setDaemon(true);
    }

    /** A new deadline, counted from now. */
    void restart(Duration timeout) {
        deadline = Deadline.after(timeout);
        LockSupport.unpark(this);
    }

    /** The channel is no longer watched. */
    void switchOff() {
        off = true;
        LockSupport.unpark(this);
    }

    /** Whether the deadline passed, which explains why the channel is closed. */
    boolean expired() {
        return expired;
    }

    @Override
    public void run() {
        while (!off) {
            if (deadline.isExpired()) {
                expired = true;
                try {
                    channel.close();
                } catch (IOException e) {
                    // The call that was watched sees the closed channel; how the closing went tells it nothing.
                }
                return;
            }
            LockSupport.parkNanos(deadline.remaining().toNanos());
        }
    }
}
