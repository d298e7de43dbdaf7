package dev.mure.manager.api.dispatcher;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Measures the time during which this manager could hear its agents. It stands still while the dispatcher's next tick
 * is overdue, because whatever delays that thread, a pause or a lack of CPU time, also delays the agents' messages.
 * Thread-safe.
 */
final class ListeningClock implements LongSupplier {

    /** A thread of a healthy host wakes about this late at most. */
    private static final Duration TOLERANCE = Duration.ofMillis(50);

    private record Tick(long dueNanos, long earlierStandstillNanos) {

        long standstillNanos(long now) {
            return earlierStandstillNanos + Math.max(0, now - dueNanos);
        }
    }

    private final LongSupplier nanoTime;
    private volatile Tick next;

    /** @param nanoTime monotonic time in nanoseconds */
    ListeningClock(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        next = new Tick(nanoTime.getAsLong() + Long.MAX_VALUE / 2, 0);
    }

    /** Records a tick, and when the next is due. Only one thread may call this. */
    void expectTickWithin(Duration interval) {
        long now = nanoTime.getAsLong();
        next = new Tick(now + interval.plus(TOLERANCE).toNanos(), next.standstillNanos(now));
    }

    /** Returns the time in nanoseconds, from an arbitrary origin. */
    @Override
    public long getAsLong() {
        long now = nanoTime.getAsLong();
        return now - next.standstillNanos(now);
    }
}
