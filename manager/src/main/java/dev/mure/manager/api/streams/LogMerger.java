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
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Puts what several tasks wrote into the order of time. Each task has a thread that brings its lines and waits until they were taken; one
 * thread takes. As long as a task is behind, the others wait for its next line; with those that are up to date nobody waits for anybody.
 */
final class LogMerger {

    private static final int MOST_LINES = 1_000;

    private static final class Source {
        private final Deque<LogLine> lines = new ArrayDeque<>();
        private Optional<LogPosition> caughtUp = Optional.empty();
        private boolean behind = true;
        private final long awaitedUntil;

        Source(long awaitedUntil) {
            this.awaitedUntil = awaitedUntil;
        }

        boolean isTaken() {
            return lines.isEmpty() && caughtUp.isEmpty();
        }
    }

    private final Map<String, Source> sources = new LinkedHashMap<>();
    private final Deque<ReadLogsResponse> notices = new ArrayDeque<>();
    private final long timeout;
    private final LongSupplier nanoTime;
    private boolean closed;
    private boolean stopped;

    /** @param timeout with a task that has not sent anything yet */
    LogMerger(Duration timeout, LongSupplier nanoTime) {
        this.timeout = timeout.toNanos();
        this.nanoTime = nanoTime;
    }

    /** One more task, with what is said before its first line. */
    synchronized void add(String taskId, ReadLogsResponse notice) {
        sources.put(taskId, new Source(nanoTime.getAsLong() + timeout));
        notices.add(notice);
        notifyAll();
    }

    /** No other task will come. */
    synchronized void close() {
        closed = true;
        notifyAll();
    }

    /** Nobody takes anything any more. */
    synchronized void stop() {
        stopped = true;
        notifyAll();
    }

    /** Tasks that have not ended. */
    synchronized int size() {
        return sources.size();
    }

    /** Says something between the lines. */
    synchronized void say(ReadLogsResponse notice) {
        notices.add(notice);
        notifyAll();
    }

    /** Brings lines; returns when there is room for more of this task. */
    synchronized void put(String taskId, LogLines part) throws InterruptedException {
        Source source = source(taskId);
        source.lines.addAll(part.getLinesList());
        if (part.hasCaughtUp()) {
            source.caughtUp = Optional.of(part.getCaughtUp());
            source.behind = false;
        }
        notifyAll();
        while (!source.isTaken()) {
            wait();
        }
    }

    /** Nobody waits for a task any more; what it brings later is taken as it comes. */
    synchronized void passOver(String taskId) {
        source(taskId).behind = false;
        notifyAll();
    }

    /** A task has no more lines; all that it brought was taken. */
    synchronized void end(String taskId) {
        sources.remove(taskId);
        notifyAll();
    }

    private Source source(String taskId) {
        return Optional.ofNullable(sources.get(taskId))
                .orElseThrow(
                        () -> new IllegalArgumentException("taskId: " + taskId + " (expected: one that was added)"));
    }

    /** The next thing for the client; empty when all tasks have ended, or when it was stopped. */
    synchronized Optional<ReadLogsResponse> take() throws InterruptedException {
        while (!stopped) {
            if (!notices.isEmpty()) {
                return Optional.of(notices.remove());
            }
            Optional<Long> wait = awaited();
            Optional<Map.Entry<String, Source>> next = wait.isPresent() ? Optional.empty() : next();
            if (next.isPresent()) {
                return Optional.of(taken(next.get().getKey(), next.get().getValue()));
            }
            if (wait.isEmpty() && closed && sources.isEmpty()) {
                return Optional.empty();
            }
            if (wait.isPresent()) {
                TimeUnit.NANOSECONDS.timedWait(this, Math.max(1, wait.get()));
            } else {
                wait();
            }
        }
        return Optional.empty();
    }

    /** How long to wait at most for a task that is behind and has no line; empty if there is none. */
    private Optional<Long> awaited() {
        long now = nanoTime.getAsLong();
        return sources.values()
                .stream()
                .filter(source -> source.behind && source.isTaken() && source.awaitedUntil > now)
                .map(source -> source.awaitedUntil - now)
                .max(Comparator.naturalOrder());
    }

    private Optional<Map.Entry<String, Source>> next() {
        return sources.entrySet()
                .stream()
                .filter(entry -> !entry.getValue().isTaken())
                .min((a, b) -> Timestamps.compare(head(a.getValue()), head(b.getValue())));
    }

    /** What only says that a task is up to date comes first: it has no time of its own in the order. */
    private static Timestamp head(Source source) {
        return source.lines.isEmpty() ? Timestamps.MIN_VALUE : source.lines.getFirst().getAt();
    }

    /** All lines of that task which come before those of the others. */
    private ReadLogsResponse taken(String taskId, Source source) {
        Optional<Timestamp> limit = sources.values()
                .stream()
                .filter(other -> other != source && !other.lines.isEmpty())
                .map(other -> other.lines.getFirst().getAt())
                .min(Timestamps.comparator());
        LogLines.Builder taken = LogLines.newBuilder();
        while (!source.lines.isEmpty() && taken.getLinesCount() < MOST_LINES && (taken.getLinesCount() == 0
                || limit.isEmpty() || Timestamps.compare(source.lines.getFirst().getAt(), limit.get()) <= 0)) {
            taken.addLines(source.lines.removeFirst());
        }
        if (source.lines.isEmpty() && source.caughtUp.isPresent()) {
            taken.setCaughtUp(source.caughtUp.get());
            source.caughtUp = Optional.empty();
        }
        notifyAll();
        return ReadLogsResponse.newBuilder()
                .setLog(TaskLogLines.newBuilder().setTaskId(taskId).setLog(taken))
                .build();
    }
}
