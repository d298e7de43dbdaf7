package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * What a member has on disk.
 *
 * @param logBytes all of the log's files, with what is allocated in advance
 * @param snapshot the newest snapshot, if there is one
 */
public record DiskUsage(long logBytes, Optional<Snapshot> snapshot) {

    /**
     * A snapshot.
     *
     * @param logIndex of the last entry in it
     * @param bytes its size
     * @param written wall time; for display
     */
    public record Snapshot(long logIndex, long bytes, Instant written) {}

    /** Files may come and go meanwhile. */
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
