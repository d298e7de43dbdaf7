package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.Network;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ServiceSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A service with a published port, used to check that the tasks that respond through each node match the cluster state.
 * Each node needs its own host.
 */
record PublishedService(ClusterHarness cluster, Network network, ObservedService service) implements AutoCloseable {

    private static final int PORT = 8123;
    private static final int REPLICAS = 3;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    /** Sends enough requests to each address to reach every task, and prints the address with each response. */
    private static final String PROBE_SCRIPT = """
            for $a (@ARGV) {
                for (1..30) {
                    $s = IO::Socket::INET->new(PeerAddr => $a, Timeout => 5) or next;
                    print $s "GET / HTTP/1.1\\r\\n\\r\\n";
                    @l = <$s>;
                    print "$a $l[-1]" if $l[0] =~ / 200 /;
                }
            }
            """;

    static PublishedService start(ClusterHarness cluster, Network network, String name) {
        ServiceSpec.Builder spec = Specs.service(name, "serving:1", REPLICAS).toBuilder();
        spec.getEndpointBuilder().addPorts(IngressPort.newBuilder().setPublishedPort(PORT).setTargetPort(80));
        cluster.control().create(spec.build());
        ObservedService service = new ObservedService(cluster, name);
        service.awaitRunning(1, REPLICAS);
        return new PublishedService(cluster, network, service);
    }

    void assertResponsesMatchState() {
        await("each node forwards to the running tasks").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL_INTERVAL).untilAsserted(() -> {
                    SortedSet<String> runningSlots = service.tasks().stream().filter(ObservedService::isRunning)
                            .map(task -> Integer.toString(task.getSlot()))
                            .collect(Collectors.toCollection(TreeSet::new));
                    List<String> nodes = cluster.agents().stream()
                            .map(agent -> network.host(agent.name()).address() + ":" + PORT).toList();
                    Map<String, SortedSet<String>> respondingSlots = probe(nodes);
                    assertThat(respondingSlots).containsOnlyKeys(nodes);
                    assertThat(respondingSlots.values()).containsOnly(runningSlots);
                });
    }

    private Map<String, SortedSet<String>> probe(List<String> addresses) {
        List<String> command = new ArrayList<>(network.host("visitors").launcher());
        command.addAll(List.of("perl", "-MIO::Socket::INET", "-e", PROBE_SCRIPT));
        command.addAll(addresses);
        try {
            Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return output.lines().map(line -> line.split(" ")).collect(Collectors.groupingBy(fields -> fields[0],
                    TreeMap::new, Collectors.mapping(fields -> fields[1], Collectors.toCollection(TreeSet::new))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        cluster.control().remove(service.name());
    }
}
