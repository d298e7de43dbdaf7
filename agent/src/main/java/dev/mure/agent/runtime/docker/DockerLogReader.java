package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.LogCursor;
import dev.mure.agent.runtime.LogTail;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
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
import java.util.Objects;
import java.util.Optional;

/**
 * Performs one read of a container's log. Relies only on the order of the chunks, because the engine's {@code since}
 * option uses timestamps, and clocks can be set back.
 */
final class DockerLogReader {

    /** Size at which a batch of lines is sent to the sink. */
    private static final int BATCH_BYTES = 1 << 14;
    /** Number of trailing chunks that are searched first for a position. The window then grows by a constant factor. */
    private static final long INITIAL_WINDOW = 1_000;
    private static final long WINDOW_GROWTH = 32;
    private static final long WHOLE_LOG = 1_000_000_000;
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(20);

    private final EngineConnection engine;
    private final String containerId;
    private final LogSink sink;
    private final LogExtent extent = new LogExtent();
    private boolean corrupt;

    DockerLogReader(EngineConnection engine, String containerId, LogSink sink) {
        this.engine = engine;
        this.containerId = containerId;
        this.sink = sink;
    }

    /**
     * Reads the existing log first and follows it in a second request, because in follow mode the engine does not
     * signal when it has caught up.
     */
    void read(LogPart part) throws ContainerRuntimeException, IOException, InterruptedException {
        LogRange range = part.getRange();
        Instant since =
                range.hasSince() && !part.hasAfter() ? ProtoTime.toInstant(range.getSince()) : Instant.EPOCH;
        Instant now = Instant.now();
        Optional<LogPosition> from = Optional.empty();
        if (part.hasAfter()) {
            from = Optional.of(part.getAfter());
        } else if (range.hasTail()) {
            from = findTailStart(range.getTail());
        }
        LogCursor existing = readFrom(from, since, false);
        if (!range.getFollow()) {
            accept(existing.flush());
        }
        LogLines.Builder caughtUp = existing.caughtUp(now).toBuilder();
        if (part.getSearch() && from.isEmpty()) {
            findRotation().ifPresent(caughtUp::setRotatedAt);
        }
        sink.accept(caughtUp.build());
        if (range.getFollow()) {
            accept(readFrom(existing.position(), Instant.EPOCH, true).flush());
        }
        if (corrupt) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "the engine's log file is damaged, for example by a power cut: lines may be missing");
        }
    }

    private Optional<Timestamp> findRotation() throws ContainerRuntimeException, InterruptedException {
        try {
            InspectContainerResponse container = engine.call("inspect " + containerId, INSPECT_TIMEOUT,
                    docker -> docker.inspectContainerCmd(containerId).exec());
            return extent.rotatedAt(container.getHostConfig().getLogConfig(),
                    Instant.parse(Objects.requireNonNull(container.getState().getStartedAt())));
        } catch (EngineApiException e) {
            return Optional.empty(); // The container was removed after its log had been read.
        }
    }

    private void accept(List<LogLine> lines) throws IOException, InterruptedException {
        if (!lines.isEmpty()) {
            sink.accept(LogLines.newBuilder().addAllLines(lines).build());
        }
    }

    /**
     * Returns the position before the last lines. The engine's {@code tail} option is not enough, because it counts
     * each chunk of a long line.
     */
    private Optional<LogPosition> findTailStart(int lines)
            throws ContainerRuntimeException, IOException, InterruptedException {
        for (long window = Math.max(INITIAL_WINDOW, Integer.toUnsignedLong(lines) + 1);; window *= WINDOW_GROWTH) {
            LogTail tail = new LogTail(lines);
            long consumed = readExisting(window, chunk -> {
                tail.next(chunk);
                return Optional.empty();
            });
            Optional<LogPosition> tailStart = tail.startPosition();
            if (tailStart.isPresent() || consumed < window) {
                return tailStart;
            }
        }
    }

    /** Resumes from a position, which is searched from the end because a log may be long. */
    private LogCursor readFrom(Optional<LogPosition> from, Instant since, boolean follow)
            throws ContainerRuntimeException, IOException, InterruptedException {
        for (long window = INITIAL_WINDOW; from.isPresent() && window < WHOLE_LOG; window *= WINDOW_GROWTH) {
            LogCursor cursor = LogCursor.at(from, since);
            long consumed = follow ? follow(window, cursor) : readExisting(window, cursor::next);
            boolean wholeLog = consumed < window;
            if (cursor.hasReachedStart() || (wholeLog && from.get().getNumber() == 0)) {
                return cursor;
            }
            if (wholeLog) {
                break;
            }
        }
        // There is no position, or the engine has rotated it away; then the whole remaining log is newer.
        LogCursor cursor = LogCursor.at(Optional.empty(), since);
        long _ = follow ? follow(WHOLE_LOG, cursor) : readExisting(WHOLE_LOG, chunk -> {
            extent.add(chunk);
            return cursor.next(chunk);
        });
        return cursor;
    }

    /** Joins chunks into lines. */
    @FunctionalInterface
    private interface LineAssembler {
        Optional<LogLine> next(LogLine chunk);
    }

    /** Follows the log until the container exits, or until the window has been read without finding the position. */
    private long follow(long window, LogCursor cursor)
            throws ContainerRuntimeException, IOException, InterruptedException {
        long readable = corrupt ? Math.min(window, countAfterCorruption()) : window;
        return stream(readable, "&follow=1", cursor::next, consumed -> consumed < readable || cursor.hasReachedStart());
    }

    /**
     * Reads the existing log. At a corrupt entry the engine silently ends the stream, but it counts {@code tail} from
     * the end, so the chunks after the corruption can still be read.
     *
     * @return the number of chunks
     */
    private long readExisting(long window, LineAssembler lines)
            throws ContainerRuntimeException, IOException, InterruptedException {
        NewestChunk newest = new NewestChunk();
        long _ = stream(1, "", newest::remember, _ -> true);
        long consumed = stream(window, "", chunk -> {
            newest.accept(chunk);
            return lines.next(chunk);
        }, _ -> true);
        if (newest.wasReached()) {
            return consumed;
        }
        corrupt = true;
        // The engine counts the corrupt chunk as well.
        return consumed + 1 + stream(Math.min(window, countAfterCorruption()), "", lines, _ -> true);
    }

    /** Tracks the newest chunk, which a complete read of the existing log must reach. */
    private static final class NewestChunk {

        private Optional<LogLine> newest = Optional.empty();

        Optional<LogLine> remember(LogLine chunk) {
            newest = Optional.of(chunk);
            return Optional.empty();
        }

        void accept(LogLine chunk) {
            if (newest.filter(chunk::equals).isPresent()) {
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
        return stream(chunks, "", _ -> Optional.empty(), _ -> true) == chunks;
    }

    /** Decides whether to continue after a number of chunks. */
    @FunctionalInterface
    private interface ContinueCondition {
        boolean shouldContinue(long consumed);
    }

    /**
     * @param sinkError the reason why the sink accepts no more lines
     */
    private record StreamResult(long chunks, Optional<IOException> sinkError) {}

    /**
     * @param window the number of trailing chunks to request
     */
    private long stream(long window, String options, LineAssembler lines, ContinueCondition condition)
            throws ContainerRuntimeException, IOException, InterruptedException {
        String path = "/containers/" + containerId + "/logs?stdout=1&stderr=1&timestamps=1&details=1&tail="
                + (window < WHOLE_LOG ? window : "all") + options;
        try {
            StreamResult consumed = engine.stream("logs " + containerId, Method.GET, path, response -> {
                try {
                    return new StreamResult(forward(new LogChunkReader(response.getBody()), lines, condition),
                            Optional.empty());
                } catch (SinkClosedException e) {
                    return new StreamResult(0, Optional.of(e.cause));
                }
            });
            if (consumed.sinkError.isPresent()) {
                throw consumed.sinkError.get();
            }
            return consumed.chunks;
        } catch (EngineApiException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.reason(), e);
        }
    }

    private long forward(LogChunkReader chunks, LineAssembler lines, ContinueCondition condition)
            throws IOException, SinkClosedException {
        LogLines.Builder part = LogLines.newBuilder();
        int bytes = 0;
        long consumed = 0;
        for (Optional<LogLine> next = chunks.next(); next.isPresent(); next = chunks.next()) {
            consumed++;
            Optional<LogLine> line = lines.next(next.get());
            line.ifPresent(part::addLines);
            bytes += line.map(completeLine -> completeLine.getText().size()).orElse(0);
            if (bytes >= BATCH_BYTES || !chunks.hasMore()) {
                send(part);
                part.clear();
                bytes = 0;
            }
            if (!condition.shouldContinue(consumed)) {
                break;
            }
        }
        send(part);
        return consumed;
    }

    private void send(LogLines.Builder part) throws SinkClosedException {
        if (part.getLinesCount() > 0) {
            try {
                sink.accept(part.build());
            } catch (IOException e) {
                throw new SinkClosedException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new SinkClosedException(new IOException("interrupted", e));
            }
        }
    }

    /** Distinguishes a failure of the sink from a failure of the engine. */
    private static final class SinkClosedException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private final IOException cause;

        SinkClosedException(IOException cause) {
            super(cause);
            this.cause = cause;
        }
    }
}
