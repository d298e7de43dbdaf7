package dev.mure.manager.api.streams;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.TaskLogLines;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Merges the logs of several tasks in timestamp order. Each task has a producer thread that supplies its lines and
 * blocks until they are consumed; a single thread consumes. While a task is still catching up, the merge waits for its
 * next line; tasks that have caught up are not waited for. Saved logs may be many, so each is added only when the merge
 * nears its first line.
 */
final class LogMerger {

    private static final int MAX_LINES_PER_RESPONSE = 1_000;
    /** Saved logs are added early while fewer logs than this are being read, so that several nodes search at once. */
    private static final int LOOKAHEAD = 4;

    private static final class Source {
        private final String taskId;
        private final Deque<LogLine> lines = new ArrayDeque<>();
        private Optional<LogPosition> caughtUp = Optional.empty();
        private boolean catchingUp = true;
        private long waitDeadlineNanos;

        Source(String taskId, long waitDeadlineNanos) {
            this.taskId = taskId;
            this.waitDeadlineNanos = waitDeadlineNanos;
        }

        boolean isDrained() {
            return lines.isEmpty() && caughtUp.isEmpty();
        }
    }

    private final Map<String, Source> sources = new LinkedHashMap<>();
    private final Deque<ReadLogsResponse> notices = new ArrayDeque<>();
    private final long timeout;
    private final LongSupplier nanoTime;
    /** No later line is emitted, because a log that has yet to be added may start there. */
    private Timestamp horizon = Timestamps.MAX_VALUE;
    private boolean allAdded;
    private boolean stopped;

