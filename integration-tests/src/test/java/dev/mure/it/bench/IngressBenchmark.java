package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.bench.ingress.Haproxy;
import dev.mure.it.bench.ingress.HttpLoad;
import dev.mure.it.bench.ingress.HttpLoad.Workload;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Compares a published port with HAProxy and with a direct connection, in alternating runs. The target is a task on the
 * node that receives the connection, or a task on another node, in which case both proxies use TLS. Everything runs on
 * loopback; as root, new connections from another host are measured too. Requires {@code haproxy}, {@code wrk} and
 * {@code openssl}.
 */
final class IngressBenchmark implements Benchmark {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Location of a task relative to the node that receives the connection. */
    private enum Placement {
        SAME_NODE, OTHER_NODE
    }

    @Override
    public List<String> options() {
        return List.of("--rounds", "--seconds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        int rounds = options.number("--rounds", 3);
        int seconds = options.number("--seconds", 2);
        JsonObject json = measureOverLoopback(rounds, seconds);
        if (NamespaceNetwork.isSupported()) {
            measureFromAnotherHost(rounds, seconds, json);
        }
        return json;
    }

    private static void measureFromAnotherHost(int rounds, int seconds, JsonObject json) throws IOException {
        NamespaceNetwork network = NamespaceNetwork.create();
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes(), network);
                Haproxy haproxy = Haproxy.prepare(network.host("a1"))) {
            TestImages.addTo(cluster);
            Target target = Target.withFreePorts("near");
            Map<String, Integer> ports = target.routes(haproxy::addLocalRoute).getFirst();
            ports.remove("direct");
            haproxy.start();
            String node = network.host("a1").address();
            target.create(cluster.cli(), node, 1);
            List<String> clientLauncher = network.host("visitor").launcher();
            Comparison comparison = new Comparison();
            ports.forEach((route, port) -> comparison.add("single_requests_s_from_another_host_" + route,
                    () -> HttpLoad.measure(Workload.SINGLE_REQUESTS_S, clientLauncher, node, port, seconds)));
            comparison.measure(rounds);
            comparison.describe(json);
            json.addProperty("single_requests_s_from_another_host_of_haproxy",
                    Measurements.rounded(comparison.median("single_requests_s_from_another_host_mure")
                            / comparison.median("single_requests_s_from_another_host_haproxy")));
        }
    }

    private static JsonObject measureOverLoopback(int rounds, int seconds) throws IOException {
        Network.Host host = new Network.Loopback().host("a1");
        Target local = Target.withFreePorts("near");
        Target remote = Target.withFreePorts("far");
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes());
                Haproxy haproxy = Haproxy.prepare(host)) {
            TestImages.addTo(cluster);
            Map<Placement, List<Map<String, Integer>>> routes = new EnumMap<>(Placement.class);
            routes.put(Placement.SAME_NODE, local.routes(haproxy::addLocalRoute));
            routes.put(Placement.OTHER_NODE, remote.routes(haproxy::addRemoteRoute));
            haproxy.start();
            MureCli mure = cluster.cli();
            local.create(mure, host.address(), 1);
            remote.create(mure, host.address(), 0);
            awaitOpen(local.publishedPorts.getLast());
            awaitOpen(remote.publishedPorts.getLast());
            // The first agent now listens on all published ports. The second service's task goes to the second agent.
            cluster.join("a2");
            mure.run("node", "update", "--availability", "pause", "a1").succeeded();
            mure.run("service", "scale", "far=1").succeeded();
            awaitOpen(remote.taskPorts.getLast());
            awaitOpen(remote.taskPorts.getFirst());
            return measure(routes, rounds, seconds);
        }
    }

    /**
     * A service that sends short responses on its first port and endless responses on its second.
     *
     * @param publishedPorts the ports published on every node
     * @param taskPorts the ports on which the task listens
     */
    private record Target(String name, List<Integer> publishedPorts, List<Integer> taskPorts) {

        static Target withFreePorts(String name) {
            return new Target(name, List.of(FreePorts.next(), FreePorts.next()),
                    List.of(FreePorts.next(), FreePorts.next()));
        }

        void create(MureCli mure, String address, int replicas) {
            mure.run("service", "create", "--name", name, "--replicas", Integer.toString(replicas),
                    "--env", "PORT_80=" + taskPorts.getFirst(), "--env", "PORT_81=" + taskPorts.getLast(),
                    "--publish", address + ":" + publishedPorts.getFirst() + ":80",
                    "--publish", address + ":" + publishedPorts.getLast() + ":81", "fast:1").succeeded();
        }

        /** Returns the port to connect to for each route: one map for short responses and one for endless responses. */
        List<Map<String, Integer>> routes(IntUnaryOperator haproxy) {
            return IntStream.range(0, taskPorts.size()).mapToObj(i -> {
                Map<String, Integer> ports = new LinkedHashMap<>();
                ports.put("direct", taskPorts.get(i));
                ports.put("haproxy", haproxy.applyAsInt(taskPorts.get(i)));
                ports.put("mure", publishedPorts.get(i));
                return ports;
            }).toList();
        }
    }

    private static void awaitOpen(int port) {
        await("port " + port).atMost(TIMEOUT).until(() -> {
            try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
                return true;
            } catch (IOException e) {
                return false;
            }
        });
    }

    private static JsonObject measure(Map<Placement, List<Map<String, Integer>>> routes, int rounds, int seconds)
            throws IOException {
        Comparison comparison = new Comparison();
        for (Workload workload : Workload.values()) {
            routes.forEach((placement, ports) -> ports.get(workload.isDownload() ? 1 : 0)
                    .forEach((route, port) -> comparison
                            .add(resultName(workload, placement, route),
                                    () -> HttpLoad.measure(workload, port, seconds))));
        }
        comparison.measure(rounds);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "a published port compared with haproxy and a direct connection");
        comparison.describe(json);
        for (Workload workload : Workload.values()) {
            for (Placement placement : routes.keySet()) {
                double mure = comparison.median(resultName(workload, placement, "mure"));
                double haproxy = comparison.median(resultName(workload, placement, "haproxy"));
                json.addProperty(resultName(workload, placement, "of_haproxy"),
                        Measurements.rounded(workload.isLowerBetter() ? haproxy / mure : mure / haproxy));
            }
        }
        return json;
    }

    private static String resultName(Workload workload, Placement placement, String route) {
        return (workload + "_" + placement + "_" + route).toLowerCase(Locale.ROOT);
    }
}
