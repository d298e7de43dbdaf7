package dev.mure.agent.storage;

import dev.mure.node.DurableFiles;
import dev.mure.node.RestartingLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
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

    private final Path file;
    private final Semaphore changes = new Semaphore(0);
    private final AtomicReference<ClusterRecord> record;
    private volatile boolean closed;
    private final ReentrantLock writeLock = new ReentrantLock();
    // Guarded by writeLock.
    private ClusterRecord written;

    private ClusterFile(Path file, ClusterRecord record) {
        this.file = file;
        this.record = new AtomicReference<>(record);
        this.written = record;
        Thread.ofVirtual().name("cluster-file").start(new RestartingLoop(this::writeChanges, log::error));
    }

    /** Creates the directory if necessary, and reads the file if it exists. */
    public static ClusterFile open(Path directory) throws IOException {
        Files.createDirectories(directory);
        Path file = directory.resolve("cluster");
        return new ClusterFile(file, read(file));
    }

    public ClusterRecord record() {
        return record.get();
    }

    /** Updates the record immediately and the file asynchronously. */
    public void update(UnaryOperator<ClusterRecord> change) {
        record.updateAndGet(change);
        changes.release();
    }

    /** Blocks until the current record is written to the file. */
    public void flush() throws IOException {
        writeLock.lock();
        try {
            ClusterRecord latest = record.get();
            if (!latest.equals(written)) {
                DurableFiles.replace(file, format(latest));
                written = latest;
            }
        } finally {
            writeLock.unlock();
        }
    }

    /** Flushes pending changes. */
    @Override
    public void close() throws IOException {
        closed = true;
        changes.release();
        flush();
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
                + record.cleanedUpNode().map(node -> "settled=" + node + "\n").orElse("")
                + (record.refusal().isEmpty() ? "" : "refused=" + record.refusal() + "\n");
    }

    private static ClusterRecord read(Path file) throws IOException {
        Map<String, String> values = new HashMap<>();
        try {
            for (String line : Files.readAllLines(file)) {
                int equals = line.indexOf('=');
                if (equals > 0) {
                    values.put(line.substring(0, equals), line.substring(equals + 1));
                }
            }
            String managers = values.getOrDefault("managers", "");
            return new ClusterRecord(values.getOrDefault("cluster", ""),
                    Long.parseLong(values.getOrDefault("epoch", "0")),
                    Long.parseLong(values.getOrDefault("index", "0")),
                    Long.parseLong(values.getOrDefault("leadership", "0")),
                    managers.isEmpty() ? List.of() : List.of(managers.split(",", -1)),
                    Optional.ofNullable(values.get("settled")), values.getOrDefault("refused", ""));
        } catch (NoSuchFileException e) {
            return ClusterRecord.NONE;
        } catch (NumberFormatException e) {
            throw new IOException(file + " is damaged: " + e.getMessage(), e);
        }
    }
}
