package dev.mure.agent.task;

import java.time.Duration;

/**
 * The progress of a container's stop, from its signal on.
 *
 * @param signalNanos the start of the grace period, by {@link System#nanoTime}
 * @param expiredGrace the grace period after which the container was killed; zero in other phases
 */
record StopRecord(long pid, Phase phase, long signalNanos, Duration expiredGrace) implements StopProgress {

    /** The names are stored. */
    enum Phase {
        /** The signal may or may not have been sent. */
        SENDING,
        /** The kernel has dropped the signal. One more is due once the process has a handler. */
        DROPPED,
        /** No further stop signal may be sent. */
        SENT,
        /** The grace period has ended, and SIGKILL has been sent or is about to be. */
        KILLED
    }

    /** Returns a record whose grace period starts now. */
    static StopRecord now(long pid, Phase phase) {
        return new StopRecord(pid, phase, System.nanoTime(), Duration.ZERO);
    }

    StopRecord asSent() {
        return new StopRecord(pid, Phase.SENT, signalNanos, Duration.ZERO);
    }

    StopRecord asKilledAfter(Duration grace) {
        return new StopRecord(pid, Phase.KILLED, signalNanos, grace);
    }

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - signalNanos);
    }
}
