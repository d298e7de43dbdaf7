package dev.mure.agent.task;

import java.time.Duration;
import java.util.OptionalLong;

/** Measures how long a task's assignments said that it was in its shutdown delay. One thread notes at a time. */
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

    /** Zero until the delay has ended. Any thread. */
    Duration elapsed() {
        return elapsed;
    }
}
