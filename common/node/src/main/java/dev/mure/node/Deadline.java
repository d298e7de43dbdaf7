package dev.mure.node;

import java.time.Duration;
import java.util.function.LongSupplier;

/** A deadline on the monotonic clock, unaffected by changes to the wall clock. */
public final class Deadline {

    private final LongSupplier nanoTime;
    private final long end;

    private Deadline(Duration timeout, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        end = nanoTime.getAsLong() + timeout.toNanos();
    }

    /** Returns a deadline that expires after the timeout. */
    public static Deadline in(Duration timeout) {
        return in(timeout, System::nanoTime);
    }

    /**
     * Returns a deadline that expires after the timeout on the given clock.
     *
     * @param nanoTime a clock like {@link System#nanoTime}
     */
    public static Deadline in(Duration timeout, LongSupplier nanoTime) {
        return new Deadline(timeout, nanoTime);
    }

    public boolean isOver() {
        return nanoTime.getAsLong() - end >= 0;
    }

    /**
     * Returns the remaining time, at least one nanosecond, because some APIs treat a zero timeout as unlimited and
     * others reject it.
     */
    public Duration left() {
        return Duration.ofNanos(Math.max(1, end - nanoTime.getAsLong()));
    }

    /** Returns the remaining time capped at {@code max}, for a step that must not use all of it. */
    public Duration left(Duration atMost) {
        Duration left = left();
        return left.compareTo(atMost) < 0 ? left : atMost;
    }
}
