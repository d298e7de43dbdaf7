package dev.mure.manager.api.forwarding;

import java.time.Duration;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Wakes those that wait for a leader when it is worth looking again who leads. Take {@link #latest} before looking, so that nothing is
 * missed between the look and the wait. Any number may wait; one thread tells.
 */
public final class LeaderChangeSignal {

    /** Its one party is whoever brings news: each begins a phase. */
    private final Phaser phases = new Phaser(1);

    /** Somebody else leads now, or nobody. Never blocks. */
    public void tell() {
        int _ = phases.arrive();
    }

    /** Names the news that there has been so far. */
    int latest() {
        return phases.getPhase();
    }

    /** Waits until there is news after that, for so long at most. */
    void await(int seen, Duration atMost) throws InterruptedException {
        try {
            int _ = phases.awaitAdvanceInterruptibly(seen, atMost.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            // Looking again without news does no harm.
        }
    }
}
