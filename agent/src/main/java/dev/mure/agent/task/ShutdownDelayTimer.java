package dev.mure.agent.task;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Measures how long a task's assignments marked it as being in its shutdown delay. Only one thread may update it at a
 * time.
 */
final class ShutdownDelayTimer {

    private OptionalLong sinceNanos = OptionalLong.empty();
    private volatile Duration elapsed = Duration.ZERO;

    void note(boolean delayed, long nowNanos) {
        if (delayed && sinceNanos.isEmpty()) {
            sinceNanos = OptionalLong.of(nowNanos);
        } else if (!delayed && sinceNanos.isPresent()) {
            elapsed = Duration.ofNanos(nowNanos - sinceNanos.getAsLong());
            sinceNanos = OptionalLong.empty();
        }
    }

    /** Returns zero until the delay has ended. May be called from any thread. */
    Duration elapsed() {
        return elapsed;
    }
}
