package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A periodic job that the leader runs on a dedicated thread while its term is open. */
public abstract class LeaderTask implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LeaderTask.class);

    /**
     * Blocks a frequently polling task while the state has no work for it, because every wake-up is measurable on an
     * idle host.
     */
    public interface IdleWait {
        /** Blocks until there is a state newer than {@code seen}, or a long timeout expires. */
        void awaitNewerThan(ClusterState seen) throws InterruptedException;
    }

    private final Duration period;
    private final Thread thread;

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param name the thread name
     * @param period the poll interval
     */
    protected LeaderTask(String name, Duration period) {
        this.period = period;
        this.thread = Thread.ofVirtual().name(name).unstarted(this::run);
    }

    /** Does the work that is due. Failed work is retried at the next poll. */
    protected abstract void poll() throws InterruptedException;

    /** Blocks before a poll for as long as the task is known to have no work. */
    protected void awaitWork() throws InterruptedException {}

    /** Stops any other threads of the task. Called at the end of the term, from another thread. */
    protected void onClose() {}

    /** Returns the poll interval, which is also the time that one poll may wait for a commit. */
    protected final Duration period() {
        return period;
    }

    public final void start() {
        thread.start();
    }

    /** Stops the task at the end of the term. */
    @Override
    public final void close() {
        thread.interrupt();
        onClose();
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(period);
                awaitWork();
                pollSafely();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A poll that fails because of a bug must not stop the task for the rest of the term. */
    private void pollSafely() throws InterruptedException {
        try {
            poll();
        } catch (RuntimeException e) {
            log.error("{} failed; will retry", thread.getName(), e);
        }
    }
}
