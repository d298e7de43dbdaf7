package dev.mure.node;

import java.time.Duration;
import java.util.function.LongSupplier;

/** When somebody's patience ends, whatever is done to the machine's wall clock meanwhile. */
public final class Deadline {

    private final LongSupplier nanoTime;
    private final long end;

    private Deadline(Duration timeout, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        end = nanoTime.getAsLong() + timeout.toNanos();
    }

    /** So long from now. */
    public static Deadline in(Duration timeout) {
        return in(timeout, System::nanoTime);
    }

    /**
     * So long from now by another clock.
     *
     * @param nanoTime as {@link System#nanoTime}
     */
    public static Deadline in(Duration timeout, LongSupplier nanoTime) {
        return new Deadline(timeout, nanoTime);
    }

    public boolean isOver() {
        return nanoTime.getAsLong() - end >= 0;
    }

    /** At least a nanosecond: no time is no limit for some who are told, and refused by others. */
    public Duration left() {
        return Duration.ofNanos(Math.max(1, end - nanoTime.getAsLong()));
    }

    /** What is left, for something that shall not take all of it. */
    public Duration left(Duration atMost) {
        Duration left = left();
        return left.compareTo(atMost) < 0 ? left : atMost;
    }
}
