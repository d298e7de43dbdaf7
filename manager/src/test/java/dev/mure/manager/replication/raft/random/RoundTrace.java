package dev.mure.manager.replication.raft.random;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Records the messages, faults and log lines of a round. A seed fixes the random draws but not the order of threads, so
 * the trace is the only evidence of a failure. Thread-safe.
 */
final class RoundTrace {

    private static final int MAX_LINES = 200_000;

    private record Line(long nanos, Object content) {}

    private final long startNanos = System.nanoTime();
    private final Deque<Line> lines = new ArrayDeque<>();

    /** Adds an immutable value. Most traces are discarded, so it is formatted only when the trace is written. */
    synchronized void add(Object content) {
        lines.add(new Line(System.nanoTime() - startNanos, content));
        if (lines.size() > MAX_LINES) {
            lines.remove();
        }
    }

    void addThreadDump() {
        for (Map.Entry<Thread, StackTraceElement[]> thread : Thread.getAllStackTraces().entrySet()) {
            add("THREAD " + thread.getKey().getName() + " " + List.of(thread.getValue()));
        }
    }

    /** Writes one line per record, starting with the milliseconds since the round began. */
    synchronized void write(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        try (Writer out = Files.newBufferedWriter(file)) {
            for (Line line : lines) {
                out.write(String.format(Locale.ROOT, "%9.2f %s%n", line.nanos() / 1e6, line.content()));
            }
        }
    }
}
