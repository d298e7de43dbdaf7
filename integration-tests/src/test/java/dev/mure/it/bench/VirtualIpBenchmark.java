package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.ObservedService;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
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
    private static final int FIRST_PROXY = 7_000;
    private static final Duration SOON = Duration.ofSeconds(60);

    /** A {@code redis-benchmark} workload and its number of requests per run. */
    private enum Kind {
        KEPT(40_000, "-t ping_mbulk"),
        SINGLE(4_000, "-t ping_mbulk -k 0"),
        LARGE(300, "-t set -d 200000");

        private final int requests;
        private final String options;

        Kind(int requests, String options) {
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
        try (LocalCluster cluster =
                LocalCluster.start(ClusterShape.of(1, 2), hosts.runtime(), hosts.network())) {
            Network.Host caller = hosts.network().host("a1");
            Map<String, Map<String, String>> places = new LinkedHashMap<>();
            cluster.cli().run("network", "create", "shop").succeeded();
            for (String place : List.of("same_node", "other_node")) {
                places.put(place, ways(cluster, place, caller, FIRST_PROXY + places.size()));
            }
            Process haproxy = haproxy(caller, places);
            try {
                places.values().forEach(ways -> ways.values().forEach(address -> awaitAnswer(caller, address)));
                return measure(caller, places, rounds);
            } finally {
                var _ = haproxy.destroyForcibly().onExit().join();
            }
        }
    }

    /** Creates a service with the given placement, and returns the address of its task for each route. */
    private static Map<String, String> ways(LocalCluster cluster, String place, Network.Host caller, int proxy) {
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--name", place, "--network", "shop", "--constraint",
                "node.hostname==" + (place.startsWith("same") ? "a1" : "a2"), "redis:3.0.6").succeeded();
        String virtual = mure.run("network", "inspect", "--verbose", "--format",
                "{{(index .Services \"" + place + "\").VIP}}", "shop").succeeded().strip();
        String own = new ObservedService(cluster, place).awaitTask(place, ObservedService::runs).getAddresses(0)
                .getAddress();
        Map<String, String> ways = new LinkedHashMap<>();
        ways.put("direct", own + ":" + PORT);
        ways.put("haproxy", caller.address() + ":" + proxy);
        ways.put("virtual_ip", virtual + ":" + PORT);
        return ways;
    }

    private static Process haproxy(Network.Host host, Map<String, Map<String, String>> places) throws IOException {
        StringBuilder config = new StringBuilder(
                "defaults\n mode tcp\n timeout connect 5s\n timeout client 60s\n timeout server 60s\n");
        places.forEach((place, ways) -> config.append("listen %s\n bind %s\n server task %s\n"
                .formatted(place, ways.get("haproxy"), ways.get("direct"))));
        Path file = Files.writeString(Files.createTempFile("mure-haproxy", ".cfg"), config);
        file.toFile().deleteOnExit();
        List<String> command = new ArrayList<>(host.launcher());
        command.addAll(List.of("haproxy", "-db", "-f", file.toString()));
        return new ProcessBuilder(command).inheritIO().redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    }

    private static void awaitAnswer(Network.Host caller, String address) {
        await(address).atMost(SOON).ignoreExceptionsInstanceOf(AssertionError.class)
                .until(() -> SystemCommand.run(command(caller, "redis-cli", address, List.of("PING"))), "PONG"::equals);
    }

    private static JsonObject measure(Network.Host caller, Map<String, Map<String, String>> places, int rounds)
            throws IOException {
        Comparison comparison = new Comparison();
        for (Kind kind : Kind.values()) {
            List<String> question = new ArrayList<>(List.of(kind.options.split(" ")));
            question.addAll(List.of("--csv", "-c", "32", "-n", Integer.toString(kind.requests)));
            places.forEach((place, ways) -> ways.forEach((way, address) -> comparison
                    .add(name(kind, place, way), () -> ask(caller, address, question))));
        }
        comparison.take(rounds);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "requests a second to a virtual IP, a task's own address and haproxy");
        comparison.describe(json);
        for (Kind kind : Kind.values()) {
            for (String place : places.keySet()) {
                for (String other : List.of("direct", "haproxy")) {
                    json.addProperty(name(kind, place, "of_" + other),
                            Measurements.rounded(comparison.median(name(kind, place, "virtual_ip"))
                                    / comparison.median(name(kind, place, other))));
                }
            }
        }
        return json;
    }

    private static String name(Kind kind, String place, String way) {
        return kind.name().toLowerCase(Locale.ROOT) + '_' + place + '_' + way;
    }

    /** Runs {@code redis-benchmark} and returns requests per second. */
    private static double ask(Network.Host caller, String address, List<String> question) {
        String last = SystemCommand.run(command(caller, "redis-benchmark", address, question))
                .lines().reduce((_, line) -> line).orElseThrow();
        return Double.parseDouble(last.split(",", -1)[1].replace("\"", ""));
    }

    private static List<String> command(Network.Host caller, String program, String address, List<String> rest) {
        int colon = address.lastIndexOf(':');
        List<String> command = new ArrayList<>(caller.launcher());
        command.addAll(List.of(program, "-h", address.substring(0, colon), "-p", address.substring(colon + 1)));
        command.addAll(rest);
        return command;
    }
}
