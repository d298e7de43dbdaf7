package dev.mure.cli.testing;

import dev.mure.cli.process.TimeSource;
import java.time.Duration;
import java.time.Instant;

/** A fake clock that advances only when a caller sleeps on it. */
public final class FakeTime implements TimeSource {
    private long nanos;

    @Override
    public synchronized Instant now() {
        return SampleViews.NOW.plusNanos(nanos);
    }

    @Override
    public synchronized long nanoTime() {
        return nanos;
    }

    @Override
    public synchronized void sleep(Duration duration) {
        nanos += duration.toNanos();
    }

    public synchronized Duration elapsed() {
        return Duration.ofNanos(nanos);
    }
}
