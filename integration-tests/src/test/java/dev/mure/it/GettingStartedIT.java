package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows a new user's first steps on separate hosts, running the printed commands verbatim. */
@Tag("long")
@Tag("clients")
class GettingStartedIT {

    private final List<MureProcess> processes = new ArrayList<>();
    private TestDirectory directory;
    private NamespaceNetwork network;
    private Path hostsFile;

    @BeforeEach
    void createHosts() throws IOException {
        assumeTrue(NamespaceNetwork.isSupported(), "separate hosts need root and iproute2");
        directory = TestDirectory.create();
        network = NamespaceNetwork.create();
        hostsFile = Files.writeString(directory.path().resolve("hosts"),
                "127.0.0.1 localhost\n" + network.host("first").address() + " mure_manager\n");
    }

    @AfterEach
    void cleanUp() {
        processes.forEach(MureProcess::kill);
        if (network != null) {
            network.close();
            directory.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"'', 10.77.0.1:7370", "--advertise mure_manager, mure_manager:7370"})
    void hostsJoinWithThePrintedCommandsAndRestartWithoutFlags(String flags, String address) {
        start("first", "manager --init --election-timeout 1000 " + flags);
        await("join instructions").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(processes.getFirst()
                        .log()).contains("swarm join-token worker' here").doesNotContain("MURETKN"));

        start("second", joinCommand("manager") + " --election-timeout 1000");
        awaitNodes("first Leader", "second Reachable");
        start("third", joinCommand("worker").replace("--runtime docker", "--runtime process"));
        awaitNodes("first Leader", "second Reachable", "third");
        assertThat(runCli("swarm", "status")).contains(address);

        processes.forEach(MureProcess::terminate);
        start("first", "manager");
        start("second", "manager");
        await("both managers").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(runCli("swarm", "status")).contains("2 of 2 managers online", address));
    }

    /** Returns the join command printed for another host, without the leading {@code mure}. */
    private String joinCommand(String role) {
        return runCli("swarm", "join-token", role).lines().map(String::strip).filter(line -> line.startsWith("mure "))
                .map(line -> line.substring("mure ".length())).findFirst().orElseThrow();
    }

    private void awaitNodes(String... nodes) {
        await(String.join(", ", nodes)).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(runCli("node", "ls", "--format",
                        "{{.Status}} {{.Hostname}} {{.ManagerStatus}}").lines().map(String::strip))
                        .containsExactlyInAnyOrder(
                                Arrays.stream(nodes).map(node -> "Ready " + node).toArray(String[]::new)));
    }

    private String runCli(String... arguments) {
        String socket = "unix://" + directory.subdirectory("first").resolve("mure.sock");
        return MureCli.withoutCluster(directory).run(Stream.concat(Stream.of("--host", socket), Stream.of(arguments))
                .toArray(String[]::new)).out();
    }

    private void start(String node, String arguments) {
        List<String> command = new ArrayList<>(List.of(arguments.strip().split(" ")));
        command.addAll(List.of("--data-dir", directory.subdirectory(node).toString()));
        if (!command.contains("--name") && arguments.contains("--")) {
            command.addAll(List.of("--name", node));
        }
        MureProcess process = MureProcess.on(network.host(node), node, command, hostsFile, directory);
        processes.add(process);
        process.start();
    }
}
