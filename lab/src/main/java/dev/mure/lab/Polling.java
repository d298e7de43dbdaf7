package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for conditions that can only be observed by polling. */
@Internal
public final class Polling {

    private static final long POLL_INTERVAL_MILLIS = 50;

    private Polling() {}

    /** Waits until the condition is true. */
    public static void until(String description, Duration timeout, BooleanSupplier condition) {
        untilNone(timeout, () -> condition.getAsBoolean() ? Optional.empty() : Optional.of(description));
    }

    /** Waits until the probe returns a value, and returns that value. */
    public static <T> T untilPresent(String description, Duration timeout, Supplier<Optional<T>> probe) {
        long startNanos = System.nanoTime();
        Optional<T> result = probe.get();
        for (; result.isEmpty(); result = probe.get()) {
            sleepOrTimeOut(description, startNanos, timeout);
        }
        return result.get();
    }

    /** Waits until the probe no longer reports an unmet condition. */
    static void untilNone(Duration timeout, Supplier<Optional<String>> probe) {
        long startNanos = System.nanoTime();
        for (Optional<String> unmet = probe.get(); unmet.isPresent(); unmet = probe.get()) {
            sleepOrTimeOut(unmet.get(), startNanos, timeout);
        }
    }

    /**
     * Sleeps between two polls; fails if the timeout has elapsed since {@code startNanos}, a {@link System#nanoTime}
     * value.
     */
    private static void sleepOrTimeOut(String description, long startNanos, Duration timeout) {
        if (System.nanoTime() - startNanos > timeout.toNanos()) {
            throw new LabFailure("waited " + timeout.toSeconds() + " seconds for " + description);
        }
        try {
            Thread.sleep(POLL_INTERVAL_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + description, e);
        }
    }
}
