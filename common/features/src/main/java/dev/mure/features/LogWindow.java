package dev.mure.features;

import dev.mure.v1.LogContext;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Cuts a {@link LogContext} out of a log that is read from its start. It counts lines, because thousands may have one
 * timestamp, and a clock may be set back. Applied to its own output, it changes nothing.
 */
public final class LogWindow {

    /** The limit of lines on each side. */
    public static final int MAX_LINES = 1_000;

    /** The earlier lines wait in memory until the line is found. */
    private static final int MAX_EARLIER_BYTES = 4 << 20;
    private static final int BATCH_BYTES = 16 << 10;

    private final LogContext context;
    private final Deque<LogLine> pending = new ArrayDeque<>();
    private Optional<LogPosition> received;
    private long earlierBytes;
    private boolean found;
    private int laterLines;

    /** @param received the last line of the window that an earlier read has delivered */
    public LogWindow(LogContext context, Optional<LogPosition> received) {
        this.context = context;
        this.received = received;
    }

    /** Consumes the next lines of the log, and returns those that are now known to be in the window, in batches. */
    public List<LogLines> next(LogLines lines) {
        for (LogLine line : lines.getLinesList()) {
            if (isComplete()) {
                break;
            }
            pending.add(line);
            if (found) {
                laterLines++;
            } else if (isAt(line, context.getPosition())) {
                found = true;
            } else {
                earlierBytes += line.getText().size();
                while (pending.size() > context.getBefore() || earlierBytes > MAX_EARLIER_BYTES) {
                    earlierBytes -= pending.remove().getText().size();
                }
            }
        }
        return found ? drain() : List.of();
    }

    private List<LogLines> drain() {
        List<LogLines> batches = new ArrayList<>();
        while (!pending.isEmpty()) {
            LogLines.Builder batch = LogLines.newBuilder();
            for (int bytes = 0; bytes < BATCH_BYTES && !pending.isEmpty();) {
                LogLine line = pending.remove();
                if (received.isEmpty()) {
                    batch.addLines(line);
                    bytes += line.getSerializedSize();
                }
                received = received.filter(position -> !isAt(line, position));
            }
            if (batch.getLinesCount() > 0) {
                batches.add(batch.build());
            }
        }
        return batches;
    }

    private static boolean isAt(LogLine line, LogPosition position) {
        return line.getNumber() == position.getNumber() && line.getAt().equals(position.getAt());
    }

    /** True once the line in the middle has been seen. */
    public boolean isFound() {
        return found;
    }

    /** True if the rest of the log need not be read. */
    public boolean isComplete() {
        return found && laterLines >= context.getAfter();
    }
}
