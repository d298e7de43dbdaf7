package dev.mure.manager.replication.raft.workarounds;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * A signal that is retained for a thread that starts waiting only afterwards. Ratis' own signal is lost in that case:
 * an entry appended just as the log appender goes to sleep would not be sent until the next heartbeat.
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

    /** Returns true if a signal arrived since the last call, or arrives within the timeout. */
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
