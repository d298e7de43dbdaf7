package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;

import dev.mure.manager.state.store.ClusterState;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes snapshots on a dedicated thread. The apply thread only reports its progress and, when a snapshot is due and
 * the writer is idle, hands over the state. The state is immutable, so entries continue to be applied during the write.
 */
final class SnapshotWriter implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SnapshotWriter.class);
    private static final Duration ADOPTION_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(10);
    private static final Duration END_TIMEOUT = Duration.ofSeconds(10);
    /** A member under load always lags by the entries in flight, and by Ratis' internal entries. */
    private static final int USUAL_LAG = 16;
    /** Delay after a start that replayed much of the log: elections and the first decisions need the CPU more. */
    private static final Duration CALM_AFTER_START = Duration.ofSeconds(10);

    private record Capture(ClusterState state, TermIndex position) {}

    /** Notifies Ratis of a finished snapshot. */
    interface Adoption {
        void adopt(Duration timeout) throws InterruptedException, ExecutionException, TimeoutException;
    }

    private final SnapshotPolicy policy;
    private final SnapshotDirectory directory;
    private final Adoption adoption;
    private final LongSupplier commitIndex;
    private final LongSupplier nanoTime;
    /** Accepts a state only while the writer is waiting for one. */
    private final SynchronousQueue<Capture> handOver = new SynchronousQueue<>();
    private final Thread thread;
    private long entries;
    private long bytes;
    private volatile long newestBytes;
    private long lastNanos;
    private boolean wanted;
    private boolean caughtUpOnce;
    private long calmUntilNanos;

    /**
     * Creates the writer; {@link #start} starts it.
     *
     * @param commitIndex supplies the log index up to which entries may be applied
     */
    SnapshotWriter(SnapshotPolicy policy, SnapshotDirectory directory, Adoption adoption, LongSupplier commitIndex,
            LongSupplier nanoTime) {
        this.policy = policy;
        this.directory = directory;
        this.adoption = adoption;
        this.commitIndex = commitIndex;
        this.nanoTime = nanoTime;
        lastNanos = nanoTime.getAsLong();
        calmUntilNanos = lastNanos;
        thread = Thread.ofPlatform().name("raft-snapshot").daemon().unstarted(this::write);
    }

    void start() {
        thread.start();
    }

    /** Called after an entry is applied. Apply thread only; never blocks. */
    void applied(ClusterState state, TermIndex position, int size) {
        entries++;
        bytes += size;
        // Log replay at startup must not compete with the writer for the CPU.
        boolean caughtUp = commitIndex.getAsLong() - position.getIndex() <= USUAL_LAG;
        if (!caughtUp && !caughtUpOnce) {
            calmUntilNanos = nanoTime.getAsLong() + CALM_AFTER_START.toNanos();
        }
        caughtUpOnce |= caughtUp;
        if (caughtUp && due() && handOver.offer(new Capture(state, position))) {
            begunAnew();
        }
    }

    /** Makes a snapshot due, regardless of the policy. Apply thread only. */
    void want() {
        wanted = true;
    }

    /** Called after the state is restored from a snapshot. Apply thread only. */
    void restored() {
        newestBytes = directory.newestBytes();
        begunAnew();
    }

    private boolean due() {
        long now = nanoTime.getAsLong();
        boolean calm = now - calmUntilNanos < 0;
        return wanted
                || (!calm && policy.isDue(entries, bytes, Duration.ofNanos(now - lastNanos), newestBytes));
    }

    private void begunAnew() {
        entries = 0;
        bytes = 0;
        lastNanos = nanoTime.getAsLong();
        wanted = false;
    }

    private void write() {
        try {
            while (true) {
                Capture capture = handOver.take();
                try {
                    write(capture);
                } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
                    if (Thread.currentThread().isInterrupted()) {
                        return;
                    }
                    // The log is complete without this snapshot, and the next one is due soon.
                    log.warn("No snapshot at {}: {}", capture.position, e.toString());
                    Thread.sleep(PAUSE_AFTER_FAILURE);
                }
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        }
    }

    private void write(Capture capture) throws IOException, InterruptedException, ExecutionException, TimeoutException {
        long begun = nanoTime.getAsLong();
        if (directory.write(capture.state, capture.position)) {
            adoption.adopt(ADOPTION_TIMEOUT);
            newestBytes = directory.newestBytes();
            log.info("Wrote a snapshot of {} records at {} in {} ms", capture.state.recordCount(), capture.position,
                    TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - begun));
        }
    }

    /**
     * Aborts a write in progress, whose file is deleted at the next start. Waits for the thread to exit, so that the
     * directory is no longer in use.
     */
    @Override
    public void close() {
        thread.interrupt();
        try {
            if (thread.getState() != Thread.State.NEW) {
                thread.join(END_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
