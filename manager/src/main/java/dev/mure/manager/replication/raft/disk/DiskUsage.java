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
    public record Snapshot(long logIndex, long bytes, Instant writtenAt) {}

    /** Measures the disk usage. Tolerates files that are created or deleted concurrently. */
    public static DiskUsage measure(Path logDirectory, Optional<SnapshotDirectory.StoredSnapshot> newest)
            throws IOException {
        long logBytes = 0;
        for (Path file : LogFiles.list(logDirectory)) {
            logBytes += sizeOrZero(file);
        }
        return new DiskUsage(logBytes, newest.flatMap(DiskUsage::measure));
    }

    private static Optional<Snapshot> measure(SnapshotDirectory.StoredSnapshot snapshot) {
        try {
            return Optional.of(new Snapshot(snapshot.position().getIndex(), Files.size(snapshot.file()),
                    Files.getLastModifiedTime(snapshot.file()).toInstant()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static long sizeOrZero(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            return 0;
        }
    }
}
