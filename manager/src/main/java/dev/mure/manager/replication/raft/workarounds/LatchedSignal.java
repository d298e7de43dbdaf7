package dev.mure.manager.replication.raft.workarounds;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * A signal that is kept for one who begins to wait only after it. Ratis' own is lost then: an entry that is appended just while its
 * sender goes to sleep would lie there until the next heartbeat.
 */
final class LatchedSignal extends AwaitForSignal {

    private final Semaphore signals = new Semaphore(0);

    LatchedSignal(Object name) {
        super(name);
    }

    @Override
    public void await() throws InterruptedException {
        signals.acquire();
        signals.drainPermits();
    }

    /** Returns whether there was a signal since the last call, or came one within that time. */
    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        boolean signalled = signals.tryAcquire(time, unit);
        signals.drainPermits();
        return signalled;
    }

    @Override
    public void signal() {
        signals.release();
    }
}
