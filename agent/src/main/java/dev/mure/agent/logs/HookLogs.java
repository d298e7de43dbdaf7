package dev.mure.agent.logs;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.LogCursor;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.node.Directories;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogPart;
import dev.mure.v1.TaskOutput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The output of stop hooks, which an engine does not log. It is kept in a file per task, and merged into the task's log
 * when that is read. docs/developers/formats.md describes the files. Thread-safe.
 */
public final class HookLogs {

    private static final Logger log = LoggerFactory.getLogger(HookLogs.class);

    /** For all hooks of a task. With this limit, no line has to be split, and a reader may hold all of them. */
    static final int MAX_BYTES = LogCursor.MAX_LINE_BYTES;
    static final String LIMIT_NOTICE = "mure: the stop hooks' output beyond " + (MAX_BYTES >> 10) + " KiB is omitted\n";
    /** A disk that hangs must not make a hook time out. */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);

    /** The lines of a file from some offset on, and the offset after them. */
    record Lines(List<LogLine> lines, int end) {}

    private final Path directory;
    private final TaskAccess access;
    /** The tasks that have an open writer. Guarded by this. */
    private final Set<String> writing = new HashSet<>();
    /** Counts the writes, so that a followed log need not poll the disk. Guarded by this. */
    private long version;

    HookLogs(Path directory, TaskAccess access) {
        this.directory = directory;
        this.access = access;
    }

    /** Reads a container's log as {@link TaskAccess#readLog} does, with the lines of its hooks. */
    public void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        new HookLogMerger(this, container.taskId(), sink).read((own, merger) -> access.readLog(container, own, merger),
                part);
    }

    /** Returns the writer for one hook. Does not block. */
    public synchronized Writer newWriter(ContainerRef container) {
        writing.add(container.taskId());
        return new Writer(container);
    }

    public void delete(String taskId) {
        try {
            Files.deleteIfExists(fileOf(taskId));
        } catch (IOException e) {
            log.warn("Task {}: cannot delete the output of its hooks: {}", taskId, e.toString());
        }
    }

    public void retainOnly(Set<String> taskIds) {
        try {
            Directories.list(directory).stream().map(file -> file.getFileName().toString())
                    .filter(taskId -> !taskIds.contains(taskId)).forEach(this::delete);
        } catch (IOException e) {
            log.warn("Cannot list the output of hooks: {}", e.toString());
        }
    }

    private Path fileOf(String taskId) throws IOException {
        if (!SavedLogs.ID.matcher(taskId).matches()) {
            throw new IOException("invalid task id"); // It may come from a container's label.
        }
        return directory.resolve(taskId);
    }

    /** Stops before an entry that is still being written, or that a crash or a full disk has cut off. */
    Lines read(String taskId, int offset) throws IOException {
        List<LogLine> lines = new ArrayList<>();
        int end = offset;
        try (InputStream file = Files.newInputStream(fileOf(taskId))) {
            file.skipNBytes(offset);
            CodedInputStream in = CodedInputStream.newInstance(file.readAllBytes());
            while (!in.isAtEnd()) {
                LogLine line = LogLine.parseFrom(in.readByteArray());
                if (line.getText().isEmpty()) {
                    break; // A power cut can leave zeros.
                }
                lines.add(line);
                end = offset + in.getTotalBytesRead();
            }
        } catch (NoSuchFileException | InvalidProtocolBufferException _) {
            // There are no more lines.
        }
        return new Lines(lines, end);
    }

    synchronized long version() {
        return version;
    }

    synchronized void awaitVersionAfter(long seen) throws InterruptedException {
        while (version == seen) {
            wait();
        }
    }

    synchronized void awaitWriter(String taskId, Deadline deadline) throws InterruptedException {
        while (writing.contains(taskId) && !deadline.isExpired()) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline.remaining().toNanos());
        }
    }

    private synchronized void onWritten() {
        version++;
        notifyAll();
    }

    private synchronized void onClosed(String taskId) {
        writing.remove(taskId);
        notifyAll();
    }

    /** Cuts a hook's output into lines, and appends them to its task's file. Not thread-safe. */
    public final class Writer {

        private static final ByteString NEWLINE = ByteString.copyFromUtf8("\n");

        private final ContainerRef container;
        /** The unterminated line of each stream, by whether that is the error output. */
        private final Map<Boolean, ByteString> partialLines = new LinkedHashMap<>();
        private boolean opened;
        private boolean stopped;
        private int fileBytes;
        private Instant lastAt = Instant.EPOCH;

        private Writer(ContainerRef container) {
            this.container = container;
        }

        public void write(TaskOutput output) throws InterruptedException {
            if (!stopped) {
                List<LogLine> lines = new ArrayList<>();
                split(output.getData(), false, lines);
                split(output.getErrorData(), true, lines);
                append(lines);
            }
        }

        /** Terminates the last lines, so that the task's next line does not continue them. */
        public void finish() throws InterruptedException {
            try {
                List<LogLine> lines = new ArrayList<>();
                partialLines.forEach((error, text) -> lines.add(line(text.concat(NEWLINE), error)));
                append(lines);
            } finally {
                onClosed(container.taskId());
            }
        }

        private void split(ByteString data, boolean error, List<LogLine> lines) {
            for (int start = 0, end = 1; end <= data.size(); end++) {
                boolean terminated = data.byteAt(end - 1) == '\n';
                if (terminated || end == data.size()) {
                    ByteString text = partialLines.merge(error, data.substring(start, end), ByteString::concat);
                    if (terminated || text.size() > MAX_BYTES) {
                        lines.add(line(text, error));
                        partialLines.remove(error);
                    }
                    start = end;
                }
            }
        }

        private void append(List<LogLine> lines) throws InterruptedException {
            if (stopped || lines.isEmpty()) {
                return;
            }
            stopped = true; // An abandoned write may still be using this writer.
            try {
                stopped = !TimedCall.run("log a hook of " + container.taskId(), WRITE_TIMEOUT, () -> {
                    try {
                        return store(lines);
                    } catch (IOException e) {
                        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.toString(),
                                e);
                    }
                });
            } catch (ContainerRuntimeException e) {
                log.warn("Task {}: cannot log the output of a hook: {}", container.taskId(), e.reason());
            }
        }

        /** Returns false if the file is full. */
        private boolean store(List<LogLine> lines) throws IOException, ContainerRuntimeException {
            Path file = fileOf(container.taskId());
            if (!opened) {
                open(file);
            }
            access.stampLog(container);
            ByteArrayOutputStream entries = new ByteArrayOutputStream();
            for (LogLine line : lines) {
                int room = MAX_BYTES - fileBytes - entries.size();
                if (room < 0) {
                    break;
                }
                boolean fits = line.getText().size() <= room;
                encode(fits ? line : line(cut(line.getText(), room), line.getErrorOutput()), entries);
                if (fileBytes + entries.size() > MAX_BYTES) {
                    encode(line(ByteString.copyFromUtf8(LIMIT_NOTICE), true), entries);
                }
            }
            Files.write(file, entries.toByteArray(), StandardOpenOption.APPEND);
            fileBytes += entries.size();
            onWritten();
            return fileBytes <= MAX_BYTES;
        }

        /** Continues after the last whole entry of the earlier hooks. */
        private void open(Path file) throws IOException {
            SavedLogs.createPrivateDirectory(directory);
            Lines earlier = read(container.taskId(), 0);
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                channel.truncate(earlier.end());
            }
            fileBytes = earlier.end();
            if (!earlier.lines().isEmpty()) {
                lastAt = ProtoTime.toInstant(earlier.lines().getLast().getAt());
            }
            opened = true;
        }

        /** Gives each line a later time than the one before, which makes its position unique. */
        private void encode(LogLine line, OutputStream out) throws IOException {
            Instant now = Instant.now();
            lastAt = now.isAfter(lastAt) ? now : lastAt.plusNanos(1);
            line.toBuilder().setAt(ProtoTime.toTimestamp(lastAt)).setNumber(1).build().writeDelimitedTo(out);
        }

        /** Shortens a line, but not within a character of UTF-8. */
        private static ByteString cut(ByteString text, int maxBytes) {
            int end = maxBytes;
            while (end > Math.max(0, maxBytes - 3) && (text.byteAt(end) & 0xc0) == 0x80) {
                end--;
            }
            return text.substring(0, end).concat(NEWLINE);
        }

        private static LogLine line(ByteString text, boolean error) {
            return LogLine.newBuilder().setText(text).setErrorOutput(error).build();
        }
    }
}
