package dev.mure.lab;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for conditions that can only be observed by polling. */
public final class Polling {

    private static final long PAUSE_MILLIS = 50;

    private Polling() {}

    /** Waits until the condition is true. */
    public static void until(String what, Duration limit, BooleanSupplier condition) {
        untilNone(limit, () -> condition.getAsBoolean() ? Optional.empty() : Optional.of(what));
    }

    /** Waits until the probe returns a value, and returns that value. */
    public static <T> T untilPresent(String what, Duration limit, Supplier<Optional<T>> look) {
        long begun = System.nanoTime();
        Optional<T> found = look.get();
        for (; found.isEmpty(); found = look.get()) {
            pause(what, begun, limit);
        }
        return found.get();
    }

    /** Waits until the probe no longer reports an unmet condition. */
    static void untilNone(Duration limit, Supplier<Optional<String>> look) {
        long begun = System.nanoTime();
        for (Optional<String> missing = look.get(); missing.isPresent(); missing = look.get()) {
            pause(missing.get(), begun, limit);
        }
    }

    /**
     * Sleeps between two polls; fails if the timeout has elapsed since {@code startNanos}, a {@link System#nanoTime}
     * value.
     */
    static void pause(String what, long begun, Duration limit) {
        if (System.nanoTime() - begun > limit.toNanos()) {
            throw new LabFailure("waited " + limit.toSeconds() + " seconds for " + what);
        }
        try {
            Thread.sleep(PAUSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + what, e);
        }
    }
}
