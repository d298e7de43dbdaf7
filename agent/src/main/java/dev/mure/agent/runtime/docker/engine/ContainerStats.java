package dev.mure.agent.runtime.docker.engine;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.UsageSample.Reading;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.Deadline;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads the resource usage of containers from the engine's stats API. The values match {@code docker stats}, wherever
 * the engine and its cgroups are.
 */
public final class ContainerStats {

    /**
     * Engines before 25 sample all requested containers together once a second, so sequential requests would take a
     * second each.
     */
    private static final int MAX_CONCURRENT_REQUESTS = 256;
    private static final int NOT_FOUND = 404;

    private ContainerStats() {}

    /** Returns the readings that the engine delivered within the timeout. */
    public static UsageSample read(EngineConnection engine, List<ContainerRef> containers, Duration timeout)
            throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        Semaphore permits = new Semaphore(MAX_CONCURRENT_REQUESTS);
        Map<ContainerRef, Future<Optional<Reading>>> futures = new LinkedHashMap<>();
        ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
        try {
            for (ContainerRef container : containers) {
                futures.put(container, executor.submit(() -> {
                    permits.acquire();
                    try {
                        return read(engine, container);
                    } finally {
                        permits.release();
                    }
                }));
            }
            Map<ContainerRef, Reading> readings = new HashMap<>();
            String error = "";
            for (var entry : futures.entrySet()) {
                try {
                    entry.getValue().get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
                            .ifPresent(reading -> readings.put(entry.getKey(), reading));
                } catch (TimeoutException e) {
                    error = "its container engine did not answer in time";
                } catch (ExecutionException e) {
                    error = Objects.toString(Objects.requireNonNullElse(e.getCause(), e).getMessage());
                }
            }
            return new UsageSample(readings, error);
        } finally {
            executor.shutdownNow();
        }
    }

    private static Optional<Reading> read(EngineConnection engine, ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        try {
            // Without one-shot the engine waits for a second sample.
            return parse(engine.stream("stats", Method.GET,
                    "/containers/" + container.id() + "/stats?stream=false&one-shot=true",
                    response -> new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8)));
        } catch (EngineApiException e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Parses a stats response. Returns empty if the container is not running. */
    static Optional<Reading> parse(String json) throws ContainerRuntimeException {
        if (json.isBlank()) {
            return Optional.empty(); // The container was removed during the request.
        }
        try {
            JsonElement stats = JsonParser.parseString(json);
            Instant readAt =
                    field(stats, "read").map(JsonElement::getAsString).map(Instant::parse).orElse(Instant.EPOCH);
            if (!readAt.isAfter(Instant.EPOCH)) {
                return Optional.empty();
            }
            long usage = number(stats, "memory_stats", "usage").orElseThrow(() -> new ContainerRuntimeException(
                    ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "its container engine has no memory cgroup: see the warnings of 'docker info'"));
            // cgroup v1 has both fields, and the second excludes child cgroups.
            long inactiveFile = number(stats, "memory_stats", "stats", "total_inactive_file")
                    .or(() -> number(stats, "memory_stats", "stats", "inactive_file"))
                    .orElse(0L);
            return Optional.of(new Reading(inactiveFile < usage ? usage - inactiveFile : usage,
                    Duration.ofNanos(number(stats, "cpu_stats", "cpu_usage", "total_usage").orElse(0L)),
                    Duration.between(Instant.EPOCH, readAt)));
        } catch (JsonParseException | DateTimeParseException | NumberFormatException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "the stats of its container engine can't be read", e);
        }
    }

    private static Optional<Long> number(JsonElement stats, String... path) {
        return field(stats, path).map(JsonElement::getAsLong).filter(number -> number >= 0);
    }

    private static Optional<JsonElement> field(JsonElement stats, String... path) {
        JsonElement current = stats;
        for (String name : path) {
            if (!(current instanceof JsonObject object) || !object.has(name)) {
                return Optional.empty();
            }
            current = object.get(name);
        }
        return Optional.of(current).filter(JsonElement::isJsonPrimitive);
    }
}
