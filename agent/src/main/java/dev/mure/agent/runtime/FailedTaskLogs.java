package dev.mure.agent.runtime;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains the end of each failed task's log in a file {@code SERVICE.TASK}, so that the container and all that it uses
 * can be removed as usual. Thread-safe.
 *
 * <p>Managers offer only a service's last few failures. They may see simultaneous failures in another order than this
 * node, so the node retains as many as fit.
 */
public final class FailedTaskLogs implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(FailedTaskLogs.class);

    static final Duration RETENTION = Duration.ofDays(7);
    static final int MAX_TASK_BYTES = 1 << 20;
    static final long MAX_SERVICE_BYTES = 16L << 20;
    static final long MAX_NODE_BYTES = 256L << 20;
    /** A smaller file counts as this size, which bounds the number of files. */
    private static final long MIN_FILE_BYTES = 64 << 10;
    private static final int MAX_LINES = 10_000;
    private static final int BATCH_BYTES = 1 << 14;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration EXPIRY_INTERVAL = Duration.ofHours(1);
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9_-]+");
    private static final String TEMPORARY_FILE = "incomplete";

    private record SavedLog(Path file, String serviceId, String taskId, long bytes, Instant savedAt) {}

    private final Path directory;
    private final TaskAccess access;
    private final InstantSource clock;

    // Guarded by this.
    /** Oldest first. */
    private final List<SavedLog> saved = new ArrayList<>();
    /** Runs only while logs are retained. */
    private Optional<Thread> expiry = Optional.empty();

    /** Loads the logs that an earlier agent has saved. The directory is created when it is needed. */
    public static FailedTaskLogs open(Path directory, TaskAccess access, InstantSource clock) {
        FailedTaskLogs logs = new FailedTaskLogs(directory, access, clock);
        logs.load();
        return logs;
    }

    private FailedTaskLogs(Path directory, TaskAccess access, InstantSource clock) {
        this.directory = directory;
        this.access = access;
        this.clock = clock;
    }

    private synchronized void load() {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                String[] ids = file.getFileName().toString().split("\\.", -1);
                if (ids.length == 2) {
                    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                    saved.add(new SavedLog(file, ids[0], ids[1], attributes.size(),
                            attributes.lastModifiedTime().toInstant()));
                } else {
                    delete(file);
                }
            }
        } catch (IOException e) {
            log.warn("Cannot list the logs of failed tasks in {}: {}", directory, e.toString());
        }
        saved.sort(Comparator.comparing(SavedLog::savedAt));
        prune();
    }

    /** Saves the end of an exited container's log. A log that cannot be read or written is not retained. */
    public void save(String serviceId, ContainerRef container) throws InterruptedException {
        if (!ID.matcher(serviceId).matches() || !ID.matcher(container.taskId()).matches()) {
            return;
        }
        try {
            write(serviceId, container.taskId(),
                    TimedCall.run("log of " + container.taskId(), READ_TIMEOUT, () -> readEnd(container)));
        } catch (ContainerRuntimeException | IOException | RuntimeException e) {
            log.warn("Task {}: cannot retain its log: {}", container.taskId(), e.toString());
        }
    }

    private LogLines readEnd(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        LogEnd end = new LogEnd();
        try {
            access.readLog(container, LogPart.newBuilder().setRange(LogRange.newBuilder().setTail(MAX_LINES)).build(),
                    end);
        } catch (ContainerRuntimeException | IOException e) {
            // The readable part of a damaged log is worth retaining.
            if (end.lines.isEmpty()) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        String.valueOf(e.getMessage()), e);
            }
        }
        return LogLines.newBuilder().addAllLines(end.lines).build();
    }

    /** Collects the last lines that fit into a file. */
    private static final class LogEnd implements LogSink {
        private final Deque<LogLine> lines = new ArrayDeque<>();
        private long bytes;

        @Override
        public void accept(LogLines batch) {
            for (LogLine line : batch.getLinesList()) {
                lines.addLast(line);
                bytes += sizeInFile(line);
                while (bytes > MAX_TASK_BYTES) {
                    bytes -= sizeInFile(lines.removeFirst());
                }
            }
        }

        private static int sizeInFile(LogLine line) {
            return CodedOutputStream.computeMessageSize(LogLines.LINES_FIELD_NUMBER, line);
        }
    }

    private synchronized void write(String serviceId, String taskId, LogLines lines) throws IOException {
        Files.createDirectories(directory,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Instant now = clock.instant();
        Path temporary = Files.write(directory.resolve(TEMPORARY_FILE), lines.toByteArray());
        Files.setLastModifiedTime(temporary, FileTime.from(now));
        Path file = Files.move(temporary, directory.resolve(serviceId + '.' + taskId), StandardCopyOption.ATOMIC_MOVE);
        saved.removeIf(old -> old.file.equals(file));
        saved.add(new SavedLog(file, serviceId, taskId, lines.getSerializedSize(), now));
        prune();
    }

    /** Deletes the expired logs, and the oldest ones beyond the limits. */
    private synchronized void prune() {
        Instant oldest = clock.instant().minus(RETENTION);
        Map<String, Long> bytesByService = new HashMap<>();
        long nodeBytes = 0;
        for (int i = saved.size() - 1; i >= 0; i--) {
            SavedLog entry = saved.get(i);
            long bytes = Math.max(entry.bytes, MIN_FILE_BYTES);
            if (entry.savedAt.isBefore(oldest)
                    || bytesByService.merge(entry.serviceId, bytes, Long::sum) > MAX_SERVICE_BYTES
                    || nodeBytes + bytes > MAX_NODE_BYTES) {
                delete(saved.remove(i).file);
            } else {
                nodeBytes += bytes;
            }
        }
        if (saved.isEmpty()) {
            close();
        } else if (expiry.isEmpty()) {
            expiry = Optional.of(Thread.ofVirtual().name("failed-task-logs").start(this::prunePeriodically));
        }
    }

    private void prunePeriodically() {
        try {
            while (true) {
                Thread.sleep(EXPIRY_INTERVAL);
                prune();
            }
        } catch (InterruptedException e) {
            log.debug("Expiry of the logs of failed tasks stopped");
        }
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            log.warn("Cannot delete the log of a failed task: {}", e.toString());
        }
    }

    /** Returns true if the task's log is retained. */
    public boolean has(String taskId) {
        return find(taskId).isPresent();
    }

    private synchronized Optional<Path> find(String taskId) {
        return saved.stream().filter(entry -> entry.taskId.equals(taskId)).map(SavedLog::file).findAny();
    }

    /** Reads a retained log like that of an exited container, with the same positions. */
    public void read(String taskId, LogPart part, LogSink sink) throws IOException, InterruptedException {
        Path file = find(taskId).orElseThrow(() -> new IOException("its log is no longer retained"));
        List<LogLine> lines = LogLines.parseFrom(Files.readAllBytes(file)).getLinesList();
        LogLines.Builder batch = LogLines.newBuilder();
        int batchBytes = 0;
        for (LogLine line : lines.subList(firstUnread(lines, part), lines.size())) {
            batch.addLines(line);
            batchBytes += line.getSerializedSize();
            if (batchBytes >= BATCH_BYTES) {
                sink.accept(batch.build());
                batch.clear();
                batchBytes = 0;
            }
        }
        if (batch.getLinesCount() > 0) {
            sink.accept(batch.build());
        }
        LogPosition end = lines.isEmpty() ? LogPosition.getDefaultInstance() : positionOf(lines.getLast());
        sink.accept(LogLines.newBuilder().setCaughtUp(end).build());
    }

    private static int firstUnread(List<LogLine> lines, LogPart part) {
        if (part.hasAfter()) {
            for (int i = lines.size() - 1; i >= 0; i--) {
                if (positionOf(lines.get(i)).equals(part.getAfter())) {
                    return i + 1;
                }
            }
            return firstSince(lines, 0, part.getAfter().getAt());
        }
        LogRange range = part.getRange();
        int tailStart = range.hasTail() ? (int) Math.max(0, lines.size() - Integer.toUnsignedLong(range.getTail())) : 0;
        return firstSince(lines, tailStart, range.getSince());
    }

    private static int firstSince(List<LogLine> lines, int from, Timestamp since) {
        int index = from;
        while (index < lines.size()
                && ProtoTime.toInstant(lines.get(index).getAt()).isBefore(ProtoTime.toInstant(since))) {
            index++;
        }
        return index;
    }

    private static LogPosition positionOf(LogLine line) {
        return LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build();
    }

    /** Deletes all logs, because the node has left the cluster. */
    public synchronized void deleteAll() {
        saved.forEach(entry -> delete(entry.file));
        saved.clear();
        delete(directory);
    }

    /** Stops deleting expired logs. */
    @Override
    public synchronized void close() {
        expiry.ifPresent(Thread::interrupt);
        expiry = Optional.empty();
    }
}
