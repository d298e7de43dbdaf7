package dev.mure.agent.traffic.http;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/** Remembers the tasks that have lately closed a connection without announcing it, as uWSGI does. Thread-safe. */
final class SilentClosers {
    private static final long RETENTION_NANOS = Duration.ofMinutes(1).toNanos();

    private final LongSupplier nanoTime;
    private final Map<String, Long> closedNanosByTask = new ConcurrentHashMap<>();

    SilentClosers(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    void add(String taskId) {
        if (closedNanosByTask.put(taskId, nanoTime.getAsLong()) == null) {
            closedNanosByTask.values().removeIf(closedNanos -> !isRecent(closedNanos));
        }
    }

    boolean contains(String taskId) {
        Long closedNanos = closedNanosByTask.get(taskId);
        return closedNanos != null && isRecent(closedNanos);
    }

    private boolean isRecent(long closedNanos) {
        return nanoTime.getAsLong() - closedNanos < RETENTION_NANOS;
    }
}
