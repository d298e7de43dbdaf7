package dev.mure.agent.runtime.process;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.LogCursor;
import dev.mure.agent.runtime.LogRetention;
import dev.mure.v1.LogLine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * A task's output with timestamps. The task writes directly to a file, so a line's timestamp is the time at which a
 * poll first found it. The timestamps are stored in an index file, so that every read of the log returns the same
 * values.
 *
 * <p>Offsets count from the first byte that the task ever wrote, across rotations.
 */
final class TaskLog {

    /** The maximum length of a line fragment, the same as in the Docker engine. */
    private static final int PIECE_BYTES = 16 << 10;
    private static final int LOOK_BACK_BYTES = 8 << 10;
    /** The amount of the index that a reader loads at a time; the index may have an entry for every line. */
    private static final int NOTES_BYTES = 4 << 10;

    /**
     * The output that one poll found.
     *
     * @param end the offset after its last byte
     */
    private record Find(long end, Instant at) {}

    private final OutputLog output;
    private final Path times;
    /** The offset of the first byte of the current output file. */
    private long start;
    private Find last = new Find(0, Instant.EPOCH);

    private TaskLog(OutputLog output, Path times) {
        this.output = output;
        this.times = times;
    }

    static TaskLog open(OutputLog output) throws IOException {
        TaskLog log = new TaskLog(output, output.file().resolveSibling("output.times"));
        if (Files.exists(log.times)) {
            List<String> lines = Files.readAllLines(log.times, StandardCharsets.US_ASCII);
            log.start = lines.isEmpty() ? 0 : Long.parseLong(lines.getFirst());
            List<Find> finds = finds(lines.subList(Math.min(1, lines.size()), lines.size()));
            log.last = finds.isEmpty() ? new Find(log.start, Instant.EPOCH) : finds.getLast();
        }
        return log;
    }

    /** Indexes the complete lines written since the last poll. */
    synchronized void look() throws IOException {
        long end = end();
        note(end > last.end ? lineEnd(end) : last.end);
    }

    /** Indexes all remaining output: the task has exited, so an unterminated line will not be completed. */
    synchronized void finish() throws IOException {
        look();
        note(end());
    }

    private long end() throws IOException {
        return start + (Files.exists(output.file()) ? Files.size(output.file()) : 0);
    }

    private void note(long end) throws IOException {
        if (end <= last.end) {
            return;
        }
        Instant now = Instant.now().truncatedTo(ChronoUnit.MICROS);
        Find found = new Find(end, now.isAfter(last.at) ? now : last.at.plus(1, ChronoUnit.MICROS));
        append(line(found));
        last = found;
    }

