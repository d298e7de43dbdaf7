package dev.mure.it.traffic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.docker.HostImages;
import dev.mure.it.fault.FaultRequirement;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the connections through a surviving node to a node that dies, or only seems to. */
@Tag("long")
@Tag("networks")
class DeadNodeIT {

    /** Longer than it takes to find a node dead. */
    private static final Duration OBSERVATION = Duration.ofSeconds(8);
    /** Shorter than any timeout of the proxy or the kernel. */
    private static final Duration END_TIMEOUT = Duration.ofSeconds(45);

    private final List<Process> clients = new ArrayList<>();

    @AfterEach
    void stopClients() {
        clients.forEach(Process::destroy);
    }

    @Test
    void onlyADeadNodeLosesItsConnectionsAndNoGetFails() throws Exception {
        assumeTrue(NamespaceNetwork.isSupported());
        Network network = NamespaceNetwork.create();
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(1, 2), new AgentRuntime.Processes(), network)) {
            MachineLoss loss = new MachineLoss(cluster, network);
            loss.createService(2);
            String domain = "http://" + network.host("a1").address() + ":" + cluster.httpPort();
            String port = "http://" + network.host("a1").address() + ":" + MachineLoss.PORT;
            Path received = Files.createFile(cluster.directory().resolve("received"));
            // Two of each kind, of which round-robin gives one to each node.
            List<Process> posts = List.of(open(network, received, "--data", "x", domain + "/recorded?" + received),
                    open(network, received, "--data", "x", domain + "/recorded?" + received));
            List<Process> connections = List.of(open(network, received, port + "/recorded?" + received),
                    open(network, received, port + "/recorded?" + received));
            List<Process> streams = List.of(curl(network, domain + "/events"), curl(network, domain + "/events"));
            for (Process stream : streams) {
                assertThat(stream.inputReader(UTF_8).readLine()).isEqualTo("data: first");
            }

            cluster.agent("a2").pause();
            network.separate("a2", "m1");
            loss.awaitState("a2", NodeState.NODE_STATE_DOWN);
            await().during(OBSERVATION).atMost(END_TIMEOUT).until(() -> clients.stream().allMatch(Process::isAlive));
            cluster.agent("a2").resume();

            network.separate("a2", "a1");
            for (List<Process> pair : List.of(posts, connections, streams)) {
                await().atMost(END_TIMEOUT).until(() -> pair.stream().filter(Process::isAlive).count() == 1);
            }
            assertThat(Files.readAllLines(received)).containsExactly("POST", "POST", "GET", "GET");

            // Without a quorum, the routes keep the dead task.
            stopClients();
            network.heal();
            cluster.awaitReady();
            // The old tasks never finish the requests above, and would each use up the default drain period.
            cluster.cli().run("service", "update", "--force", "--drain-period", "1s", "web").succeeded();
            try (Visitors visitors = new Visitors(cluster, network, "a1", MachineLoss.DOMAIN)) {
                visitors.awaitResponses(10);
                cluster.manager("m1").kill();
                network.separate("a2", "a1");
                visitors.awaitResponses(150);
                Visitors.Result result = visitors.stop();
                assertThat(result.failed()).isZero();
                assertThat(result.seconds().getFirst()).as("a request went to the dead node").isGreaterThan(2);
            }
        }
    }

    @Test
    void connectionsToAVirtualIpEndUnlessTheTaskIsPinned() {
        assumeTrue(FaultRequirement.RESET.isAvailable(), FaultRequirement.RESET::toString);
        EngineHosts hosts = new EngineHosts("a1", "a2");
        AgentRuntime runtime = hosts.start();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2), runtime, hosts.network())) {
            MureCli cli = cluster.cli();
            cli.run("network", "create", "back").succeeded();
            cli.run("node", "update", "--availability", "pause", "a1").succeeded();
            cli.run("service", "create", "--name", "cache", "--network", "back", "redis:3.0.6").succeeded();
            cli.run("service", "create", "--name", "db", "--network", "back", "--mount", "source=pin,target=/pin",
                    "redis:3.0.6").succeeded();
            cli.run("node", "update", "--availability", "active", "a1").succeeded();
            cli.run("node", "update", "--availability", "pause", "a2").succeeded();
            // These clients only listen, without keep-alive probes, so no reset can answer them.
            HostImages.createBusybox(hosts.engine("a1").api());
            for (String server : List.of("cache", "db")) {
                cli.run("service", "create", "--name", server + "-client", "--network", "back", "bb:1", "/bin/busybox",
                        "sh", "-c", "{ echo monitor; /bin/busybox sleep 600; } | { /bin/busybox nc " + server
                                + " 6379; echo ended; }")
                        .succeeded();
                await().atMost(END_TIMEOUT).until(() -> logOf(cli, server + "-client").contains("OK"));
            }
            ObservedService db = new ObservedService(cluster, "db");
            String dbTask = db.runningTasks(1).getFirst().getId();

            new MachineLoss(cluster, hosts.network()).silence("a2");

            await().atMost(END_TIMEOUT).until(() -> logOf(cli, "cache-client").contains("ended"));
            await().during(Duration.ofSeconds(20)).atMost(END_TIMEOUT).pollInterval(Duration.ofSeconds(2))
                    .until(() -> !logOf(cli, "db-client").contains("ended"));
            hosts.network().heal();
            cluster.awaitReady();
            await().atMost(END_TIMEOUT).until(() -> {
                cli.run("exec", "db", "/usr/bin/redis-cli", "echo", "again");
                return logOf(cli, "db-client").contains("again");
            });
            assertThat(db.tasks()).filteredOn(task -> task.getStatus().getContainer().getStarted())
                    .extracting(Task::getId).containsExactly(dbTask);
        }
    }

    private static String logOf(MureCli cli, String service) {
        return cli.run("service", "logs", service).out();
    }

    /** Starts a request, and waits until a task has it. */
    private Process open(Network network, Path received, String... arguments) throws IOException {
        int before = Files.readAllLines(received).size();
        Process client = curl(network, arguments);
        await().atMost(END_TIMEOUT).until(() -> Files.readAllLines(received).size() > before);
        return client;
    }

    private Process curl(Network network, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(network.host("visitors").launcher());
        command.addAll(List.of("curl", "-sN", "--noproxy", "*", "-H", "Host: " + MachineLoss.DOMAIN));
        command.addAll(List.of(arguments));
        clients.add(new ProcessBuilder(command).start());
        return clients.getLast();
    }
}
