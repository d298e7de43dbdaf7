package dev.mure.agent.logs;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.features.LogMatcher;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogRange;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/** Passes on the lines of a log that are in a period and contain a text, so that no others leave the node. */
public final class LogSearch implements LogSink {

    /** The manager merges logs in time order, and waits only for those that show progress. */
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

    /** Reads a part of one log. */
    @FunctionalInterface
    public interface Source {
        void read(LogPart part, LogSink sink) throws ContainerRuntimeException, IOException, InterruptedException;
    }

    private final LogMatcher matcher;
    private final Instant since;
    private final LogSink sink;
    private final long linesToSkip;
    private long matches;
    private Deadline progress = Deadline.after(PROGRESS_INTERVAL);

    private LogSearch(LogRange range, LogSink sink, long linesToSkip) {
        this.matcher = new LogMatcher(range);
        this.since = ProtoTime.toInstant(range.getSince());
        this.sink = sink;
        this.linesToSkip = linesToSkip;
    }

    /** Searches the log of a container, which may be running. */
    public static void ofContainer(Source source, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        LogRange range = part.getRange();
        if (range.hasTail() && !range.hasUntil() && range.getGrep().isEmpty()) {
            // The runtime finds the end without reading the rest.
            source.read(part.toBuilder().clearSearch().build(), sink);
            return;
        }
        ofWholeLog(source, part, sink);
    }

    static void ofWholeLog(Source source, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        source.read(withoutTail(part), new LogSearch(part.getRange(), sink, countBeforeTail(source, part, sink)));
    }

    private static LogPart withoutTail(LogPart part) {
        return part.toBuilder().setRange(part.getRange().toBuilder().clearTail()).build();
    }

    /** Reads the log an extra time, because the last lines may not fit into memory. */
    private static long countBeforeTail(Source source, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        if (!part.getRange().hasTail() || part.hasAfter()) {
            return 0;
        }
        LogSearch counter =
                new LogSearch(part.getRange(), _ -> sink.accept(LogLines.getDefaultInstance()), Long.MAX_VALUE);
        LogPart.Builder existing = withoutTail(part).toBuilder();
        existing.getRangeBuilder().setFollow(false);
        source.read(existing.build(), counter);
        return counter.matches - Integer.toUnsignedLong(part.getRange().getTail());
    }

    @Override
    public void accept(LogLines lines) throws IOException, InterruptedException {
        LogLines.Builder batch = LogLines.newBuilder();
        for (LogLine line : lines.getLinesList()) {
            if (!ProtoTime.toInstant(line.getAt()).isBefore(since) && matcher.matches(line)
                    && ++matches > linesToSkip) {
                batch.addLines(line);
            }
        }
        if (lines.hasCaughtUp()) {
            batch.setCaughtUp(lines.getCaughtUp());
        }
        if (lines.hasRotatedAt() && ProtoTime.toInstant(lines.getRotatedAt()).isAfter(since)) {
            batch.setRotatedAt(lines.getRotatedAt());
        }
        if (batch.getLinesCount() > 0 || batch.hasCaughtUp() || progress.isExpired()) {
            sink.accept(batch.build());
            progress = Deadline.after(PROGRESS_INTERVAL);
        }
    }
}
