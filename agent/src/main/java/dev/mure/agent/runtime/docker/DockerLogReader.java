package dev.mure.agent.runtime.docker;

import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.LogCursor;
import dev.mure.agent.runtime.LogTail;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.docker.EngineLog.LineAssembler;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Performs one read of a container's log. Relies only on the order of the chunks, because clocks can be set back. */
final class DockerLogReader {

    /** Number of trailing chunks that are searched first for a position. The window then grows by a constant factor. */
    private static final long INITIAL_WINDOW = 1_000;
    private static final long WINDOW_GROWTH = 32;
    /** Allows for long lines, and for those that a task writes between two requests. */
    private static final long TAIL_MARGIN = 32;
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(20);

    private final EngineConnection engine;
    private final String containerId;
    private final LogPart part;
    private final LogSink sink;
    private final EngineLog log;
    private final LogExtent extent = new LogExtent();
    private Optional<InspectedContainer> inspection = Optional.empty();
    private boolean corrupt;

    DockerLogReader(EngineConnection engine, String containerId, LogPart part, LogSink sink) {
        this.engine = engine;
        this.containerId = containerId;
        this.part = part;
        this.sink = sink;
        log = new EngineLog(engine, containerId, sink, part.getSearch());
    }

    /**
     * Reads the existing log first and follows it in a second request, because in follow mode the engine does not
     * signal when it has caught up.
     */
    void read() throws ContainerRuntimeException, IOException, InterruptedException {
        boolean follow = part.getRange().getFollow();
        Instant now = Instant.now();
        LogCursor existing = readRange();
        if (!follow) {
            accept(existing.flush());
        }
        LogLines.Builder caughtUp = existing.caughtUp(now).toBuilder();
        if (part.getSearch() && !part.hasAfter()) {
            findRotation().ifPresent(caughtUp::setRotatedAt);
        }
        sink.accept(caughtUp.build());
        if (follow) {
            accept(readFrom(existing.position(), INITIAL_WINDOW, Instant.EPOCH, true).flush());
        }
        if (corrupt) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "the engine's log file is damaged, for example by a power cut: lines may be missing");
        }
    }

    private LogCursor readRange() throws ContainerRuntimeException, IOException, InterruptedException {
        if (part.hasAfter()) {
            // A position without a number is only a time.
            return part.getAfter().getNumber() == 0
                    ? readSince(ProtoTime.toInstant(part.getAfter().getAt()))
                    : readFrom(Optional.of(part.getAfter()), INITIAL_WINDOW, Instant.EPOCH, false);
        }
        LogRange range = part.getRange();
        Instant since = ProtoTime.toInstant(range.getSince());
        if (range.hasTail()) {
            return readTail(range.getTail(), since);
        }
        return range.hasSince() ? readSince(since) : readWhole(since, false);
    }

    private Optional<Timestamp> findRotation() throws ContainerRuntimeException, InterruptedException {
        return inspect().flatMap(container -> extent.rotatedAt(container.logging(),
                container.state().startedAt()));
    }

    private Optional<InspectedContainer> inspect() throws ContainerRuntimeException, InterruptedException {
        try {
            if (inspection.isEmpty()) {
                inspection = Optional.of(engine.query(INSPECT_TIMEOUT).container(containerId));
            }
            return inspection;
        } catch (EngineApiException e) {
            return Optional.empty(); // The container has just been removed.
        }
    }

    private void accept(List<LogLine> lines) throws IOException, InterruptedException {
        if (!lines.isEmpty()) {
            sink.accept(LogLines.newBuilder().addAllLines(lines).build());
        }
    }

    /** Reads the last lines. The engine's {@code tail} is not enough, because it counts each chunk of a long line. */
    private LogCursor readTail(int lines, Instant since)
            throws ContainerRuntimeException, IOException, InterruptedException {
        long window = Integer.toUnsignedLong(lines) + TAIL_MARGIN;
        while (true) {
            LogTail tail = new LogTail(lines);
            long consumed = readExisting(window, chunk -> {
                tail.next(chunk);
                return Optional.empty();
            });
            Optional<LogPosition> start = tail.startPosition();
            boolean small = window < INITIAL_WINDOW;
            if (consumed < window || (start.isPresent() && !tail.mayHaveMissedChunksOf(start.get())
                    && !(small && tail.hasBothStreams()))) {
                return readFrom(start, window + TAIL_MARGIN, since, false);
            }
            window = small ? INITIAL_WINDOW : window * WINDOW_GROWTH;
        }
    }

    /**
     * Reads from the first line that is not older. The engine's {@code since} only finds that line: Engine 20.10 would
     * also drop the lines after it that have older times.
     */
    private LogCursor readSince(Instant since) throws ContainerRuntimeException, IOException, InterruptedException {
        Optional<LogLine> start = findStart(since);
        for (long window = INITIAL_WINDOW; start.isPresent() && window < EngineLog.WHOLE; window += window / 2) {
            if (log.firstChunk(window, "").filter(first -> isOlder(first, start.get())).isPresent()) {
                LogCursor cursor = LogCursor.at(Optional.empty(), since);
                FromChunk lines = new FromChunk(start.get(), cursor);
                long consumed = readExisting(window, lines);
                if (lines.started) {
                    return cursor;
                }
                if (consumed < window) {
                    break; // The start has been rotated away.
                }
            }
        }
        return readWhole(since, false);
    }

    /** Returns a chunk before which all are older than it and than the time; empty if the whole log must be read. */
    private Optional<LogLine> findStart(Instant since)
            throws ContainerRuntimeException, IOException, InterruptedException {
        if (inspect().filter(container -> filtersEachChunk(container.logging())).isEmpty()) {
            return Optional.empty();
        }
        Optional<LogLine> oldest = log.firstChunk(EngineLog.WHOLE, "").filter(chunk -> timeOf(chunk).isBefore(since));
        if (oldest.isEmpty()) {
            return Optional.empty();
        }
        // The newest chunk always matches, so that an empty result can only mean that the log is damaged.
        Instant time = log.firstChunk(1, "").map(DockerLogReader::timeOf).filter(since::isAfter).orElse(since);
        return log
                .firstChunk(EngineLog.WHOLE,
                        String.format(Locale.ROOT, "&since=%d.%09d", time.getEpochSecond(), time.getNano()))
                .filter(start -> isOlder(oldest.get(), start));
    }

    /** The engine skips a compressed file by the time of its last chunk, and the other drivers seek by time. */
    private static boolean filtersEachChunk(InspectedContainer.Logging config) {
        return config.isJsonFile() && config.options().getOrDefault("compress", "false").equals("false");
    }

    private static Instant timeOf(LogLine chunk) {
        return ProtoTime.toInstant(chunk.getAt());
    }

    private static boolean isOlder(LogLine chunk, LogLine other) {
        return timeOf(chunk).isBefore(timeOf(other));
    }

    /** Passes on no line until it has seen the start, because a window without it is read again. */
    private static final class FromChunk implements LineAssembler {

        private final LogLine start;
        private final LogCursor cursor;
        /** Tells the start from an equal chunk of the same long line. */
        private boolean afterOlderChunk;
        private boolean started;

        FromChunk(LogLine start, LogCursor cursor) {
            this.start = start;
            this.cursor = cursor;
        }

        @Override
        public Optional<LogLine> next(LogLine chunk) {
            if (!started) {
                started = afterOlderChunk && chunk.equals(start);
                afterOlderChunk = isOlder(chunk, start);
            }
            Optional<LogLine> line = cursor.next(chunk);
            return started ? line : Optional.empty();
        }
    }

    /** Resumes from a position, which is searched from the end because a log may be long. */
    private LogCursor readFrom(Optional<LogPosition> from, long firstWindow, Instant since, boolean follow)
            throws ContainerRuntimeException, IOException, InterruptedException {
        for (long window = firstWindow; from.isPresent(); window *= WINDOW_GROWTH) {
            LogCursor cursor = LogCursor.at(from, since);
            long consumed = follow ? follow(window, cursor) : readExisting(window, cursor::next);
            if (cursor.hasReachedStart()) {
                return cursor;
            }
            if (consumed < window) {
                break;
            }
        }
        // There is no position, or the engine has rotated it away; then the whole remaining log is newer.
        return readWhole(since, follow);
    }

    private LogCursor readWhole(Instant since, boolean follow)
            throws ContainerRuntimeException, IOException, InterruptedException {
        LogCursor cursor = LogCursor.at(Optional.empty(), since);
        long _ = follow ? follow(EngineLog.WHOLE, cursor) : readExisting(EngineLog.WHOLE, chunk -> {
            extent.add(chunk);
            return cursor.next(chunk);
        });
        return cursor;
    }

    /** Follows the log until the container exits, or until the window has been read without finding the position. */
    private long follow(long window, LogCursor cursor)
            throws ContainerRuntimeException, IOException, InterruptedException {
        long readable = corrupt ? Math.min(window, countAfterCorruption()) : window;
        return log.stream(readable, EngineLog.FOLLOW, cursor::next,
                consumed -> consumed < readable || cursor.hasReachedStart());
    }

    /**
     * Reads the existing log. At a corrupt entry the engine silently ends the stream, but it counts {@code tail} from
     * the end, so the chunks after the corruption can still be read.
     *
     * @return the number of chunks
     */
    private long readExisting(long window, LineAssembler lines)
            throws ContainerRuntimeException, IOException, InterruptedException {
        NewestChunk newest = new NewestChunk(log.firstChunk(1, ""));
        long consumed = log.stream(window, "", chunk -> {
            newest.accept(chunk);
            return lines.next(chunk);
        }, _ -> true);
        // A busy task may have pushed that chunk out of the window.
        if (newest.wasReached() || consumed >= window) {
            return consumed;
        }
        corrupt = true;
        // The engine counts the corrupt chunk as well.
        return consumed + 1 + log.stream(Math.min(window, countAfterCorruption()), "", lines, _ -> true);
    }

    /** Tracks the newest chunk, which a complete read of the existing log must reach. */
    private static final class NewestChunk {

        private Optional<LogLine> newest;

        NewestChunk(Optional<LogLine> newest) {
            this.newest = newest;
        }

        void accept(LogLine chunk) {
            if (newest.isPresent() && newest.get().equals(chunk)) {
                newest = Optional.empty();
            }
        }

        boolean wasReached() {
            return newest.isEmpty();
        }
    }

    /** Returns the number of chunks after the last corrupt entry, found by binary search. */
    private long countAfterCorruption() throws ContainerRuntimeException, IOException, InterruptedException {
        long readable = 1;
        long unreadable = 2;
        while (isReadable(unreadable)) {
            readable = unreadable;
            unreadable *= 2;
        }
        while (unreadable - readable > 1) {
            long middle = (readable + unreadable) / 2;
            if (isReadable(middle)) {
                readable = middle;
            } else {
                unreadable = middle;
            }
        }
        return readable;
    }

    private boolean isReadable(long chunks) throws ContainerRuntimeException, IOException, InterruptedException {
        return log.stream(chunks, "", _ -> Optional.empty(), _ -> true) == chunks;
    }
}