    /**
     * @param timeout how long to wait for a task that shows no progress
     */
    LogMerger(Duration timeout, LongSupplier nanoTime) {
        this.timeout = timeout.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Adds a task, with a notice to emit before its first line. */
    synchronized void add(String taskId, ReadLogsResponse notice) {
        sources.put(taskId, new Source(taskId, nanoTime.getAsLong() + timeout));
        notices.add(notice);
        notifyAll();
    }

    /** Emits no lines while tasks are being added, until {@link #awaitTurn} or {@link #release}. */
    synchronized void holdBack() {
        horizon = Timestamps.MIN_VALUE;
    }

    /** Emits the lines up to the start of the next log, and blocks until that log should be added. */
    synchronized void awaitTurn(Timestamp start) throws InterruptedException {
        horizon = start;
        notifyAll();
        while (sources.values().stream().filter(source -> source.catchingUp).count() >= LOOKAHEAD
                && (remainingWaitNanos().isPresent() || earliestSource().isPresent())) {
            wait();
        }
    }

    /** Emits all lines again. */
    synchronized void release() {
        horizon = Timestamps.MAX_VALUE;
        notifyAll();
    }

    /** Signals that no more tasks will be added. */
    synchronized void finishAdding() {
        allAdded = true;
        notifyAll();
    }

    /** Signals that the consumer has stopped. */
    synchronized void stop() {
        stopped = true;
        notifyAll();
    }

    /** Returns the number of tasks whose log has not ended. */
    synchronized int size() {
        return sources.size();
    }

    /** Queues a notice to emit between the log lines. */
    synchronized void addNotice(ReadLogsResponse notice) {
        notices.add(notice);
        notifyAll();
    }

    /** Supplies lines of a task, and blocks until they are consumed. */
    synchronized void put(String taskId, LogLines chunk) throws InterruptedException {
        Source source = source(taskId);
        source.lines.addAll(chunk.getLinesList());
        if (chunk.hasCaughtUp()) {
            source.caughtUp = Optional.of(chunk.getCaughtUp());
            source.catchingUp = false;
        }
        notifyAll();
        while (!source.isDrained()) {
            wait();
        }
        source.waitDeadlineNanos = nanoTime.getAsLong() + timeout;
    }

    /** Stops waiting for a task. Its later lines are emitted as they arrive. */
    synchronized void stopWaitingFor(String taskId) {
        source(taskId).catchingUp = false;
        notifyAll();
    }

    /** Removes a task whose log has ended and whose lines have all been consumed. */
    synchronized void remove(String taskId) {
        sources.remove(taskId);
        notifyAll();
    }

    private Source source(String taskId) {
        return Optional.ofNullable(sources.get(taskId))
                .orElseThrow(
                        () -> new IllegalArgumentException("taskId: " + taskId + " (expected: one that was added)"));
    }

    /** Returns the next response for the client; empty when all logs have ended or the merger was stopped. */
    synchronized Optional<ReadLogsResponse> take() throws InterruptedException {
        while (!stopped) {
            if (!notices.isEmpty()) {
                return Optional.of(notices.remove());
            }
            Optional<Long> wait = remainingWaitNanos();
            Optional<Source> next = wait.isPresent() ? Optional.empty() : earliestSource();
            if (next.isPresent()) {
                return Optional.of(drain(next.get()));
            }
            if (wait.isEmpty() && allAdded && sources.isEmpty()) {
                return Optional.empty();
            }
            if (wait.isPresent()) {
                TimeUnit.NANOSECONDS.timedWait(this, Math.max(1, wait.get()));
            } else {
                notifyAll(); // The wait for a task may just have timed out.
                wait();
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the maximum time to wait for a task that is catching up and has no buffered line; empty if there is no
     * such task.
     */
    private Optional<Long> remainingWaitNanos() {
        long longest = 0;
        for (Source source : sources.values()) {
            if (source.catchingUp && source.isDrained()) {
                longest = Math.max(longest, source.waitDeadlineNanos - nanoTime.getAsLong());
            }
        }
        return longest > 0 ? Optional.of(longest) : Optional.empty();
    }

    private Optional<Source> earliestSource() {
        Source earliest = null;
        for (Source source : sources.values()) {
            if (!source.isDrained() && (earliest == null || isBefore(headTimestamp(source), headTimestamp(earliest)))) {
                earliest = source;
            }
        }
        return Optional.ofNullable(earliest).filter(source -> !isBefore(horizon, headTimestamp(source)));
    }

    /** Runs for each line and task, so it omits the validation of {@link Timestamps#compare}. */
    private static boolean isBefore(Timestamp time, Timestamp other) {
        return time.getSeconds() == other.getSeconds()
                ? time.getNanos() < other.getNanos()
                : time.getSeconds() < other.getSeconds();
    }

    /**
     * Returns the sort key. A source with only a caught-up marker sorts first, because the marker has no timestamp in
     * the order.
     */
    private static Timestamp headTimestamp(Source source) {
        return source.lines.isEmpty() ? Timestamps.MIN_VALUE : source.lines.getFirst().getAt();
    }

    /** Removes and returns the task's lines that precede the lines of all other tasks. */
    private ReadLogsResponse drain(Source source) {
        Timestamp limit = horizon;
        for (Source other : sources.values()) {
            if (other != source && !other.lines.isEmpty() && isBefore(headTimestamp(other), limit)) {
                limit = headTimestamp(other);
            }
        }
        LogLines.Builder batch = LogLines.newBuilder();
        while (!source.lines.isEmpty() && batch.getLinesCount() < MAX_LINES_PER_RESPONSE && (batch.getLinesCount() == 0
                || !isBefore(limit, headTimestamp(source)))) {
            batch.addLines(source.lines.removeFirst());
        }
        if (source.lines.isEmpty() && source.caughtUp.isPresent()) {
            batch.setCaughtUp(source.caughtUp.get());
            source.caughtUp = Optional.empty();
        }
        if (source.isDrained()) {
            notifyAll();
        }
        return ReadLogsResponse.newBuilder()
                .setLog(TaskLogLines.newBuilder().setTaskId(source.taskId).setLog(batch))
                .build();
    }
}
