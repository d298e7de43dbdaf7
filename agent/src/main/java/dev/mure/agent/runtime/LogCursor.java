package dev.mure.agent.runtime;

import com.google.protobuf.ByteString;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Iterates over the chunks of a log, joins them into lines, and skips the lines that have already been read. A line has
 * the position of its last chunk. Timestamps only identify positions and imply no order, because clocks can be set
 * back.
 */
public final class LogCursor {

    /** Maximum length of a line; a longer line is split. */
    public static final int MAX_LINE_BYTES = 256 << 10;
    /**
     * Number of recent timestamps whose chunks are counted. The chunks of a long line may be interleaved with lines of
     * the other stream.
     */
    private static final int MAX_TRACKED_TIMESTAMPS = 1_000;

    private final Map<Instant, Integer> chunkCounts = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Instant, Integer> eldest) {
            return size() > MAX_TRACKED_TIMESTAMPS;
        }
    };
    /** The unterminated line of each stream, in the order of their last chunks. */
    private final Map<Boolean, LogLine> partialLines = new LinkedHashMap<>();
    private final Optional<LogPosition> after;
    private final Instant since;
    private boolean reachedStart;
    private boolean reachedSince;
    private Optional<LogPosition> position = Optional.empty();

    private LogCursor(Optional<LogPosition> after, Instant since) {
        this.after = after;
        this.since = since;
        this.reachedStart = after.isEmpty();
    }

    /**
     * Returns a cursor before the first unread line.
     *
     * @param after the position up to which the log has already been read
     * @param since lines are skipped until the first one that is not older than this
     */
    public static LogCursor at(Optional<LogPosition> after, Instant since) {
        return new LogCursor(after, since);
    }

    /** Consumes the next chunk, and returns the line that it completes, if that line is unread. */
    public Optional<LogLine> next(LogLine chunk) {
        Instant time = ProtoTime.toInstant(chunk.getAt());
        int number = chunkCounts.merge(time, 1, Integer::sum);
        boolean alreadyRead = !reachedStart && !advanceToStart(time, number);
        LogLine partial = partialLines.remove(chunk.getErrorOutput());
        LogLine line = chunk.toBuilder()
                .setNumber(number)
                .setText(partial == null ? chunk.getText() : partial.getText().concat(chunk.getText()))
                .build();
        if (isComplete(line.getText())) {
            return alreadyRead ? skip(line) : emit(line);
        }
        if (alreadyRead && reachedStart) {
            // A position can be at an unterminated chunk only if the remainder of the log was delivered, so the partial
            // lines have been read.
            partialLines.clear();
            return skip(line);
        }
        partialLines.put(chunk.getErrorOutput(), line);
        return Optional.empty();
    }

    /** Checks whether the start position is reached; returns true if it was reached before this chunk. */
    private boolean advanceToStart(Instant time, int number) {
        LogPosition start = after.orElseThrow();
        Instant at = ProtoTime.toInstant(start.getAt());
        if (start.getNumber() == 0) {
            reachedStart = !time.isBefore(at);
            return reachedStart;
        }
        reachedStart = time.equals(at) && number >= start.getNumber();
        return false;
    }

    private Optional<LogLine> skip(LogLine line) {
        position = Optional.of(positionOf(line));
        return Optional.empty();
    }

    private Optional<LogLine> emit(LogLine line) {
        position = Optional.of(positionOf(line));
        reachedSince |= !ProtoTime.toInstant(line.getAt()).isBefore(since);
        return reachedSince ? Optional.of(line) : Optional.empty();
    }

    private static boolean isComplete(ByteString text) {
        return text.size() >= MAX_LINE_BYTES || (!text.isEmpty() && text.byteAt(text.size() - 1) == '\n');
    }

    /** Returns the unterminated lines, at the end of the log. */
    public List<LogLine> flush() {
        List<LogLine> remaining = new ArrayList<>();
        if (reachedStart) {
            partialLines.values().forEach(line -> emit(line).ifPresent(remaining::add));
            partialLines.clear();
        }
        return remaining;
    }

    /** True if the start position has been reached. */
    public boolean hasReachedStart() {
        return reachedStart;
    }

    /** Returns the position of the last line consumed; empty if there was none. */
    public Optional<LogPosition> position() {
        return position;
    }

    /** Returns the marker with the position from which to resume; for a log without lines, that is the given time. */
    public LogLines caughtUp(Instant now) {
        return LogLines.newBuilder()
                .setCaughtUp(position.orElse(LogPosition.newBuilder().setAt(ProtoTime.toTimestamp(now)).build()))
                .build();
    }

    private static LogPosition positionOf(LogLine line) {
        return LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build();
    }
}
