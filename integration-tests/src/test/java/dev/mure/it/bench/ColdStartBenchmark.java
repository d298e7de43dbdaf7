package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * Measures a cold start: all three managers are killed and restarted concurrently, with {@code --tasks} tasks in
 * snapshot and log. Reports the time from process start until every manager is ready, and until a write is
 * acknowledged, which requires the leader to have reconciled the whole state. The tasks belong to unschedulable
 * services with a thousand replicas each.
 */
final class ColdStartBenchmark implements Benchmark {

    private static final int REPLICAS_PER_SERVICE = 1_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    @Override
    public List<String> options() {
        return List.of("--tasks", "--starts");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException {
        int tasks = options.number("--tasks", 100_000);
        int starts = options.number("--starts", 3);
        Measurements timeToReady = new Measurements();
        Measurements timeToWrite = new Measurements();
        JsonObject json = new JsonObject();
        json.addProperty("measured", "concurrent start of 3 managers -> all ready, and -> a write acknowledged");
        json.addProperty("tasks", tasks);
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 0), new AgentRuntime.Processes())) {
            long startNanos = System.nanoTime();
            createTasks(cluster, tasks);
            json.addProperty("made_in_s", Measurements.rounded(secondsSince(startNanos)));
            for (int i = 1; i <= starts; i++) {
                cluster.managers().forEach(manager -> manager.process().kill());
                startNanos = System.nanoTime();
                cluster.managers().forEach(manager -> manager.process().start());
                await("every manager is ready",
                        () -> cluster.managers().stream().allMatch(ColdStartBenchmark::isReady));
                timeToReady.add(Duration.ofNanos(System.nanoTime() - startNanos));
                cluster.control().create(Specs.service("written-" + i, "redis:3.0.6", 0));
                timeToWrite.add(Duration.ofNanos(System.nanoTime() - startNanos));
                BenchMain.progress("start " + i + " of " + starts + ": ready and first write acknowledged after "
                        + Measurements.rounded(secondsSince(startNanos)) + " s");
            }
            ScrapedMetrics leader = ScrapedMetrics.of(cluster.awaitLeader());
            json.addProperty("tasks_held", leader.value("mure_state_objects{kind=\"task\"}"));
            json.addProperty("snapshot_bytes", leader.values().getOrDefault("mure_snapshot_bytes", 0.0));
            json.addProperty("leader_resident_bytes", leader.value("process_resident_memory_bytes"));
        }
        timeToReady.describe(json, "ready_");
        timeToWrite.describe(json, "written_");
        return json;
    }

    private static void createTasks(ClusterHarness cluster, int tasks) {
        for (int created = 0, service = 1; created < tasks; service++) {
            int replicas = Math.min(REPLICAS_PER_SERVICE, tasks - created);
            cluster.control().create(Specs.service("s" + service, "redis:3.0.6", replicas));
            created += replicas;
            if (service % 10 == 0) {
                BenchMain.progress(created + " tasks requested");
            }
        }
        await("all tasks exist", () -> minTaskCount(cluster) >= tasks);
    }

    private static double minTaskCount(ClusterHarness cluster) throws IOException {
        double min = Double.MAX_VALUE;
        for (ManagerNode manager : cluster.managers()) {
            min = Math.min(min, ScrapedMetrics.of(manager).value("mure_state_objects{kind=\"task\"}"));
        }
        return min;
    }

    private interface Condition {
        boolean holds() throws IOException;
    }

    private static void await(String description, Condition condition) {
        Awaitility.await(description).atMost(TIMEOUT).pollInterval(POLL_INTERVAL).pollDelay(Duration.ZERO)
                .ignoreExceptions()
                .until(condition::holds);
    }

    private static boolean isReady(ManagerNode manager) {
        try {
            return manager.api().exchange(Request.get("/health/ready"), REQUEST_TIMEOUT).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / (double) TimeUnit.SECONDS.toNanos(1);
    }
}
