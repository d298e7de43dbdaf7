package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.cluster.TestImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.it.traffic.ServiceLifecycle;
import dev.mure.it.traffic.ServiceLifecycle.Workload;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Network;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Counts failed requests to a published port on three hosts while the service is updated, scaled, drained and rolled
 * back and leaders are killed. With the process runtime, one request in fifty takes a second. With containers, the
 * agents are restarted too. Requires root, to give each node its own network namespace.
 */
final class RequestsBenchmark implements Benchmark {

    private static final List<String> NODES = List.of("a1", "a2", "a3");
    /** Together the clients of all nodes send 500 requests per second. */
    private static final int CLIENTS_PER_NODE = 6;

    @Override
    public List<String> options() {
        return List.of("--rounds", "--runtime");
    }

    @Override
    public JsonObject run(CommandLineOptions options) {
        int rounds = options.number("--rounds", 10);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "failed requests to a published port during cluster changes");
        boolean containers = options.choice("--runtime", "process", "docker").equals("docker");
        EngineHosts hosts = new EngineHosts(NODES.toArray(String[]::new));
        AgentRuntime runtime = containers ? hosts.start() : new AgentRuntime.Processes();
        Network network = containers ? hosts.network() : NamespaceNetwork.create();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 3), runtime, network)) {
            TestImages.addTo(cluster);
            ServiceLifecycle service =
                    new ServiceLifecycle(cluster, containers ? Workload.CONTAINER : Workload.PROCESS);
            service.create();
            long startNanos = System.nanoTime();
            try (RequestLoad load = containers
                    ? RequestLoad.toRedis(network, 8080, NODES, CLIENTS_PER_NODE)
                    : RequestLoad.toHttp(8080, network, NODES, CLIENTS_PER_NODE)) {
                for (int round = 1; round <= rounds; round++) {
                    service.applyChanges();
                    if (containers) {
                        service.restartAgents();
                    }
                    BenchMain.progress("round " + round + " of " + rounds + " after "
                            + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " s");
                }
                RequestLoad.Result result = load.stop();
                json.addProperty("requests", result.sent());
                json.addProperty("lost", result.lost());
                json.addProperty("slowest_ms", result.maxLatencyMillis());
                json.addProperty("took_s", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
                result.losses().forEach(BenchMain::progress);
            }
        }
        return json;
    }
}
