package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.ObservedService;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Compares a virtual IP with the task's own address and with HAProxy, in alternating runs, for a task on the same node
 * and for one on another node. Requires root, {@code haproxy} and {@code redis-benchmark}.
 */
final class VirtualIpBenchmark implements Benchmark {

    private static final int PORT = 6379;
    private static final int FIRST_PROXY_PORT = 7_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** A {@code redis-benchmark} workload and its number of requests per run. */
    private enum Workload {
        KEPT(40_000, "-t ping_mbulk"),
        SINGLE(4_000, "-t ping_mbulk -k 0"),
        LARGE(300, "-t set -d 200000");

        private final int requests;
        private final String options;

        Workload(int requests, String options) {
            this.requests = requests;
            this.options = options;
        }
    }

    @Override
    public List<String> options() {
        return List.of("--rounds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        int rounds = options.number("--rounds", 3);
        EngineHosts hosts = new EngineHosts("a1", "a2");
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(1, 2), hosts.start(), hosts.network())) {
            Network.Host client = hosts.network().host("a1");
            Map<String, Map<String, String>> routesByPlacement = new LinkedHashMap<>();
            cluster.cli().run("network", "create", "shop").succeeded();
            for (String placement : List.of("same_node", "other_node")) {
                routesByPlacement.put(placement,
                        createService(cluster, placement, client, FIRST_PROXY_PORT + routesByPlacement.size()));
            }
            Process haproxy = startHaproxy(client, routesByPlacement);
            try {
                routesByPlacement.values()
                        .forEach(routes -> routes.values().forEach(address -> awaitPong(client, address)));
                return measure(client, routesByPlacement, rounds);
            } finally {
                var _ = haproxy.destroyForcibly().onExit().join();
            }
        }
    }

    /** Creates a service with the given placement, and returns the address of its task for each route. */
    private static Map<String, String> createService(ClusterHarness cluster, String placement, Network.Host client,
            int proxyPort) {
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--name", placement, "--network", "shop", "--constraint",
                "node.hostname==" + (placement.startsWith("same") ? "a1" : "a2"), "redis:3.0.6").succeeded();
        String virtualIp = mure.run("network", "inspect", "--verbose", "--format",
                "{{(index .Services \"" + placement + "\").VIP}}", "shop").succeeded().strip();
        String taskAddress =
                new ObservedService(cluster, placement).awaitTask(placement, ObservedService::isRunning).getAddresses(0)
                        .getAddress();
        Map<String, String> routes = new LinkedHashMap<>();
        routes.put("direct", taskAddress + ":" + PORT);
        routes.put("haproxy", client.address() + ":" + proxyPort);
        routes.put("virtual_ip", virtualIp + ":" + PORT);
        return routes;
    }

    private static Process startHaproxy(Network.Host host, Map<String, Map<String, String>> routesByPlacement)
            throws IOException {
        StringBuilder config = new StringBuilder(
                "defaults\n mode tcp\n timeout connect 5s\n timeout client 60s\n timeout server 60s\n");
        routesByPlacement.forEach((placement, routes) -> config.append("listen %s\n bind %s\n server task %s\n"
                .formatted(placement, routes.get("haproxy"), routes.get("direct"))));
        Path file = Files.writeString(Files.createTempFile("mure-haproxy", ".cfg"), config);
        file.toFile().deleteOnExit();
        List<String> command = new ArrayList<>(host.launcher());
        command.addAll(List.of("haproxy", "-db", "-f", file.toString()));
        return new ProcessBuilder(command).inheritIO().redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    }

    private static void awaitPong(Network.Host client, String address) {
        await(address).atMost(TIMEOUT).ignoreExceptionsInstanceOf(AssertionError.class)
                .until(() -> SystemCommand.run(command(client, "redis-cli", address, List.of("PING"))), "PONG"::equals);
    }

    private static JsonObject measure(Network.Host client, Map<String, Map<String, String>> routesByPlacement,
            int rounds)
            throws IOException {
        Comparison comparison = new Comparison();
        for (Workload workload : Workload.values()) {
            List<String> arguments = new ArrayList<>(List.of(workload.options.split(" ")));
            arguments.addAll(List.of("--csv", "-c", "32", "-n", Integer.toString(workload.requests)));
            routesByPlacement.forEach((placement, routes) -> routes.forEach((route, address) -> comparison
                    .add(resultName(workload, placement, route), () -> runRedisBenchmark(client, address, arguments))));
        }
        comparison.measure(rounds);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "requests per second to a virtual IP, a task's own address and haproxy");
        comparison.describe(json);
        for (Workload workload : Workload.values()) {
            for (String placement : routesByPlacement.keySet()) {
                for (String baseline : List.of("direct", "haproxy")) {
                    json.addProperty(resultName(workload, placement, "of_" + baseline),
                            Measurements.rounded(comparison.median(resultName(workload, placement, "virtual_ip"))
                                    / comparison.median(resultName(workload, placement, baseline))));
                }
            }
        }
        return json;
    }

    private static String resultName(Workload workload, String placement, String route) {
        return workload.name().toLowerCase(Locale.ROOT) + '_' + placement + '_' + route;
    }

    /** Runs {@code redis-benchmark} and returns requests per second. */
    private static double runRedisBenchmark(Network.Host client, String address, List<String> arguments) {
        String lastLine = SystemCommand.run(command(client, "redis-benchmark", address, arguments))
                .lines().reduce((_, line) -> line).orElseThrow();
        return Double.parseDouble(lastLine.split(",", -1)[1].replace("\"", ""));
    }

    private static List<String> command(Network.Host client, String program, String address, List<String> arguments) {
        int colon = address.lastIndexOf(':');
        List<String> command = new ArrayList<>(client.launcher());
        command.addAll(List.of(program, "-h", address.substring(0, colon), "-p", address.substring(colon + 1)));
        command.addAll(arguments);
        return command;
    }
}
