package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.runtime.LogCursor;
import dev.mure.agent.runtime.LogTail;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Performs one read of a container's log. Relies only on the order of the chunks, because the engine's {@code since}
 * option uses timestamps, and clocks can be set back.
 */
final class DockerLogReader {

    /** Size at which a batch of lines is sent to the sink. */
    private static final int PART_BYTES = 1 << 14;
    /** Number of trailing chunks that are searched first for a position. The window then grows by a constant factor. */
    private static final long FIRST_WINDOW = 1_000;
    private static final long WIDER = 32;
    private static final long ALL = 1_000_000_000;

    private final EngineConnection engine;
    private final String container;
    private final LogSink sink;
    private boolean damaged;

    DockerLogReader(EngineConnection engine, String container, LogSink sink) {
        this.engine = engine;
        this.container = container;
        this.sink = sink;
    }

    /**
     * Reads the existing log first and follows it in a second request, because in follow mode the engine does not
     * signal when it has caught up.
     */
    void read(LogPart part) throws ContainerRuntimeException, IOException, InterruptedException {
        LogRange range = part.getRange();
        Instant since =
                range.hasSince() && !part.hasAfter() ? LogCursor.instant(range.getSince()) : Instant.EPOCH;
        Instant now = Instant.now();
        Optional<LogPosition> from = Optional.empty();
        if (part.hasAfter()) {
            from = Optional.of(part.getAfter());
        } else if (range.hasTail()) {
            from = beforeLast(range.getTail());
        }
        LogCursor old = readOn(from, since, false);
        if (!range.getFollow()) {
            pass(old.rest());
        }
        sink.take(old.caughtUp(now));
        if (range.getFollow()) {
            pass(readOn(old.position(), Instant.EPOCH, true).rest());
        }
        if (damaged) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "the engine's file of this log is damaged, as after a power cut: lines may be missing");
        }
    }

    private void pass(List<LogLine> lines) throws IOException, InterruptedException {
        if (!lines.isEmpty()) {
            sink.take(LogLines.newBuilder().addAllLines(lines).build());
        }
    }

    /**
     * Returns the position before the last lines. The engine's {@code tail} option is not enough, because it counts
     * each chunk of a long line.
     */
    private Optional<LogPosition> beforeLast(int lines) throws ContainerRuntimeException, IOException, InterruptedException {
        for (long window = Math.max(FIRST_WINDOW, Integer.toUnsignedLong(lines) + 1);; window *= WIDER) {
            LogTail tail = new LogTail(lines);
            long seen = readOld(window, piece -> {
                tail.next(piece);
                return Optional.empty();
            });
            Optional<LogPosition> place = tail.place();
            if (place.isPresent() || seen < window) {
                return place;
            }
        }
    }

    /** Resumes from a position, which is searched from the end because a log may be long. */
    private LogCursor readOn(Optional<LogPosition> from, Instant since, boolean follow)
            throws ContainerRuntimeException, IOException, InterruptedException {
        for (long window = FIRST_WINDOW; from.isPresent() && window < ALL; window *= WIDER) {
            LogCursor cursor = LogCursor.at(from, since);
            long seen = follow ? follow(window, cursor) : readOld(window, cursor::next);
            boolean all = seen < window;
            if (cursor.isThere() || (all && from.get().getNumber() == 0)) {
                return cursor;
            }
            if (all) {
                break;
            }
        }
        // There is no position, or the engine has rotated it away; then the whole remaining log is newer.
        LogCursor cursor = LogCursor.at(Optional.empty(), since);
        long _ = follow ? follow(ALL, cursor) : readOld(ALL, cursor::next);
        return cursor;
    }

    /** Joins chunks into lines. */
    @FunctionalInterface
    private interface Lines {
        Optional<LogLine> next(LogLine piece);
    }

    /** Follows the log until the container exits, or until the window has been read without finding the position. */
    private long follow(long window, LogCursor cursor) throws ContainerRuntimeException, IOException, InterruptedException {
        long readable = damaged ? Math.min(window, behindDamage()) : window;
        return stream(readable, "&follow=1", cursor::next, seen -> seen < readable || cursor.isThere());
    }

    /**
     * Reads the existing log. At a corrupt entry the engine silently ends the stream, but it counts {@code tail} from
     * the end, so the chunks after the corruption can still be read.
     *
     * @return the number of chunks
     */
    private long readOld(long window, Lines lines) throws ContainerRuntimeException, IOException, InterruptedException {
        Newest newest = new Newest();
        long _ = stream(1, "", newest::note, _ -> true);
        long seen = stream(window, "", piece -> {
            newest.pass(piece);
            return lines.next(piece);
        }, _ -> true);
        if (newest.isPassed()) {
            return seen;
        }
        damaged = true;
        // The engine counts the corrupt chunk as well.
        return seen + 1 + stream(Math.min(window, behindDamage()), "", lines, _ -> true);
    }

    /** Tracks the newest chunk, which a complete read of the existing log must reach. */
    private static final class Newest {

        private Optional<LogLine> newest = Optional.empty();

        Optional<LogLine> note(LogLine piece) {
            newest = Optional.of(piece);
            return Optional.empty();
        }

        void pass(LogLine piece) {
            if (newest.filter(piece::equals).isPresent()) {
                newest = Optional.empty();
            }
        }

        boolean isPassed() {
            return newest.isEmpty();
        }
    }

    /** Returns the number of chunks after the last corrupt entry, found by binary search. */
    private long behindDamage() throws ContainerRuntimeException, IOException, InterruptedException {
        long good = 1;
        long bad = 2;
        while (isReadable(bad)) {
            good = bad;
            bad *= 2;
        }
        while (bad - good > 1) {
            long middle = (good + bad) / 2;
            if (isReadable(middle)) {
                good = middle;
            } else {
                bad = middle;
            }
        }
        return good;
    }

    private boolean isReadable(long pieces) throws ContainerRuntimeException, IOException, InterruptedException {
        return stream(pieces, "", _ -> Optional.empty(), _ -> true) == pieces;
    }

    /** Decides whether to continue after a number of chunks. */
    @FunctionalInterface
    private interface Timeout {
        boolean lasts(long seen);
    }

    /**
     * @param sinkError the reason why the sink accepts no more lines
     */
    private record Seen(long pieces, Optional<IOException> end) {}

    /**
     * @param window the number of trailing chunks to request
     */
    private long stream(long window, String options, Lines lines, Timeout timeout)
            throws ContainerRuntimeException, IOException, InterruptedException {
        String path = "/containers/" + container + "/logs?stdout=1&stderr=1&timestamps=1&details=1&tail="
                + (window < ALL ? window : "all") + options;
        try {
            Seen seen = engine.stream("logs " + container, Method.GET, path, response -> {
                try {
                    return new Seen(passOn(new LogChunkReader(response.getBody()), lines, timeout), Optional.empty());
                } catch (SinkClosed e) {
                    return new Seen(0, Optional.of(e.cause));
                }
            });
            if (seen.end.isPresent()) {
                throw seen.end.get();
            }
            return seen.pieces;
        } catch (Refused e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.reason(), e);
        }
    }

    private long passOn(LogChunkReader pieces, Lines lines, Timeout timeout) throws IOException, SinkClosed {
        LogLines.Builder part = LogLines.newBuilder();
        int bytes = 0;
        long seen = 0;
        for (Optional<LogLine> next = pieces.next(); next.isPresent(); next = pieces.next()) {
            seen++;
            Optional<LogLine> line = lines.next(next.get());
            line.ifPresent(part::addLines);
            bytes += line.map(whole -> whole.getText().size()).orElse(0);
            if (bytes >= PART_BYTES || !pieces.hasMore()) {
                send(part);
                part.clear();
                bytes = 0;
            }
            if (!timeout.lasts(seen)) {
                break;
            }
        }
        send(part);
        return seen;
    }

    private void send(LogLines.Builder part) throws SinkClosed {
        if (part.getLinesCount() > 0) {
            try {
                sink.take(part.build());
            } catch (IOException e) {
                throw new SinkClosed(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new SinkClosed(new IOException("interrupted", e));
            }
        }
    }

    /** Distinguishes a failure of the sink from a failure of the engine. */
    private static final class SinkClosed extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private final IOException cause;

        SinkClosed(IOException cause) {
            super(cause);
            this.cause = cause;
        }
    }
}
