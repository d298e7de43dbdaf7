package dev.mure.agent.runtime.process;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.LogRetention;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import java.io.IOException;
import java.io.RandomAccessFile;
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
import java.util.Optional;

/**
 * A task's output with timestamps. The task writes directly to a file, so a line's timestamp is the time at which a
 * poll first found it. The timestamps are stored in an index file, so that every read of the log returns the same
 * values.
 *
 * <p>Offsets count from the first byte that the task ever wrote, across rotations.
 */
final class TaskLog {

    /** The maximum length of a line fragment, the same as in the Docker engine. */
    private static final int MAX_FRAGMENT_BYTES = 16 << 10;
    private static final int LINE_SCAN_BYTES = 8 << 10;
    /** The amount of the index that a reader loads at a time; the index may have an entry for every line. */
    private static final int INDEX_READ_BYTES = 4 << 10;

    /**
     * The output that one poll found.
     *
     * @param end the offset after its last byte
     */
    private record IndexEntry(long end, Instant at) {}

    private final OutputLog output;
    private final Path indexFile;
    /** The offset of the first byte of the current output file. */
    private long startOffset;
    private IndexEntry last = new IndexEntry(0, Instant.EPOCH);

    private TaskLog(OutputLog output, Path indexFile) {
        this.output = output;
        this.indexFile = indexFile;
    }

    static TaskLog open(OutputLog output) throws IOException {
        TaskLog log = new TaskLog(output, output.file().resolveSibling("output.times"));
        if (Files.exists(log.indexFile)) {
            List<String> lines = Files.readAllLines(log.indexFile, StandardCharsets.US_ASCII);
            log.startOffset = lines.isEmpty() ? 0 : Long.parseLong(lines.getFirst());
            List<IndexEntry> entries = parseIndex(lines.subList(Math.min(1, lines.size()), lines.size()));
            log.last = entries.isEmpty() ? new IndexEntry(log.startOffset, Instant.EPOCH) : entries.getLast();
        }
        return log;
    }

    /** Indexes the complete lines written since the last poll. */
    synchronized void poll() throws IOException {
        long end = endOffset();
        indexUpTo(end > last.end ? lineEnd(end) : last.end);
    }

    /** Indexes all remaining output: the task has exited, so an unterminated line will not be completed. */
    synchronized void finish() throws IOException {
        poll();
        indexUpTo(endOffset());
    }

    private long endOffset() throws IOException {
        return startOffset + (Files.exists(output.file()) ? Files.size(output.file()) : 0);
    }

    private void indexUpTo(long end) throws IOException {
        if (end <= last.end) {
            return;
        }
        Instant now = Instant.now().truncatedTo(ChronoUnit.MICROS);
        IndexEntry entry = new IndexEntry(end, now.isAfter(last.at) ? now : last.at.plus(1, ChronoUnit.MICROS));
        append(formatEntry(entry));
        last = entry;
    }

