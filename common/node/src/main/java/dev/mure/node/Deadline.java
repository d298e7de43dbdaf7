package dev.mure.node;

import java.time.Duration;
import java.util.function.LongSupplier;

/** A deadline on the monotonic clock, unaffected by changes to the wall clock. */
public final class Deadline {

    private final LongSupplier nanoTime;
    private final long expiryNanos;

    private Deadline(Duration timeout, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        expiryNanos = nanoTime.getAsLong() + timeout.toNanos();
    }

    /** Returns a deadline that expires after the timeout. */
    public static Deadline after(Duration timeout) {
        return after(timeout, System::nanoTime);
    }

    /**
     * Returns a deadline that expires after the timeout on the given clock.
     *
     * @param nanoTime a clock like {@link System#nanoTime}
     */
    public static Deadline after(Duration timeout, LongSupplier nanoTime) {
        return new Deadline(timeout, nanoTime);
    }

    public boolean isExpired() {
        return nanoTime.getAsLong() - expiryNanos >= 0;
    }

    /**
     * Returns the remaining time, at least one nanosecond, because some APIs treat a zero timeout as unlimited and
     * others reject it.
     */
    public Duration remaining() {
        return Duration.ofNanos(Math.max(1, expiryNanos - nanoTime.getAsLong()));
    }

    /** Returns the remaining time capped at {@code max}, for a step that must not use all of it. */
    public Duration remaining(Duration max) {
        Duration remaining = remaining();
        return remaining.compareTo(max) < 0 ? remaining : max;
    }
}
