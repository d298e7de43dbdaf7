package dev.mure.agent.logs;

import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import java.io.IOException;
import java.util.Optional;

/**
 * Passes on no more lines than a read's {@code tail}. One pass over a log finds where its last lines begin and another
 * reads them, and a running task writes more in between.
 */
public final class TailLimit implements LogSink {

    private final LogSink sink;
    private long remaining;
    private Optional<LogPosition> lastSent = Optional.empty();

    private TailLimit(long lines, LogSink sink) {
        this.remaining = lines;
        this.sink = sink;
    }

    /** Returns the sink for a read. One that follows or resumes a log has no limit. */
    public static LogSink of(LogPart part, LogSink sink) {
        LogRange range = part.getRange();
        if (!range.hasTail() || range.getFollow() || part.hasAfter()) {
            return sink;
        }
        return new TailLimit(Integer.toUnsignedLong(range.getTail()), sink);
    }

    @Override
    public void accept(LogLines lines) throws IOException, InterruptedException {
        LogLines.Builder batch = lines.toBuilder().clearLines();
        for (LogLine line : lines.getLinesList()) {
            if (remaining > 0) {
                remaining--;
                batch.addLines(line);
                lastSent =
                        Optional.of(LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build());
            }
        }
        if (lines.hasCaughtUp() && remaining == 0) {
            // A client that resumes here must not skip the lines that were left out.
            lastSent.ifPresent(batch::setCaughtUp);
        }
        // Only a search may send empty batches.
        if (batch.getLinesCount() > 0 || batch.hasCaughtUp() || lines.getLinesCount() == 0) {
            sink.accept(batch.build());
        }
    }
}
