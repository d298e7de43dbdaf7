package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.bench.HttpLoad.Kind;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.LocalCluster;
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

    private static final Duration SOON = Duration.ofSeconds(60);

    /** Location of a task relative to the node that receives the connection. */
    private enum Place {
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
        JsonObject json = overLoopback(rounds, seconds);
        if (NamespaceNetwork.isPossible()) {
            fromAnotherHost(rounds, seconds, json);
        }
        return json;
    }

    private static void fromAnotherHost(int rounds, int seconds, JsonObject json) throws IOException {
        NamespaceNetwork network = NamespaceNetwork.create();
        try (LocalCluster cluster = LocalCluster.start(ClusterShape.of(1, 1), new AgentRuntime.Processes(), network);
                Haproxy haproxy = Haproxy.prepare(network.host("a1"))) {
            TestImages.addTo(cluster);
            Target target = Target.ofNew("near");
            Map<String, Integer> ports = target.ways(haproxy::toTask).getFirst();
            ports.remove("direct");
            haproxy.start();
            String node = network.host("a1").address();
            target.create(cluster.cli(), node, 1);
            List<String> visitor = network.host("visitor").launcher();
            Comparison comparison = new Comparison();
            ports.forEach((way, port) -> comparison.add("single_requests_s_from_another_host_" + way,
                    () -> HttpLoad.measure(Kind.SINGLE_REQUESTS_S, visitor, node, port, seconds)));
            comparison.take(rounds);
            comparison.describe(json);
            json.addProperty("single_requests_s_from_another_host_of_haproxy",
                    Measurements.rounded(comparison.median("single_requests_s_from_another_host_mure")
                            / comparison.median("single_requests_s_from_another_host_haproxy")));
        }
    }

    private static JsonObject overLoopback(int rounds, int seconds) throws IOException {
        Network.Host here = new Network.Loopback().host("a1");
        Target near = Target.ofNew("near");
        Target far = Target.ofNew("far");
        try (LocalCluster cluster = LocalCluster.start(ClusterShape.of(1, 1), new AgentRuntime.Processes());
                Haproxy haproxy = Haproxy.prepare(here)) {
            TestImages.addTo(cluster);
            Map<Place, List<Map<String, Integer>>> ways = new EnumMap<>(Place.class);
            ways.put(Place.SAME_NODE, near.ways(haproxy::toTask));
            ways.put(Place.OTHER_NODE, far.ways(haproxy::toOther));
            haproxy.start();
            MureCli mure = cluster.cli();
            near.create(mure, here.address(), 1);
            far.create(mure, here.address(), 0);
            awaitOpen(near.published.getLast());
            awaitOpen(far.published.getLast());
            // The first agent now listens on all published ports. The second service's task goes to the second agent.
            cluster.join("a2");
            mure.run("node", "update", "--availability", "pause", "a1").succeeded();
            mure.run("service", "scale", "far=1").succeeded();
            awaitOpen(far.own.getLast());
            awaitOpen(far.own.getFirst());
            return measure(ways, rounds, seconds);
        }
    }

    /**
     * A service that sends short responses on its first port and endless responses on its second.
     *
     * @param publishedPorts the ports published on every node
     * @param taskPorts the ports on which the task listens
     */
    private record Target(String name, List<Integer> published, List<Integer> own) {

        static Target ofNew(String name) {
            return new Target(name, List.of(FreePorts.next(), FreePorts.next()),
                    List.of(FreePorts.next(), FreePorts.next()));
        }

        void create(MureCli mure, String address, int replicas) {
            mure.run("service", "create", "--name", name, "--replicas", Integer.toString(replicas),
                    "--env", "PORT_80=" + own.getFirst(), "--env", "PORT_81=" + own.getLast(),
                    "--publish", address + ":" + published.getFirst() + ":80",
                    "--publish", address + ":" + published.getLast() + ":81", "fast:1").succeeded();
        }

        /** Returns the port to connect to for each route: one map for short responses and one for endless responses. */
        List<Map<String, Integer>> ways(IntUnaryOperator haproxy) {
            return IntStream.range(0, own.size()).mapToObj(i -> {
                Map<String, Integer> ports = new LinkedHashMap<>();
                ports.put("direct", own.get(i));
                ports.put("haproxy", haproxy.applyAsInt(own.get(i)));
                ports.put("mure", published.get(i));
                return ports;
            }).toList();
        }
    }

    private static void awaitOpen(int port) {
        await("port " + port).atMost(SOON).until(() -> {
            try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
                return true;
            } catch (IOException e) {
                return false;
            }
        });
    }

    private static JsonObject measure(Map<Place, List<Map<String, Integer>>> ways, int rounds, int seconds)
            throws IOException {
        Comparison comparison = new Comparison();
        for (Kind kind : Kind.values()) {
            ways.forEach((place, ports) -> ports.get(kind.isLong() ? 1 : 0).forEach((way, port) -> comparison
                    .add(name(kind, place, way), () -> HttpLoad.measure(kind, port, seconds))));
        }
        comparison.take(rounds);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "a published port beside haproxy and a direct connection");
        comparison.describe(json);
        for (Kind kind : Kind.values()) {
            for (Place place : ways.keySet()) {
                double mure = comparison.median(name(kind, place, "mure"));
                double haproxy = comparison.median(name(kind, place, "haproxy"));
                json.addProperty(name(kind, place, "of_haproxy"),
                        Measurements.rounded(kind.isBetterWhenLess() ? haproxy / mure : mure / haproxy));
            }
        }
        return json;
    }

    private static String name(Kind kind, Place place, String way) {
        return (kind + "_" + place + "_" + way).toLowerCase(Locale.ROOT);
    }
}
