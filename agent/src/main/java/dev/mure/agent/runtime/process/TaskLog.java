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
 * A task's output with times. The task writes to a file without us, so a line has the time at which somebody looked and found it. That is
 * noted in a second file, for a log that is read again has to say the same.
 *
 * <p>Places count from the first byte that the task ever wrote, wherever that is by now.
 */
final class TaskLog {

    /** The longest piece of a line, as an engine has it. */
    private static final int PIECE_BYTES = 16 << 10;
    private static final int LOOK_BACK_BYTES = 8 << 10;
    /** Of the notes that a reader takes at a time: there may be one for each line. */
    private static final int NOTES_BYTES = 4 << 10;

    /**
     * What was found at one look.
     *
     * @param end
     *            place behind it
     */
    private record Find(long end, Instant at) {}

    private final OutputLog output;
    private final Path times;
    /** Place of the first byte of the output's newest file. */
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

    /** Notes what was written since the last look. */
    synchronized void look() throws IOException {
        long end = end();
        note(end > last.end ? lineEnd(end) : last.end);
    }

    /** Notes all that there is: the task has ended, so no line end will come. */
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

    /** All of it or, on a full disk, nothing: half a line would spoil the next one. */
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

    /** The end of the last whole line; of a line without an end that is too long to wait for it, all of it. */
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

    /** Shortens the output when it is too long. */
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
        // What came in that moment is lost.
        last = new Find(Math.max(start, last.end), last.at);
    }

    /** Reads on from where it was. */
    final class Reader {

        private final Deque<Find> finds = new ArrayDeque<>();
        private long place;
        /** Which notes it has taken, and of which file: that is made anew when the output is cut. */
        private long timesRead;
        private long timesOf = -1;

        /** The next pieces, about so many bytes of them; none when nothing more was noted. */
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

    /** After a power loss the last line may be half of one. */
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
