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
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);
    /** A member under load always lags by the entries in flight, and by Ratis' internal entries. */
    private static final int NORMAL_LAG = 16;
    /** Delay after a start that replayed much of the log: elections and the first decisions need the CPU more. */
    private static final Duration STARTUP_DELAY = Duration.ofSeconds(10);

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
    private final SynchronousQueue<Capture> handoff = new SynchronousQueue<>();
    private final Thread thread;
    private long entries;
    private long bytes;
    private volatile long latestSnapshotBytes;
    private long lastSnapshotNanos;
    private boolean requested;
    private boolean caughtUpOnce;
    private long delayedUntilNanos;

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
        lastSnapshotNanos = nanoTime.getAsLong();
        delayedUntilNanos = lastSnapshotNanos;
        thread = Thread.ofPlatform().name("raft-snapshot").daemon().unstarted(this::write);
    }

    void start() {
        thread.start();
    }

    /** Called after an entry is applied. Apply thread only; never blocks. */
    void onApplied(ClusterState state, TermIndex position, int size) {
        entries++;
        bytes += size;
        // Log replay at startup must not compete with the writer for the CPU.
        boolean caughtUp = commitIndex.getAsLong() - position.getIndex() <= NORMAL_LAG;
        if (!caughtUp && !caughtUpOnce) {
            delayedUntilNanos = nanoTime.getAsLong() + STARTUP_DELAY.toNanos();
        }
        caughtUpOnce |= caughtUp;
        if (caughtUp && isDue() && handoff.offer(new Capture(state, position))) {
            resetCounters();
        }
    }

    /** Makes a snapshot due, regardless of the policy. Apply thread only. */
    void requestSnapshot() {
        requested = true;
    }

    /** Called after the state is restored from a snapshot. Apply thread only. */
    void onRestored() {
        latestSnapshotBytes = directory.newestBytes();
        resetCounters();
    }

    private boolean isDue() {
        long now = nanoTime.getAsLong();
        boolean delayed = now - delayedUntilNanos < 0;
        return requested
                || (!delayed && policy.isDue(entries, bytes, Duration.ofNanos(now - lastSnapshotNanos),
                        latestSnapshotBytes));
    }

    private void resetCounters() {
        entries = 0;
        bytes = 0;
        lastSnapshotNanos = nanoTime.getAsLong();
        requested = false;
    }

    private void write() {
        try {
            while (true) {
                Capture capture = handoff.take();
                try {
                    write(capture);
                } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
                    if (Thread.currentThread().isInterrupted()) {
                        return;
                    }
                    // The log is complete without this snapshot, and the next one is due soon.
                    log.warn("Failed to write a snapshot at {}: {}", capture.position, e.toString());
                    Thread.sleep(RETRY_DELAY);
                }
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        }
    }

    private void write(Capture capture) throws IOException, InterruptedException, ExecutionException, TimeoutException {
        long startNanos = nanoTime.getAsLong();
        if (directory.write(capture.state, capture.position)) {
            adoption.adopt(ADOPTION_TIMEOUT);
            latestSnapshotBytes = directory.newestBytes();
            log.info("Wrote a snapshot of {} records at {} in {} ms", capture.state.recordCount(), capture.position,
                    TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos));
        }
    }

    /**
     * Aborts a write in progress. Waits for the thread to exit, so that the directory is no longer in use.
     */
    @Override
    public void close() {
        thread.interrupt();
        try {
            if (thread.getState() != Thread.State.NEW) {
                thread.join(SHUTDOWN_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
