package dev.mure.agent.runtime;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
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
    public static final int MOST_BYTES = 256 << 10;
    /**
     * Number of recent timestamps whose chunks are counted. The chunks of a long line may be interleaved with lines of
     * the other stream.
     */
    private static final int TIMES = 1_000;

    private final Map<Instant, Integer> numbers = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Instant, Integer> eldest) {
            return size() > TIMES;
        }
    };
    /** The unterminated line of each stream, in the order of their last chunks. */
    private final Map<Boolean, LogLine> open = new LinkedHashMap<>();
    private final Optional<LogPosition> after;
    private final Instant since;
    private boolean there;
    private boolean started;
    private Optional<LogPosition> position = Optional.empty();

    private LogCursor(Optional<LogPosition> after, Instant since) {
        this.after = after;
        this.since = since;
        this.there = after.isEmpty();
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
    public Optional<LogLine> next(LogLine piece) {
        Instant time = instant(piece.getAt());
        int number = numbers.merge(time, 1, Integer::sum);
        boolean read = !there && !reach(time, number);
        LogLine before = open.remove(piece.getErrorOutput());
        LogLine line = piece.toBuilder()
                .setNumber(number)
                .setText(before == null ? piece.getText() : before.getText().concat(piece.getText()))
                .build();
        if (isWhole(line.getText())) {
            return read ? passed(line) : wanted(line);
        }
        if (read && there) {
            // A position can be at an unterminated chunk only if the remainder of the log was delivered, so the partial
            // lines have been read.
            open.clear();
            return passed(line);
        }
        open.put(piece.getErrorOutput(), line);
        return Optional.empty();
    }

    /** Checks whether the start position is reached; returns true if it was reached before this chunk. */
    private boolean reach(Instant time, int number) {
        LogPosition place = after.orElseThrow();
        Instant at = instant(place.getAt());
        if (place.getNumber() == 0) {
            there = !time.isBefore(at);
            return there;
        }
        there = time.equals(at) && number >= place.getNumber();
        return false;
    }

    private Optional<LogLine> passed(LogLine line) {
        position = Optional.of(place(line));
        return Optional.empty();
    }

    private Optional<LogLine> wanted(LogLine line) {
        position = Optional.of(place(line));
        started |= !instant(line.getAt()).isBefore(since);
        return started ? Optional.of(line) : Optional.empty();
    }

    private static boolean isWhole(ByteString text) {
        return text.size() >= MOST_BYTES || (!text.isEmpty() && text.byteAt(text.size() - 1) == '\n');
    }

    /** Returns the unterminated lines, at the end of the log. */
    public List<LogLine> rest() {
        List<LogLine> rest = new ArrayList<>();
        if (there) {
            open.values().forEach(line -> wanted(line).ifPresent(rest::add));
            open.clear();
        }
        return rest;
    }

    /** True if the start position has been reached. */
    public boolean isThere() {
        return there;
    }

    /** Returns the position of the last line consumed; empty if there was none. */
    public Optional<LogPosition> position() {
        return position;
    }

    /** Returns the marker with the position from which to resume; for a log without lines, that is the given time. */
    public LogLines caughtUp(Instant now) {
        return LogLines.newBuilder()
                .setCaughtUp(position.orElse(LogPosition.newBuilder().setAt(timestamp(now)).build()))
                .build();
    }

    private static LogPosition place(LogLine line) {
        return LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build();
    }

    public static Instant instant(Timestamp time) {
        return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
    }

    public static Timestamp timestamp(Instant time) {
        return Timestamp.newBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano()).build();
    }
}
