package dev.mure.manager.replication.raft.disk;

import dev.mure.node.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Lists Ratis' log segments and parses their file names. */
public final class LogFiles {

    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_(\\d+)|(\\d+)-(\\d+))");

    /**
     * A log segment file.
     *
     * @param first the log index of its first entry
     * @param last the log index of its last entry; empty for the open segment
     */
    public record Segment(Path file, long first, OptionalLong last) {

        /** Returns the path that this segment has if it is closed at the given log index. */
        Path fileEndingAt(long index) {
            return file.resolveSibling("log_" + first + "-" + index);
        }
    }

    private LogFiles() {}

    /** Returns the paths of all segment files. */
    static List<Path> list(Path current) throws IOException {
        return Directories.list(current)
                .stream()
                .filter(path -> SEGMENT.matcher(String.valueOf(path.getFileName())).matches())
                .toList();
    }

    /**
     * Returns the segments, oldest first. Skips an open segment of zero length, which was created but never written.
     */
    public static List<Segment> segments(Path current) throws IOException {
        List<Path> files = Directories.list(current);
        return files.stream()
                .map(LogFiles::parseSegment)
                .flatMap(Optional::stream)
                .filter(segment -> segment.last().isPresent() || !isEmpty(segment.file()))
                .sorted(Comparator.comparingLong(Segment::first))
                .toList();
    }

    private static Optional<Segment> parseSegment(Path file) {
        Matcher name = SEGMENT.matcher(String.valueOf(file.getFileName()));
        if (!name.matches()) {
            return Optional.empty();
        }
        return Optional.of(name.group(1) == null
                ? new Segment(file, Long.parseLong(name.group(2)), OptionalLong.of(Long.parseLong(name.group(3))))
                : new Segment(file, Long.parseLong(name.group(1)), OptionalLong.empty()));
    }

    private static boolean isEmpty(Path file) {
        try {
            return Files.size(file) == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
