package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.raft.disk.LogFiles.Segment;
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
 * Looks at the log before Ratis opens it, and changes what a crash may have left: a purge that was cut short, and a last write that was.
 * Anything else that does not fit is refused, with nothing changed. Ratis itself takes a damaged length for the end of the log and cuts
 * off what follows, acknowledged entries too, and takes no notice of a last file that is missing.
 */
public final class LogCheck {

    private static final Logger log = LoggerFactory.getLogger(LogCheck.class);

    private final Path current;
    private final long snapshot;
    private final TermIndex applied;

    /**
     * @param current directory of the log
     * @param snapshot index of the newest snapshot, -1 without one
     * @param applied what this member is known to have had on its disk and applied
     */
    public LogCheck(Path current, long snapshot, TermIndex applied) {
        this.current = current;
        this.snapshot = snapshot;
        this.applied = applied;
    }

    /**
     * Looks, and repairs what may be repaired.
     *
     * @throws SnapshotDamagedException if the log begins behind the newest snapshot
     * @throws LogDamagedException if it is damaged, or not all of it is there
     */
    public void run() throws IOException {
        List<Segment> segments = withoutPurged(LogFiles.segments(current));
        if (!segments.isEmpty() && segments.getFirst().first() > snapshot + 1) {
            // Ratis would wait for ever for entries that are neither in the snapshot nor in the log.
            throw new SnapshotDamagedException(current + " begins at log index " + segments.getFirst().first()
                    + ", but the newest snapshot ends at " + snapshot + ": a snapshot is missing");
        }
        for (Segment segment : segments.subList(0, Math.max(0, segments.size() - 1))) {
            requireWhole(segment);
        }
        long lastTerm = -1;
        long lastIndex = snapshot;
        if (!segments.isEmpty()) {
            SegmentScan.Found newest = newest(segments.getLast());
            lastTerm = newest.lastTerm();
            lastIndex = Math.max(newest.lastIndex(), snapshot);
        }
        if (lastIndex < applied.getIndex()) {
            throw new LogDamagedException(current + " ends at index " + lastIndex
                    + ", but this manager had applied all up to " + applied.getIndex());
        }
        VoteFile.requireTerm(current, Math.max(lastTerm, applied.getTerm()));
    }

    /** Ratis deletes what is purged from the newest file to the oldest, so that a crash leaves old files before a gap. */
    private List<Segment> withoutPurged(List<Segment> segments) throws IOException {
        int kept = 0;
        for (int i = 1; i < segments.size(); i++) {
            Segment before = segments.get(i - 1);
            Segment segment = segments.get(i);
            if (before.last().isEmpty() || segment.first() <= before.last().getAsLong()) {
                throw new LogDamagedException(segment.file() + " does not follow on " + before.file());
            }
            if (segment.first() > before.last().getAsLong() + 1) {
                if (segment.first() > snapshot + 1) {
                    throw new LogDamagedException("the file with the entries from " + (before.last().getAsLong() + 1)
                            + " to " + (segment.first() - 1) + " is missing in " + current);
                }
                kept = i;
            }
        }
        for (Segment purged : segments.subList(0, kept)) {
            log.info("Deleting {}: the snapshot at {} holds what is in it", purged.file(), snapshot);
            Files.delete(purged.file());
        }
        return segments.subList(kept, segments.size());
    }

    private static void requireWhole(Segment segment) throws IOException {
        SegmentScan.Found found = SegmentScan.read(segment.file(), segment.first());
        if (found.damage().isPresent()) {
            throw damaged(segment, found.damage().get());
        }
        if (found.lastIndex() != segment.last().orElseThrow()) {
            throw new LogDamagedException(segment.file() + " ends at index " + found.lastIndex());
        }
    }

    /** That of a truncation that was cut short still has its old name. */
    private SegmentScan.Found newest(Segment segment) throws IOException {
        SegmentScan.Found found = SegmentScan.read(segment.file(), segment.first());
        Optional<SegmentScan.Damage> damage = found.damage();
        if (damage.isPresent()) {
            if (!damage.get().torn() || found.lastIndex() < applied.getIndex()) {
                throw damaged(segment, damage.get());
            }
            log.warn("{}: {}. That write was cut short, and nobody was told that it was done: it is removed",
                    segment.file(), damage.get().what());
            cut(segment.file(), found.end());
        }
        return found;
    }

    private static LogDamagedException damaged(Segment segment, SegmentScan.Damage damage) {
        return new LogDamagedException(segment.file() + ": " + damage.what());
    }

    private static void cut(Path file, long end) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(end);
            channel.force(true);
        }
    }
}
