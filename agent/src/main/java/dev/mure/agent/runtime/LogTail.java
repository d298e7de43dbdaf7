package dev.mure.agent.runtime;

import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogPosition;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Finds the position before the last lines of a log while consuming its chunks. */
public final class LogTail {

    /** More compact than a {@code LogPosition}, because there may be one for each line of a log. */
    private record CompactPosition(Instant at, int number) {}

    private final LogCursor cursor = LogCursor.at(Optional.empty(), Instant.EPOCH);
    private final Deque<CompactPosition> positions = new ArrayDeque<>();
    private final long lines;
    private Optional<LogLine> firstChunk = Optional.empty();
    private boolean bothStreams;

    public LogTail(int lines) {
        this.lines = Integer.toUnsignedLong(lines);
    }

    /** Consumes the next chunk. */
    public void next(LogLine chunk) {
        if (firstChunk.isEmpty()) {
            firstChunk = Optional.of(chunk);
        }
        bothStreams |= chunk.getErrorOutput() != firstChunk.get().getErrorOutput();
        cursor.next(chunk).ifPresent(this::add);
    }

    /** True if the consumed chunks may begin within the line at a position, whose number would then be too low. */
    public boolean mayHaveMissedChunksOf(LogPosition position) {
        return firstChunk.map(LogLine::getAt).filter(position.getAt()::equals).isPresent();
    }

    /** True if the lines of one stream may lie between the chunks of a long line of the other. */
    public boolean hasBothStreams() {
        return bothStreams;
    }

    private void add(LogLine line) {
        positions.addLast(new CompactPosition(ProtoTime.toInstant(line.getAt()), line.getNumber()));
        if (positions.size() > lines + 1) {
            positions.removeFirst();
        }
    }

    /** Returns the position after which the last lines begin; empty if no other lines precede them. */
    public Optional<LogPosition> startPosition() {
        cursor.flush().forEach(this::add);
        return positions.size() > lines
                ? Optional.of(LogPosition.newBuilder()
                        .setAt(ProtoTime.toTimestamp(positions.getFirst().at))
                        .setNumber(positions.getFirst().number)
                        .build())
                : Optional.empty();
    }
}
