package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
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

    private static final int REPLICAS = 1_000;
    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final Duration LOOK = Duration.ofMillis(20);
    private static final Duration ANSWER = Duration.ofSeconds(2);

    @Override
    public List<String> options() {
        return List.of("--tasks", "--starts");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException {
        int tasks = options.number("--tasks", 100_000);
        int starts = options.number("--starts", 3);
        Measurements ready = new Measurements();
        Measurements written = new Measurements();
        JsonObject json = new JsonObject();
        json.addProperty("measured", "start of 3 managers at once -> all ready, and -> a write acknowledged");
        json.addProperty("tasks", tasks);
        try (LocalCluster cluster = LocalCluster.start(ClusterShape.of(3, 0), new AgentRuntime.Processes())) {
            long begun = System.nanoTime();
            fill(cluster, tasks);
            json.addProperty("made_in_s", Measurements.rounded(secondsSince(begun)));
            for (int i = 1; i <= starts; i++) {
                cluster.managers().forEach(manager -> manager.process().kill());
                begun = System.nanoTime();
                cluster.managers().forEach(manager -> manager.process().start());
                await("every manager is ready", () -> cluster.managers().stream().allMatch(ColdStartBenchmark::ready));
                ready.add(Duration.ofNanos(System.nanoTime() - begun));
                cluster.control().create(Specs.service("written-" + i, "redis:3.0.6", 0));
                written.add(Duration.ofNanos(System.nanoTime() - begun));
                BenchMain.progress("start " + i + " of " + starts + ": ready and written to after "
                        + Measurements.rounded(secondsSince(begun)) + " s");
            }
            ScrapedMetrics leader = ScrapedMetrics.of(cluster.awaitLeader());
            json.addProperty("tasks_held", leader.value("mure_state_objects{kind=\"task\"}"));
            json.addProperty("snapshot_bytes", leader.values().getOrDefault("mure_snapshot_bytes", 0.0));
            json.addProperty("leader_resident_bytes", leader.value("process_resident_memory_bytes"));
        }
        ready.describe(json, "ready_");
        written.describe(json, "written_");
        return json;
    }

    private static void fill(LocalCluster cluster, int tasks) {
        for (int made = 0, service = 1; made < tasks; service++) {
            int replicas = Math.min(REPLICAS, tasks - made);
            cluster.control().create(Specs.service("s" + service, "redis:3.0.6", replicas));
            made += replicas;
            if (service % 10 == 0) {
                BenchMain.progress(made + " tasks asked for");
            }
        }
        await("all tasks are there", () -> held(cluster) >= tasks);
    }

    private static double held(LocalCluster cluster) throws IOException {
        double least = Double.MAX_VALUE;
        for (ManagerNode manager : cluster.managers()) {
            least = Math.min(least, ScrapedMetrics.of(manager).value("mure_state_objects{kind=\"task\"}"));
        }
        return least;
    }

    private interface Condition {
        boolean holds() throws IOException;
    }

    private static void await(String what, Condition condition) {
        Awaitility.await(what).atMost(LIMIT).pollInterval(LOOK).pollDelay(Duration.ZERO).ignoreExceptions()
                .until(condition::holds);
    }

    private static boolean ready(ManagerNode manager) {
        try {
            return manager.api().exchange(Request.get("/health/ready"), ANSWER).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / (double) TimeUnit.SECONDS.toNanos(1);
    }
}
