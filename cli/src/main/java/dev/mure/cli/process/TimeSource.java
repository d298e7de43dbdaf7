package dev.mure.cli.process;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.locks.LockSupport;

/** The CLI's clock. Tests substitute a fake to be fast and deterministic. */
public interface TimeSource {

    /** Returns the wall-clock time; use it for display only. */
    Instant now();

    /** Returns monotonic nanoseconds, for deadlines. */
    long nanoTime();

    /** Sleeps for the duration; returns early if the thread is interrupted. */
    void sleep(Duration duration);

    /** The system clocks. */
    TimeSource SYSTEM = new TimeSource() {
        @Override
        public Instant now() {
            return Instant.now();
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void sleep(Duration duration) {
            Deadline deadline = Deadline.after(duration);
            while (!deadline.isExpired() && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(deadline.remaining().toNanos());
            }
        }
    };
}
