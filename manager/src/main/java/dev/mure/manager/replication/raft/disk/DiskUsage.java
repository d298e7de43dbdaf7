package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * A member's disk usage.
 *
 * @param logBytes the size of all log segments, including preallocated space
 * @param snapshot the latest snapshot, if any
 */
public record DiskUsage(long logBytes, Optional<Snapshot> snapshot) {

    /**
     * A snapshot file.
     *
     * @param logIndex the index of the last entry that it covers
     * @param bytes the file size
     * @param writtenAt wall time, for display
     */
    public record Snapshot(long logIndex, long bytes, Instant written) {}

    /** Measures the disk usage. Tolerates files that are created or deleted concurrently. */
    public static DiskUsage look(Path logDirectory, Optional<SnapshotDirectory.Found> newest) throws IOException {
        long log = 0;
        for (Path file : LogFiles.list(logDirectory)) {
            log += bytes(file);
        }
        return new DiskUsage(log, newest.flatMap(DiskUsage::look));
    }

    private static Optional<Snapshot> look(SnapshotDirectory.Found found) {
        try {
            return Optional.of(new Snapshot(found.position().getIndex(), Files.size(found.file()),
                    Files.getLastModifiedTime(found.file()).toInstant()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static long bytes(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            return 0;
        }
    }
}
