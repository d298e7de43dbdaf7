package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.client.MureClient;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ServiceSpec;
import java.time.Duration;
import java.util.List;

/**
 * Measures the time from publishing a port until all nodes accept connections on it, in a cluster with many services
 * that publish ports. Requires root, to give each node its own network namespace.
 */
final class PortChangesBenchmark implements Benchmark {

    private static final int FIRST_PORT = 10_000;
    private static final int FIRST_NEW_PORT = 20_000;

    @Override
    public List<String> options() {
        return List.of("--services", "--changes", "--agents");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        int services = options.number("--services", 1_000);
        int changes = options.number("--changes", 50);
        int agents = options.number("--agents", 3);
        NamespaceNetwork network = NamespaceNetwork.create();
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(1, agents), new AgentRuntime.Processes(), network);
                OpenPortProbe probe = OpenPortProbe.start(network.host("visitors"),
                        cluster.agents().stream().map(agent -> network.host(agent.name()).address()).toList())) {
            MureClient control = cluster.control();
            long startNanos = System.nanoTime();
            for (int i = 0; i < services; i++) {
                String _ = control.create(withPublishedPort(Specs.service("s" + i, "redis:3.0.6", 0), FIRST_PORT + i));
            }
            Duration creationTime = Duration.ofNanos(probe.awaitOpen(FIRST_PORT + services - 1) - startNanos);
            BenchMain.progress(services + " services after " + creationTime.toMillis() + " ms");
            Measurements samples = new Measurements();
            for (int i = 0; i < changes; i++) {
                int port = FIRST_NEW_PORT + i;
                long updateNanos = System.nanoTime();
                var _ = control.update("s" + i * 7 % services, spec -> withPublishedPort(spec, port));
                samples.add(Duration.ofNanos(probe.awaitOpen(port) - updateNanos));
            }
            JsonObject json = new JsonObject();
            json.addProperty("measured", "time from publishing a port until all nodes respond on it");
            json.addProperty("services", services);
            json.addProperty("agents", agents);
            samples.describe(json);
            return json;
        }
    }

    private static ServiceSpec withPublishedPort(ServiceSpec spec, int port) {
        ServiceSpec.Builder builder = spec.toBuilder();
        builder.getEndpointBuilder().addPorts(IngressPort.newBuilder().setTargetPort(80).setPublishedPort(port));
        return builder.build();
    }
}
