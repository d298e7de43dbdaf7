package dev.mure.it.bench.everyday;

import com.google.gson.JsonObject;
import dev.mure.it.bench.Measurements;
import dev.mure.lab.SystemCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/** Writes to a task's output while a command follows it, and measures how late the lines arrive. */
final class LogFollower {

    private static final int SECONDS = 5;
    private static final int SINGLE_LINES = 10;
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

    private final Path pipe;
    private final int linesPerSecond;
    private final JsonObject delays = new JsonObject();

    LogFollower(Path directory, int linesPerSecond) {
        this.linesPerSecond = linesPerSecond;
        pipe = directory.resolve("follower-" + linesPerSecond);
        SystemCommand.run(List.of("mkfifo", pipe.toString()));
    }

    /** Returns the delays in each contender's last run. */
    JsonObject delays() {
        return delays;
    }

    /** The result is the number of lines that arrived. The command ends because its pipe is closed. */
    Cost run(String name, Meter meter, String command, Path taskOutput) throws IOException {
        CompletableFuture<Void> following = new CompletableFuture<>();
        CompletableFuture<Void> ended = new CompletableFuture<>();
        CompletableFuture<Integer> lines = CompletableFuture.supplyAsync(() -> read(name, following), THREADS);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(taskOutput, following, ended), THREADS);
        Cost cost;
        try {
            cost = meter.run(command + " >" + pipe + " || true");
        } finally {
            following.complete(null);
            ended.complete(null);
            writer.join();
        }
        return cost.withResult(lines.join().toString());
    }

    private void write(Path taskOutput, CompletableFuture<Void> following, CompletableFuture<Void> ended) {
        try (OutputStream out = Files.newOutputStream(taskOutput, StandardOpenOption.WRITE)) {
            while (!following.isDone()) {
                writeAndPause(out, "start");
            }
            long start = System.nanoTime();
            for (long i = 0; i < (long) SECONDS * linesPerSecond; i++) {
                LockSupport.parkNanos(start + i * 1_000_000_000 / linesPerSecond - System.nanoTime());
                write(out, "busy");
            }
            LockSupport.parkNanos(PAUSE.toNanos());
            for (int i = 0; i < SINGLE_LINES; i++) {
                writeAndPause(out, "single");
            }
            while (!ended.isDone()) {
                writeAndPause(out, "end");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void writeAndPause(OutputStream out, String kind) throws IOException {
        write(out, kind);
        LockSupport.parkNanos(PAUSE.toNanos());
    }

    private static void write(OutputStream out, String kind) throws IOException {
        out.write(("x".repeat(75) + " " + kind + " " + System.nanoTime() + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    private int read(String name, CompletableFuture<Void> following) {
        Measurements busy = new Measurements();
        Measurements single = new Measurements();
        int count = 0;
        try (BufferedReader in = Files.newBufferedReader(pipe)) {
            for (String line = in.readLine(); line != null && !line.contains(" end "); line = in.readLine()) {
                following.complete(null);
                if (!line.contains(" start ")) {
                    long writtenAt = Long.parseLong(line.substring(line.lastIndexOf(' ') + 1));
                    (line.contains(" busy ") ? busy : single).add((System.nanoTime() - writtenAt) / 1e6);
                    count++;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        JsonObject json = new JsonObject();
        json.addProperty("single_median_ms", Measurements.rounded(single.median()));
        json.addProperty("single_max_ms", Measurements.rounded(single.max()));
        json.addProperty("busy_median_ms", Measurements.rounded(busy.median()));
        json.addProperty("busy_p99_ms", Measurements.rounded(busy.quantile(0.99)));
        delays.add(name, json);
        return count;
    }
}
