package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.raft.disk.LogFiles.Segment;
import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the log before Ratis opens it, and repairs what a crash can leave behind: an interrupted purge or
 * truncation, and a torn last write. Any other inconsistency fails the check, with nothing changed. Ratis itself would
 * treat a corrupt length as the end of the log and truncate everything after it, including acknowledged entries, and
 * does not notice a missing last segment.
 */
public final class LogCheck {

    private static final Logger log = LoggerFactory.getLogger(LogCheck.class);

    private final Path current;
    private final long snapshotIndex;
    private final TermIndex applied;

    /**
     * Creates a check.
     *
     * @param current the log directory
     * @param snapshotIndex the index of the latest snapshot; -1 if there is none
     * @param applied the last entry that this member is known to have flushed and applied
     */
    public LogCheck(Path current, long snapshotIndex, TermIndex applied) {
        this.current = current;
        this.snapshotIndex = snapshotIndex;
        this.applied = applied;
    }

    /**
     * Validates the log, and repairs it where that is safe.
     *
     * @throws SnapshotDamagedException if there is a gap between the latest snapshot and the start of the log
     * @throws LogDamagedException if the log is corrupt or incomplete
     */
    public void run() throws IOException {
        List<Segment> segments = finishPurge(LogFiles.segments(current));
        if (!segments.isEmpty() && segments.getFirst().first() > snapshotIndex + 1) {
            // Ratis would wait forever for entries that are in neither the snapshot nor the log.
            throw new SnapshotDamagedException(current + " begins at log index " + segments.getFirst().first()
                    + ", but the newest snapshot ends at " + snapshotIndex + ": a snapshot is missing");
        }
        for (Segment segment : segments.subList(0, Math.max(0, segments.size() - 1))) {
            requireIntact(segment);
        }
        long lastTerm = -1;
        long logEnd = -1;
        if (!segments.isEmpty()) {
            SegmentScan.Result lastScan = recoverLastSegment(segments.getLast());
            lastTerm = lastScan.lastTerm();
            logEnd = lastScan.lastIndex();
        }
        long lastIndex = Math.max(logEnd, snapshotIndex);
        if (lastIndex < applied.getIndex()) {
            throw new LogDamagedException(current + " ends at index " + lastIndex
                    + ", but this manager had applied entries up to " + applied.getIndex());
        }
        VoteFile.requireTerm(current, Math.max(lastTerm, applied.getTerm()));
        if (!segments.isEmpty()) {
            finishTruncation(segments.getLast(), logEnd);
        }
    }

    /** Renames a closed segment that was truncated just before a crash. Ratis itself deletes one without entries. */
    private static void finishTruncation(Segment segment, long lastIndex) throws IOException {
        if (lastIndex >= segment.first() && lastIndex < segment.last().orElse(lastIndex)) {
            log.info("Renaming {}: it ends at index {}", segment.file(), lastIndex);
            DurableFiles.publish(segment.file(), segment.fileEndingAt(lastIndex));
        }
    }

    /**
     * Finishes an interrupted purge and returns the remaining segments. Ratis does not sync the directory between
     * deletions, so a power cut may leave old segments before a gap.
     */
    private List<Segment> finishPurge(List<Segment> segments) throws IOException {
        int firstRetained = 0;
        for (int i = 1; i < segments.size(); i++) {
            Segment previous = segments.get(i - 1);
            Segment segment = segments.get(i);
            if (previous.last().isEmpty() || segment.first() <= previous.last().getAsLong()) {
                throw new LogDamagedException(segment.file() + " is not contiguous with " + previous.file());
            }
            if (segment.first() > previous.last().getAsLong() + 1) {
                if (segment.first() > snapshotIndex + 1) {
                    throw new LogDamagedException("the file with the entries from " + (previous.last().getAsLong() + 1)
                            + " to " + (segment.first() - 1) + " is missing in " + current);
                }
                firstRetained = i;
            }
        }
        for (Segment purged : segments.subList(0, firstRetained)) {
            log.info("Deleting {}: covered by the snapshot at {}", purged.file(), snapshotIndex);
            Files.delete(purged.file());
        }
        return segments.subList(firstRetained, segments.size());
    }

    private static void requireIntact(Segment segment) throws IOException {
        SegmentScan.Result scan = SegmentScan.read(segment.file(), segment.first());
        if (scan.damage().isPresent()) {
            throw damaged(segment, scan.damage().get());
        }
        if (scan.lastIndex() != segment.last().orElseThrow()) {
            throw new LogDamagedException(segment.file() + " ends at index " + scan.lastIndex());
        }
    }

    /**
     * Scans the last segment and truncates a torn write. The last index in the file name is not checked, because an
     * interrupted truncation leaves the segment with its old name.
     */
    private SegmentScan.Result recoverLastSegment(Segment segment) throws IOException {
        SegmentScan.Result scan = SegmentScan.read(segment.file(), segment.first());
        Optional<SegmentScan.Damage> damage = scan.damage();
        if (damage.isPresent()) {
            if (!damage.get().torn() || scan.lastIndex() < applied.getIndex()) {
                throw damaged(segment, damage.get());
            }
            log.warn("Truncating an incomplete, unacknowledged write in {}: {}",
                    segment.file(), damage.get().description());
            truncate(segment.file(), scan.end());
        }
        return scan;
    }

    private static LogDamagedException damaged(Segment segment, SegmentScan.Damage damage) {
        return new LogDamagedException(segment.file() + ": " + damage.description());
    }

    private static void truncate(Path file, long end) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(end);
            channel.force(true);
        }
    }
}