    /**
     * Appends the whole line or, on a full disk, nothing: a partial line would corrupt the next one. Uses no channel,
     * which would report a completed write as failed if a follower is interrupted.
     */
    private void append(String line) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(indexFile.toFile(), "rw")) {
            long end = file.length();
            String lines = end == 0 ? startOffset + "\n" + line : line;
            try {
                file.seek(end);
                file.write(lines.getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                file.setLength(end);
                throw e;
            }
        }
    }

    /**
     * Returns the offset after the last complete line, or {@code end} if the unterminated line is too long to wait for.
     */
    private long lineEnd(long end) throws IOException {
        long from = Math.max(last.end, end - LINE_SCAN_BYTES);
        byte[] newest = readBytes(from, (int) (end - from));
        for (int i = newest.length - 1; i >= 0; i--) {
            if (newest[i] == '\n') {
                return from + i + 1;
            }
        }
        return end - last.end >= LINE_SCAN_BYTES ? end : last.end;
    }

    /** Rotates the output if it is too large. */
    synchronized void rotate() throws IOException {
        long size = Files.exists(output.file()) ? Files.size(output.file()) : 0;
        if (size <= LogRetention.MAX_FILE_BYTES) {
            return;
        }
        poll();
        output.rotate();
        long oldest = startOffset + size - LogRetention.MAX_FILE_BYTES;
        startOffset += size;
        List<String> lines =
                Files.exists(indexFile) ? Files.readAllLines(indexFile, StandardCharsets.US_ASCII) : List.of();
        StringBuilder retained = new StringBuilder().append(startOffset).append('\n');
        parseIndex(lines.subList(Math.min(1, lines.size()), lines.size())).stream()
                .filter(entry -> entry.end > oldest)
                .forEach(entry -> retained.append(formatEntry(entry)));
        Path temporary = indexFile.resolveSibling("output.times.new");
        Files.writeString(temporary, retained);
        Files.move(temporary, indexFile, StandardCopyOption.ATOMIC_MOVE);
        // Output written during the rotation is lost.
        last = new IndexEntry(Math.max(startOffset, last.end), last.at);
    }

    /** Returns the time of the oldest line, if a rotation has deleted earlier ones. */
    synchronized Optional<Timestamp> rotatedAt() throws IOException {
        return startOffset == 0 ? Optional.empty() : new Reader().next(1).stream().findFirst().map(LogLine::getAt);
    }

    /** Reads the log sequentially, continuing where the last call stopped. */
    final class Reader {

        private final Deque<IndexEntry> entries = new ArrayDeque<>();
        private long offset;
        /**
         * The read position in the index file, and the start offset that identifies that file: rotation rewrites the
         * index.
         */
        private long indexPosition;
        private long indexStartOffset = -1;

        /** Returns the next line fragments, about {@code maxBytes} in total; empty if no more output is indexed. */
        List<LogLine> next(int maxBytes) throws IOException {
            synchronized (TaskLog.this) {
                Path rotated = output.rotatedFile();
                offset = Math.max(offset, startOffset - (Files.exists(rotated) ? Files.size(rotated) : 0));
                if (offset >= last.end) {
                    return List.of();
                }
                loadIndex();
                byte[] chunk =
                        readBytes(offset, (int) Math.min(Math.max(maxBytes, MAX_FRAGMENT_BYTES), last.end - offset));
                List<LogLine> fragments = new ArrayList<>();
                int from = 0;
                while (!entries.isEmpty() && from < chunk.length) {
                    IndexEntry entry = entries.getFirst();
                    long remaining = entry.end - offset;
                    int to = fragmentEnd(chunk, from, (int) Math.min(chunk.length, from + remaining));
                    boolean complete = chunk[to - 1] == '\n' || to - from == Math.min(remaining, MAX_FRAGMENT_BYTES);
                    if (!complete && from > 0) {
                        break;
                    }
                    if (remaining > 0) {
                        fragments.add(LogLine.newBuilder()
                                .setAt(ProtoTime.toTimestamp(entry.at))
                                .setText(ByteString.copyFrom(chunk, from, to - from))
                                .build());
                        offset += to - from;
                        from = to;
                    }
                    if (offset >= entry.end) {
                        entries.removeFirst();
                    }
                }
                return List.copyOf(fragments);
            }
        }

        private void loadIndex() throws IOException {
            if (indexStartOffset != startOffset) {
                indexStartOffset = startOffset;
                indexPosition = 0;
                entries.clear();
            }
            try (FileChannel channel = FileChannel.open(indexFile, StandardOpenOption.READ)) {
                while (entries.isEmpty() && indexPosition < channel.size()) {
                    ByteBuffer buffer =
                            ByteBuffer.allocate((int) Math.min(INDEX_READ_BYTES, channel.size() - indexPosition));
                    read(channel, indexPosition, buffer);
                    String text = new String(buffer.array(), 0, buffer.position(), StandardCharsets.US_ASCII);
                    int end =
                            indexPosition + text.length() < channel.size() ? text.lastIndexOf('\n') + 1 : text.length();
                    parseIndex(text.substring(0, end).lines().toList()).stream()
                            .filter(entry -> entry.end > offset)
                            .forEach(entries::addLast);
                    indexPosition += end;
                }
            }
        }
    }

    private static int fragmentEnd(byte[] bytes, int from, int to) {
        int end = Math.min(to, from + MAX_FRAGMENT_BYTES);
        for (int i = from; i < end; i++) {
            if (bytes[i] == '\n') {
                return i + 1;
            }
        }
        return end;
    }

    private byte[] readBytes(long offset, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        if (offset < startOffset) {
            try (FileChannel rotated = FileChannel.open(output.rotatedFile(), StandardOpenOption.READ)) {
                read(rotated, offset - startOffset + rotated.size(), bytes);
            }
        }
        if (bytes.hasRemaining()) {
            try (FileChannel newest = FileChannel.open(output.file(), StandardOpenOption.READ)) {
                read(newest, Math.max(0, offset - startOffset), bytes);
            }
        }
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    private static void read(FileChannel channel, long position, ByteBuffer buffer) throws IOException {
        long at = position;
        for (int count = 0; count >= 0 && buffer.hasRemaining(); at += count) {
            count = channel.read(buffer, at);
        }
    }

    private static String formatEntry(IndexEntry entry) {
        return entry.end + " " + ChronoUnit.MICROS.between(Instant.EPOCH, entry.at) + "\n";
    }

    /** Skips incomplete lines: after a power loss the last line may be truncated. */
    private static List<IndexEntry> parseIndex(List<String> lines) {
        List<IndexEntry> entries = new ArrayList<>();
        for (String line : lines) {
            int space = line.indexOf(' ');
            if (space > 0 && space < line.length() - 1) {
                entries.add(new IndexEntry(Long.parseLong(line.substring(0, space)),
                        Instant.EPOCH.plus(Long.parseLong(line.substring(space + 1)), ChronoUnit.MICROS)));
            }
        }
        return entries;
    }
}
