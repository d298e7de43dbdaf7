package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.LogCursor;
import dev.mure.agent.runtime.LogTail;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.SavedLog;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Provides logs and exec for tasks of the process runtime. */
record ProcessTaskAccess(ProcessRuntime runtime, ProcessLauncher launcher) implements TaskAccess {

    /** Applies while a client follows the log. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int CHUNK_BYTES = 1 << 14;

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        LogRange range = part.getRange();
        TaskLog log = runtime.log(container);
        boolean active = poll(container, log);
        Instant now = Instant.now();
        Instant since =
                range.hasSince() && !part.hasAfter() ? ProtoTime.toInstant(range.getSince()) : Instant.EPOCH;
        Optional<LogPosition> from = Optional.empty();
        if (part.hasAfter()) {
            from = Optional.of(part.getAfter());
        } else if (range.hasTail()) {
            from = tailPosition(log, range.getTail());
        }
        LogCursor cursor = LogCursor.at(from, since);
        TaskLog.Reader reader = log.new Reader();
        sendNewLines(reader, cursor, sink);
        if (!cursor.hasReachedStart() && part.getAfter().getNumber() > 0) {
            // The requested position has been rotated away, so all remaining lines are newer.
            cursor = LogCursor.at(Optional.empty(), since);
            reader = log.new Reader();
            sendNewLines(reader, cursor, sink);
        }
        if (!range.getFollow()) {
            send(cursor.flush(), sink);
        }
        LogLines.Builder caughtUp = cursor.caughtUp(now).toBuilder();
        if (part.getSearch() && from.isEmpty()) {
            log.rotatedAt().ifPresent(caughtUp::setRotatedAt);
        }
        sink.accept(caughtUp.build());
        while (range.getFollow() && active) {
            Thread.sleep(POLL_INTERVAL);
            active = poll(container, log);
            sendNewLines(reader, cursor, sink);
        }
        send(cursor.flush(), sink);
    }

    @Override
    public void stampLog(ContainerRef container) throws ContainerRuntimeException, IOException {
        runtime.log(container).poll();
    }

    private static void send(List<LogLine> lines, LogSink sink) throws IOException, InterruptedException {
        if (!lines.isEmpty()) {
            sink.accept(LogLines.newBuilder().addAllLines(lines).build());
        }
    }

    private static Optional<LogPosition> tailPosition(TaskLog log, int lines) throws IOException {
        LogTail tail = new LogTail(lines);
        TaskLog.Reader reader = log.new Reader();
        for (List<LogLine> part = reader.next(CHUNK_BYTES); !part.isEmpty(); part = reader.next(CHUNK_BYTES)) {
            part.forEach(tail::next);
        }
        return tail.startPosition();
    }

    /** Indexes new output, and returns true if the task is running or has yet to start. */
    private boolean poll(ContainerRef container, TaskLog log) throws IOException, ContainerRuntimeException {
        ContainerState state = runtime.state(container);
        boolean exited = !(state instanceof ContainerState.Running || state instanceof ContainerState.Created);
        if (exited) {
            log.finish();
        } else {
            log.poll();
        }
        return !exited;
    }

    private static void sendNewLines(TaskLog.Reader reader, LogCursor cursor, LogSink sink)
            throws IOException, InterruptedException {
        for (List<LogLine> part = reader.next(CHUNK_BYTES); !part.isEmpty(); part = reader.next(CHUNK_BYTES)) {
            List<LogLine> selected = part.stream().flatMap(line -> cursor.next(line).stream()).toList();
            if (!selected.isEmpty()) {
                sink.accept(LogLines.newBuilder().addAllLines(selected).build());
            }
        }
    }

    @Override
    public Optional<SavedLog> identifyLog(ContainerRef container) throws ContainerRuntimeException {
        try {
            return runtime.directory(container.taskId()).plan().filter(plan -> !plan.serviceId().isEmpty())
                    .map(plan -> SavedLog.newBuilder().setTaskId(plan.taskId()).setServiceId(plan.serviceId())
                            .setRevision(plan.revision()).setSlot(plan.slot()).build());
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Override
    public PreparedCommand prepare(ContainerRef container, TaskCommand command, boolean privileged)
            throws ContainerRuntimeException {
        if (privileged) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                    "the process runtime runs no privileged commands");
        }
        return () -> ProcessExec.start(runtime.directory(container.taskId()), launcher, command,
                () -> runtime.await(container));
    }
}
