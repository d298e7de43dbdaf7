package dev.mure.agent.task;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Measures how long a task's assignments marked it as being in its shutdown delay. Only one thread may update it at a
 * time.
 */
final class ShutdownDelayTimer {

    private OptionalLong startNanos = OptionalLong.empty();
    private volatile Duration elapsed = Duration.ZERO;

    void update(boolean delayed, long nowNanos) {
        if (delayed && startNanos.isEmpty()) {
            startNanos = OptionalLong.of(nowNanos);
        } else if (!delayed && startNanos.isPresent()) {
            elapsed = Duration.ofNanos(nowNanos - startNanos.getAsLong());
            startNanos = OptionalLong.empty();
        }
    }

    /** Returns zero until the delay has ended. May be called from any thread. */
    Duration elapsed() {
        return elapsed;
    }
}
