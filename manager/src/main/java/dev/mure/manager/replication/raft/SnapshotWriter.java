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
 * Writes snapshots on its own thread. The applying thread only says how far it is and, when one is due and the writer is free, hands
 * over the state; as that is immutable, applying goes on meanwhile.
 */
final class SnapshotWriter implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SnapshotWriter.class);
    private static final Duration ADOPTION_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(10);
    private static final Duration END_TIMEOUT = Duration.ofSeconds(10);
    /** A member under load is always behind by what is on its way, and by entries of Ratis itself. */
    private static final int USUAL_LAG = 16;
    /** After a start that had much of the log to apply: elections and the first decisions need the processor more. */
    private static final Duration CALM_AFTER_START = Duration.ofSeconds(10);

    private record Capture(ClusterState state, TermIndex position) {}

    /** Tells Ratis of a snapshot that lies ready. */
    interface Adoption {
        void adopt(Duration timeout) throws InterruptedException, ExecutionException, TimeoutException;
    }

    private final SnapshotPolicy policy;
    private final SnapshotDirectory directory;
    private final Adoption adoption;
    private final LongSupplier commitIndex;
    private final LongSupplier nanoTime;
    /** Takes a state only while the writer waits for one. */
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
     * Not started yet.
     *
     * @param commitIndex log index up to which entries may be applied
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

    /** An entry was applied. Applying thread only; never blocks. */
    void applied(ClusterState state, TermIndex position, int size) {
        entries++;
        bytes += size;
        // A start that applies much of the log must not share the processor with the writer.
        boolean caughtUp = commitIndex.getAsLong() - position.getIndex() <= USUAL_LAG;
        if (!caughtUp && !caughtUpOnce) {
            calmUntilNanos = nanoTime.getAsLong() + CALM_AFTER_START.toNanos();
        }
        caughtUpOnce |= caughtUp;
        if (caughtUp && due() && handOver.offer(new Capture(state, position))) {
            begunAnew();
        }
    }

    /** A snapshot is due, whatever the policy says. Applying thread only. */
    void want() {
        wanted = true;
    }

    /** The state came from a snapshot. Applying thread only. */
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
                    // The log is whole without it, and the next one is due soon.
                    log.warn("No snapshot at {}: {}", capture.position, e.toString());
                    Thread.sleep(PAUSE_AFTER_FAILURE);
                }
            }
        } catch (InterruptedException e) {
            // Closed.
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

    /** Breaks off what is being written; it is removed at the next start. Waits for that, so that the directory is free afterwards. */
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
