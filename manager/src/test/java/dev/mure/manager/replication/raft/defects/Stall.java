package dev.mure.manager.replication.raft.defects;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.mure.manager.replication.raft.TestCluster;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** A point at which the first thread that arrives waits until the test resumes it. Later threads pass. */
final class Stall implements AutoCloseable {

    private final AtomicBoolean reached = new AtomicBoolean();
    private final CountDownLatch resumed = new CountDownLatch(1);

    /** Called by the thread to stall. */
    void pass() {
        if (reached.compareAndSet(false, true)) {
            Uninterruptibles.awaitUninterruptibly(resumed);
        }
    }

    /** Returns an action that stalls if it is given this method's name. */
    Consumer<String> at(String method) {
        return called -> {
            if (called.equals(method)) {
                pass();
            }
        };
    }

    void awaitReached() {
        TestCluster.awaitTrue("a thread is stalled", reached::get);
    }

    void resume() {
        resumed.countDown();
    }

    @Override
    public void close() {
        resume();
    }
}