    /** Appends the whole line or, on a full disk, nothing: a partial line would corrupt the next one. */
    private void append(String line) throws IOException {
        try (FileChannel channel = FileChannel.open(times, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            long end = channel.size();
            String lines = end == 0 ? start + "\n" + line : line;
            ByteBuffer bytes = ByteBuffer.wrap(lines.getBytes(StandardCharsets.US_ASCII));
            try {
                while (bytes.hasRemaining()) {
                    channel.write(bytes, end + bytes.position());
                }
            } catch (IOException e) {
                channel.truncate(end);
                throw e;
            }
        }
    }

    /**
     * Returns the offset after the last complete line, or {@code end} if the unterminated line is too long to wait for.
     */
    private long lineEnd(long end) throws IOException {
        long from = Math.max(last.end, end - LOOK_BACK_BYTES);
        byte[] newest = bytes(from, (int) (end - from));
        for (int i = newest.length - 1; i >= 0; i--) {
            if (newest[i] == '\n') {
                return from + i + 1;
            }
        }
        return end - last.end >= LOOK_BACK_BYTES ? end : last.end;
    }

    /** Rotates the output if it is too large. */
    synchronized void cut() throws IOException {
        long size = Files.exists(output.file()) ? Files.size(output.file()) : 0;
        if (size <= LogRetention.FILE_BYTES) {
            return;
        }
        look();
        output.cut();
        long oldest = start + size - LogRetention.FILE_BYTES;
        start += size;
        List<String> lines = Files.exists(times) ? Files.readAllLines(times, StandardCharsets.US_ASCII) : List.of();
        StringBuilder kept = new StringBuilder().append(start).append('\n');
        finds(lines.subList(Math.min(1, lines.size()), lines.size())).stream()
                .filter(find -> find.end > oldest)
                .forEach(find -> kept.append(line(find)));
        Path unfinished = times.resolveSibling("output.times.new");
        Files.writeString(unfinished, kept);
        Files.move(unfinished, times, StandardCopyOption.ATOMIC_MOVE);
        // Output written during the rotation is lost.
        last = new Find(Math.max(start, last.end), last.at);
    }

    /** Reads the log sequentially, continuing where the last call stopped. */
    final class Reader {

        private final Deque<Find> finds = new ArrayDeque<>();
        private long place;
        /**
         * The read position in the index file, and the start offset that identifies that file: rotation rewrites the
         * index.
         */
        private long timesRead;
        private long timesOf = -1;

        /** Returns the next line fragments, about {@code maxBytes} in total; empty if no more output is indexed. */
        List<LogLine> next(int maxBytes) throws IOException {
            synchronized (TaskLog.this) {
                Path older = output.older();
                place = Math.max(place, start - (Files.exists(older) ? Files.size(older) : 0));
                if (place >= last.end) {
                    return List.of();
                }
                learn();
                byte[] part = bytes(place, (int) Math.min(Math.max(maxBytes, PIECE_BYTES), last.end - place));
                List<LogLine> pieces = new ArrayList<>();
                int from = 0;
                while (!finds.isEmpty() && from < part.length) {
                    Find find = finds.getFirst();
                    long left = find.end - place;
                    int to = pieceEnd(part, from, (int) Math.min(part.length, from + left));
                    boolean whole = part[to - 1] == '\n' || to - from == Math.min(left, PIECE_BYTES);
                    if (!whole && from > 0) {
                        break;
                    }
                    if (left > 0) {
                        pieces.add(LogLine.newBuilder()
                                .setAt(LogCursor.timestamp(find.at))
                                .setText(ByteString.copyFrom(part, from, to - from))
                                .build());
                        place += to - from;
                        from = to;
                    }
                    if (place >= find.end) {
                        finds.removeFirst();
                    }
                }
                return pieces;
            }
        }

        private void learn() throws IOException {
            if (timesOf != start) {
                timesOf = start;
                timesRead = 0;
                finds.clear();
            }
            try (FileChannel channel = FileChannel.open(times, StandardOpenOption.READ)) {
                while (finds.isEmpty() && timesRead < channel.size()) {
                    ByteBuffer notes =
                            ByteBuffer.allocate((int) Math.min(NOTES_BYTES, channel.size() - timesRead));
                    read(channel, timesRead, notes);
                    String text = new String(notes.array(), 0, notes.position(), StandardCharsets.US_ASCII);
                    int end = timesRead + text.length() < channel.size() ? text.lastIndexOf('\n') + 1 : text.length();
                    finds(text.substring(0, end).lines().toList()).stream()
                            .filter(find -> find.end > place)
                            .forEach(finds::addLast);
                    timesRead += end;
                }
            }
        }
    }

    private static int pieceEnd(byte[] bytes, int from, int to) {
        int end = Math.min(to, from + PIECE_BYTES);
        for (int i = from; i < end; i++) {
            if (bytes[i] == '\n') {
                return i + 1;
            }
        }
        return end;
    }

    private byte[] bytes(long place, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        if (place < start) {
            try (FileChannel older = FileChannel.open(output.older(), StandardOpenOption.READ)) {
                read(older, place - start + older.size(), bytes);
            }
        }
        if (bytes.hasRemaining()) {
            try (FileChannel newest = FileChannel.open(output.file(), StandardOpenOption.READ)) {
                read(newest, Math.max(0, place - start), bytes);
            }
        }
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    private static void read(FileChannel channel, long position, ByteBuffer into) throws IOException {
        long at = position;
        for (int count = 0; count >= 0 && into.hasRemaining(); at += count) {
            count = channel.read(into, at);
        }
    }

    private static String line(Find find) {
        return find.end + " " + ChronoUnit.MICROS.between(Instant.EPOCH, find.at) + "\n";
    }

    /** Skips incomplete lines: after a power loss the last line may be truncated. */
    private static List<Find> finds(List<String> lines) {
        List<Find> finds = new ArrayList<>();
        for (String line : lines) {
            int blank = line.indexOf(' ');
            if (blank > 0 && blank < line.length() - 1) {
                finds.add(new Find(Long.parseLong(line.substring(0, blank)),
                        Instant.EPOCH.plus(Long.parseLong(line.substring(blank + 1)), ChronoUnit.MICROS)));
            }
        }
        return finds;
    }
}
