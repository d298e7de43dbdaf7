package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Counts the elections among three idle managers over several minutes; there should be none. With {@code --busy}, one
 * CPU-bound process per processor runs at the same priority as the managers. With {@code --load N}, N
 * such processes run, which creates a load average of N.
 */
final class IdleElectionsBenchmark implements Benchmark {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

    private static final String ELECTIONS = "mure_raft_elections_total";
    private static final String LEADER_CHANGES = "mure_raft_leader_changes_total";

    @Override
    public List<String> options() {
        return List.of("--minutes", "--load");
    }

    @Override
    public List<String> flags() {
        return List.of("--busy");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int minutes = options.number("--minutes", 10);
        boolean busy = options.has("--busy") || options.hasValue("--load");
        int load = busy ? options.number("--load", Runtime.getRuntime().availableProcessors()) : 0;
        JsonObject json = new JsonObject();
        json.addProperty("measured", "elections among 3 idle managers");
        json.addProperty("busy_processes", load);
        json.addProperty("minutes", minutes);
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 0), new AgentRuntime.Processes())) {
            cluster.awaitLeader();
            double electionsBefore = sum(cluster, ELECTIONS);
            double leaderChangesBefore = sum(cluster, LEADER_CHANGES);
            double termBefore = ScrapedMetrics.of(cluster.awaitLeader()).value("mure_raft_term");
            try (BusyProcesses _ = new BusyProcesses(load)) {
                long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
                while (System.nanoTime() < deadline) {
                    Thread.sleep(POLL_INTERVAL);
                    BenchMain.progress((deadline - System.nanoTime()) / 1_000_000_000 + " s left, "
                            + (int) (sum(cluster, ELECTIONS) - electionsBefore) + " elections");
                }
                json.addProperty("load_average",
                        Measurements.rounded(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage()));
            }
            json.addProperty("elections", (int) (sum(cluster, ELECTIONS) - electionsBefore));
            json.addProperty("leader_changes", (int) (sum(cluster, LEADER_CHANGES) - leaderChangesBefore));
            json.addProperty("terms",
                    (int) (ScrapedMetrics.of(cluster.awaitLeader()).value("mure_raft_term") - termBefore));
        }
        return json;
    }

    private static double sum(ClusterHarness cluster, String counter) throws IOException {
        double sum = 0;
        for (ManagerNode manager : cluster.managers()) {
            sum += ScrapedMetrics.of(manager).value(counter);
        }
        return sum;
    }
}
