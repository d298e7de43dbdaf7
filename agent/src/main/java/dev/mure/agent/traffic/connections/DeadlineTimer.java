package dev.mure.agent.traffic.connections;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A timeout that is moved often. Moving it to a later time schedules nothing, so it costs a request next to nothing.
 * Must be used on its event loop.
 */
public final class DeadlineTimer {
    private final EventLoop loop;
    private final Runnable onExpiry;
    private @Nullable Future<?> scheduled;
    private long scheduledNanos;
    private long deadlineNanos;
    private boolean running;

    public DeadlineTimer(EventLoop loop, Runnable onExpiry) {
        this.loop = loop;
        this.onExpiry = onExpiry;
    }

    /** Sets the deadline to this long from now. */
    public void restart(Duration timeout) {
        deadlineNanos = System.nanoTime() + timeout.toNanos();
        running = true;
        if (scheduled == null || deadlineNanos - scheduledNanos < 0) {
            schedule();
        }
    }

    /** Clears the deadline until the next {@link #restart}. */
    public void suspend() {
        running = false;
    }

    /** Clears the deadline, and releases the event loop's reference to the owner. */
    public void close() {
        running = false;
        cancel();
    }

    private void schedule() {
        cancel();
        scheduledNanos = deadlineNanos;
        scheduled = loop.schedule(this::check, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    private void cancel() {
        if (scheduled != null) {
            scheduled.cancel(false);
            scheduled = null;
        }
    }

    private void check() {
        scheduled = null;
        if (running && deadlineNanos - System.nanoTime() > 0) {
            schedule();
        } else if (running) {
            running = false;
            onExpiry.run();
        }
    }
}
