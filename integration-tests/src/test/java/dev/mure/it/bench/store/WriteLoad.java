package dev.mure.it.bench.store;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.HdrHistogram.Histogram;

/**
 * The result of a write load in which each client has one write in flight at a time.
 *
 * @param latencies the latency of each write, in nanoseconds
 * @param elapsed the duration of the whole run
 */
public record WriteLoad(int clients, Histogram latencies, Duration elapsed) {

    private static final double NANOS_PER_MILLI = 1e6;
    private static final double NANOS_PER_SECOND = 1e9;
    private static final int SIGNIFICANT_DIGITS = 3;

    /** Writes for the given duration. A failed write fails the run. */
    public static WriteLoad run(ReplicatedStore store, int clients, Duration duration)
            throws IOException, InterruptedException {
        AtomicInteger sequence = new AtomicInteger();
        List<Future<Histogram>> writers = new ArrayList<>();
        Histogram merged = new Histogram(SIGNIFICANT_DIGITS);
        long startNanos = System.nanoTime();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < clients; i++) {
                writers.add(threads.submit(() -> write(store, sequence, startNanos + duration.toNanos())));
            }
            for (Future<Histogram> writer : writers) {
                merged.add(writer.get());
            }
        } catch (ExecutionException e) {
            throw new IOException("a write failed: " + e.getCause(), e);
        }
        return new WriteLoad(clients, merged, Duration.ofNanos(System.nanoTime() - startNanos));
    }

    private static Histogram write(ReplicatedStore store, AtomicInteger sequence, long deadline) throws IOException {
        Histogram latencies = new Histogram(SIGNIFICANT_DIGITS);
        try (ReplicatedStore.Client client = store.connect()) {
            for (long now = System.nanoTime(); now < deadline;) {
                client.write(sequence.incrementAndGet());
                long after = System.nanoTime();
                latencies.recordValue(after - now);
                now = after;
            }
        }
        return latencies;
    }

    double writesPerSecond() {
        return latencies.getTotalCount() / (elapsed.toNanos() / NANOS_PER_SECOND);
    }

    /** Adds {@code …writes}, {@code …writes_per_s} and the latencies in milliseconds. */
    public void describe(JsonObject json, String prefix) {
        json.addProperty(prefix + "clients", clients);
        json.addProperty(prefix + "writes", latencies.getTotalCount());
        json.addProperty(prefix + "writes_per_s", rounded(writesPerSecond(), 0));
        json.addProperty(prefix + "p50_ms", millis(50));
        json.addProperty(prefix + "p99_ms", millis(99));
        json.addProperty(prefix + "max_ms", millis(100));
    }

    @Override
    public String toString() {
        return clients + (clients == 1 ? " client: " : " clients: ") + rounded(writesPerSecond(), 0) + " writes/s, p50 "
                + millis(50) + " ms, p99 " + millis(99) + " ms, max " + millis(100) + " ms";
    }

    private BigDecimal millis(double percentile) {
        return rounded(latencies.getValueAtPercentile(percentile) / NANOS_PER_MILLI, 2);
    }

    private static BigDecimal rounded(double value, int scale) {
        return BigDecimal.valueOf(value).setScale(scale, RoundingMode.HALF_UP);
    }

}
