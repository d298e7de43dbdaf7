package dev.mure.manager.api.forwarding;

import java.time.Duration;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Wakes the threads that wait for a leader when the leader may have changed. Read {@link #generation} before checking
 * the leader, so that no change is missed between the check and the wait. Any number of threads may wait; a single
 * thread signals.
 */
public final class LeaderChangeSignal {

    /** Its only party is the signalling thread, so each signal starts a new phase. */
    private final Phaser phaser = new Phaser(1);

    /** Signals that there is a new leader, or none. Never blocks. */
    public void signal() {
        int _ = phaser.arrive();
    }

    /** Returns a token for the signals so far, to pass to {@link #await}. */
    int generation() {
        return phaser.getPhase();
    }

    /** Waits for a signal after the given generation, or until the timeout elapses. */
    void await(int seenGeneration, Duration timeout) throws InterruptedException {
        try {
            int _ = phaser.awaitAdvanceInterruptibly(seenGeneration, timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            // Checking again without a signal is harmless.
        }
    }
}
