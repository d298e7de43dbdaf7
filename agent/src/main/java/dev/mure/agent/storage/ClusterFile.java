package dev.mure.agent.storage;

import dev.mure.node.DurableFiles;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Assignments;
import dev.mure.v1.TaskState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the {@link ClusterRecord} in the file {@code cluster}. A background thread writes the latest state,
 * coalescing updates, so that callers do not wait for the disk. Only {@link #flush} blocks.
 */
public final class ClusterFile implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ClusterFile.class);

    /** The longest time for which a position stays unwritten if its assignments start and stop nothing. */
    private static final Duration MAX_WRITE_DELAY = Duration.ofSeconds(30);

    private final Path file;
    private final Semaphore changes = new Semaphore(0);
    private final AtomicReference<ClusterRecord> record;
    private final AtomicBoolean deferred = new AtomicBoolean();
    private volatile boolean closed;
    private final ReentrantLock writeLock = new ReentrantLock();
    // Guarded by writeLock.
    private ClusterRecord written;
    /** The file's length if this process wrote it; otherwise 0, because other releases may have another layout. */
    private int writtenLength;

    private ClusterFile(Path file, ClusterRecord record) {
        this.file = file;
        this.record = new AtomicReference<>(record);
        this.written = record;
        Thread.ofVirtual().name("cluster-file").start(new RestartingLoop(this::writeChanges, log::error));
    }

    /** Creates the directory if necessary, and reads the file if it exists. */
    public static ClusterFile open(Path directory, String nodeId) throws IOException {
        Files.createDirectories(directory);
        Path file = directory.resolve("cluster");
        return new ClusterFile(file, read(file, nodeId));
    }

    public ClusterRecord record() {
        return record.get();
    }

    /** Updates the record immediately and the file asynchronously. */
    public void update(UnaryOperator<ClusterRecord> change) {
        record.updateAndGet(change);
        changes.release();
    }

    /**
     * Records the position of applied assignments. It is the evidence of lost history, so it is written at once if they
     * start, stop or delete something that a manager without that history would undo. Other positions are written later.
     */
    public void onApplied(Assignments assignments) {
        ClusterRecord previous = record.getAndUpdate(current -> current.withAppliedIndex(assignments.getClusterEpoch(),
                assignments.getAppliedIndex(), assignments.getLeadershipId()));
        if (hasEffects(assignments) || previous.epoch() != assignments.getClusterEpoch()
                || previous.leadershipId() != assignments.getLeadershipId()) {
            changes.release();
        } else if (deferred.compareAndSet(false, true)) {
            CompletableFuture.delayedExecutor(MAX_WRITE_DELAY.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> {
                        deferred.set(false);
                        changes.release();
                    });
        }
    }

    /** False if the assignments only prepare tasks, or confirm and delete terminated ones. */
    static boolean hasEffects(Assignments assignments) {
        return assignments.getComplete() || assignments.getVolumesToDeleteCount() > 0
                || assignments.getChangedList().stream()
                        .anyMatch(task -> task.getDesired().getState() != TaskState.TASK_STATE_READY
                                && task.getObservedValue() <= TaskState.TASK_STATE_RUNNING_VALUE);
    }

    /** Blocks until the current record is written to the file. */
    public void flush() throws IOException {
        writeLock.lock();
        try {
            ClusterRecord latest = record.get();
            if (!latest.equals(written)) {
                write(latest);
                written = latest;
            }
        } finally {
            writeLock.unlock();
        }
    }

    private void write(ClusterRecord latest) throws IOException {
        byte[] content = format(latest).getBytes(StandardCharsets.UTF_8);
        boolean onlyIndexDigitsDiffer = content.length == writtenLength
                && latest.equals(written.withAppliedIndex(written.epoch(), latest.index(), written.leadershipId()));
        writtenLength = 0;
        if (onlyIndexDigitsDiffer && Files.exists(file)) {
            // The index is in the first sector, which a disk writes atomically. This saves a new file, a rename and the
            // sync of their metadata, just when a container starts.
            Files.write(file, content, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
        } else {
            DurableFiles.replace(file, content);
        }
        writtenLength = content.length;
    }

    /** Flushes pending changes. */
    @Override
    public void close() throws IOException {
        closed = true;
        changes.release();
        // An interrupt stops the agent, and would also abort the write.
        boolean interrupted = Thread.interrupted();
        try {
            flush();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void writeChanges() {
        try {
            while (!closed) {
                changes.acquire();
                changes.drainPermits();
                try {
                    flush();
                } catch (IOException e) {
                    // A stale file only costs extra work after the next start, and the next change retries the write.
                    log.warn("Can't write {}: {}", file, e.getMessage());
                }
            }
        } catch (InterruptedException e) {
            log.debug("Closed");
        }
    }

    private static String format(ClusterRecord record) {
        return "cluster=" + record.clusterId() + "\nepoch=" + record.epoch() + "\nindex=" + record.index()
                + "\nmanagers="
                + String.join(",", record.managers()) + "\n"
                + (record.leadershipId() == 0 ? "" : "leadership=" + record.leadershipId() + "\n")
                + "settled=" + record.cleanedUpNode() + "\n"
                + (record.refusal().isEmpty() ? "" : "refused=" + record.refusal() + "\n");
    }

    private static ClusterRecord read(Path file, String nodeId) throws IOException {
        Map<String, String> values = new HashMap<>();
        try {
            for (String line : Files.readAllLines(file)) {
                int equals = line.indexOf('=');
                if (equals > 0) {
                    values.put(line.substring(0, equals), line.substring(equals + 1));
                }
            }
            String managers = values.getOrDefault("managers", "");
            // A file without this line is from before the check existed, so its node is not a newly joined one.
            String cleanedUpNode = values.getOrDefault("settled", nodeId);
            return new ClusterRecord(values.getOrDefault("cluster", ""),
                    Long.parseLong(values.getOrDefault("epoch", "0")),
                    Long.parseLong(values.getOrDefault("index", "0")),
                    Long.parseLong(values.getOrDefault("leadership", "0")),
                    managers.isEmpty() ? List.of() : List.of(managers.split(",", -1)),
                    cleanedUpNode, values.getOrDefault("refused", ""));
        } catch (NoSuchFileException e) {
            return ClusterRecord.NONE;
        } catch (NumberFormatException e) {
            throw new IOException(file + " is damaged: " + e.getMessage(), e);
        }
    }
}
