package dev.mure.agent.logs;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One read of a task's log, which inserts the lines of its hooks between its own by their time. */
final class HookLogMerger {

    private static final Logger log = LoggerFactory.getLogger(HookLogMerger.class);

    /** In a followed log, a hook's line waits this long for earlier lines that the runtime has yet to deliver. */
    private static final Duration FOLLOW_DELAY = Duration.ofMillis(500);
    /** The time by which a hook's last output may follow the exit of its container. */
    private static final Duration END_DELAY = Duration.ofSeconds(2);

    private final HookLogs hooks;
    private final String taskId;
    private final LogSink sink;

    // Guarded by this, as is the sink, once the runtime's log is being read.
    private final Deque<LogLine> pending = new ArrayDeque<>();
    private long version = -1;
    private int offset;
    /** The hooks' lines before this time are not wanted. */
    private Instant start = Instant.EPOCH;
    /** The position of the last line of a hook that was sent or skipped. */
    private LogPosition hookPosition = LogPosition.getDefaultInstance();
    private long linesToSkip;
    private long batches;
    private boolean caughtUp;

    HookLogMerger(HookLogs hooks, String taskId, LogSink sink) {
        this.hooks = hooks;
        this.taskId = taskId;
        this.sink = sink;
    }

    void read(LogSearch.Source runtime, LogPart part)
            throws ContainerRuntimeException, IOException, InterruptedException {
        load();
        Instant existingEnd = pendingEnd();
        LogPart own = seek(runtime, part);
        LogSink merger = lines -> merge(lines, existingEnd);
        if (!part.getRange().getFollow()) {
            runtime.read(own, merger);
            return;
        }
        try (ExecutorService sender =
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("hook-log").factory())) {
            try {
                sender.execute(this::sendWhileTaskIsSilent);
                runtime.read(own, merger);
                hooks.awaitWriter(taskId, Deadline.after(END_DELAY));
                sendRest();
            } finally {
                sender.shutdownNow();
            }
        }
    }

    /** Finds the start of the part, and returns what to ask of the runtime. */
    private LogPart seek(LogSearch.Source runtime, LogPart part)
            throws ContainerRuntimeException, IOException, InterruptedException {
        LogPart.Builder own = part.toBuilder();
        LogRange range = part.getRange();
        start = ProtoTime.toInstant(part.hasAfter() ? part.getAfter().getAt() : range.getSince());
        if (pending.stream().map(HookLogMerger::positionOf).anyMatch(part.getAfter()::equals)) {
            // The runtime would take an unknown position for one that was rotated away, and repeat its whole log.
            start = start.plusNanos(1);
            own.setAfter(LogPosition.newBuilder().setAt(ProtoTime.toTimestamp(start)));
        }
        takeBefore(start, new ArrayList<>());
        if (range.hasTail() && !part.hasAfter() && !pending.isEmpty()) {
            // The last lines of both logs together are among the last lines of each.
            AtomicLong ownLines = new AtomicLong();
            runtime.read(LogPart.newBuilder().setRange(range.toBuilder().setFollow(false)).build(),
                    lines -> ownLines.addAndGet(lines.getLinesCount()));
            linesToSkip = Math.max(0, ownLines.get() + pending.size() - Integer.toUnsignedLong(range.getTail()));
        }
        return own.build();
    }

    /** @param existingEnd the hooks' lines before this time were there when the read began */
    private synchronized void merge(LogLines own, Instant existingEnd) throws IOException, InterruptedException {
        batches++;
        load();
        if (pending.isEmpty() && linesToSkip == 0 && !own.hasCaughtUp()) {
            sink.accept(own);
            return;
        }
        List<LogLine> lines = new ArrayList<>();
        for (LogLine line : own.getLinesList()) {
            takeBefore(ProtoTime.toInstant(line.getAt()), lines);
            lines.add(line);
        }
        LogLines.Builder batch = own.toBuilder().clearLines();
        if (own.hasCaughtUp()) {
            takeBefore(existingEnd, lines);
            if (ProtoTime.toInstant(hookPosition.getAt()).isAfter(ProtoTime.toInstant(own.getCaughtUp().getAt()))) {
                batch.setCaughtUp(hookPosition);
            }
            caughtUp = true;
        }
        int skipped = (int) Math.min(linesToSkip, lines.size());
        linesToSkip = caughtUp ? 0 : linesToSkip - skipped;
        batch.addAllLines(lines.subList(skipped, lines.size()));
        // Only a search may send empty batches.
        if (batch.getLinesCount() > 0 || own.getLinesCount() == 0 || own.hasCaughtUp()) {
            sink.accept(batch.build());
        }
    }

    /** Sends the lines that no later line of the task takes along. */
    private void sendWhileTaskIsSilent() {
        try {
            while (true) {
                long seenVersion;
                long seenBatches;
                Instant end;
                synchronized (this) {
                    load();
                    seenVersion = version;
                    seenBatches = batches;
                    end = pendingEnd();
                }
                Thread.sleep(FOLLOW_DELAY);
                if (sendIfSilent(seenBatches, end)) {
                    hooks.awaitVersionAfter(seenVersion);
                }
            }
        } catch (IOException | InterruptedException e) {
            log.trace("Task {}: its log is no longer followed", taskId, e);
        }
    }

    /** Returns true if no line is left. A runtime that still delivers lines may be far behind a slow client. */
    private synchronized boolean sendIfSilent(long seenBatches, Instant end) throws IOException, InterruptedException {
        if (caughtUp && batches == seenBatches) {
            sendBefore(end);
        }
        return pending.isEmpty();
    }

    private synchronized void sendRest() throws IOException, InterruptedException {
        version = -1; // The agent's predecessor may have written lines too.
        load();
        sendBefore(Instant.MAX);
    }

    private void sendBefore(Instant end) throws IOException, InterruptedException {
        List<LogLine> lines = new ArrayList<>();
        takeBefore(end, lines);
        if (!lines.isEmpty()) {
            sink.accept(LogLines.newBuilder().addAllLines(lines).build());
        }
    }

    private void takeBefore(Instant end, List<LogLine> lines) {
        while (!pending.isEmpty() && timeOf(pending.getFirst()).isBefore(end)) {
            LogLine line = pending.removeFirst();
            hookPosition = positionOf(line);
            if (!timeOf(line).isBefore(start)) {
                lines.add(line);
            }
        }
    }

    private Instant pendingEnd() {
        return pending.isEmpty() ? Instant.EPOCH : timeOf(pending.getLast()).plusNanos(1);
    }

    private void load() {
        long latest = hooks.version();
        if (latest != version) {
            version = latest;
            try {
                HookLogs.Lines added = hooks.read(taskId, offset);
                pending.addAll(added.lines());
                offset = added.end();
            } catch (IOException e) {
                // The task's own lines are still worth reading.
                log.warn("Task {}: cannot read the output of its hooks: {}", taskId, e.toString());
            }
        }
    }

    private static Instant timeOf(LogLine line) {
        return ProtoTime.toInstant(line.getAt());
    }

    private static LogPosition positionOf(LogLine line) {
        return LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build();
    }
}
