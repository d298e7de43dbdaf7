package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a leader looks after again and again while its term is open, on a thread of its own. */
public abstract class LeaderTask implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LeaderTask.class);

    /** Where a duty that looks often waits while the state has nothing for it: each wake-up shows on a machine at rest. */
    public interface Rest {
        /** Until there is a later state, or a long time has passed. */
        void awaitAfter(ClusterState seen) throws InterruptedException;
    }

    private final Duration period;
    private final Thread thread;

    /**
     * A duty; {@link #start} sets it going.
     *
     * @param name of the thread
     * @param period how often it looks
     */
    protected LeaderTask(String name, Duration period) {
        this.period = period;
        this.thread = Thread.ofVirtual().name(name).unstarted(this::run);
    }

    /** Sees to what is due. What fails is tried again at the next look. */
    protected abstract void look() throws InterruptedException;

    /** How often it looks, and how long one look may wait for a commit. */
    protected final Duration period() {
        return period;
    }

    public final void start() {
        thread.start();
    }

    /** The term is over. */
    @Override
    public final void close() {
        thread.interrupt();
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(period);
                lookOnce();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** One look that fails by a mistake must not end the duty for the rest of the term. */
    private void lookOnce() throws InterruptedException {
        try {
            look();
        } catch (RuntimeException e) {
            log.error("{} failed, trying again", thread.getName(), e);
        }
    }
}
