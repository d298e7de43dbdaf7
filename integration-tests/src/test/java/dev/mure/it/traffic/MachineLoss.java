package dev.mure.it.traffic;

import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.https.BackendProgram;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.TreeSet;

/** Takes machines away from a cluster whose service {@code web} keeps its connections alive. */
public record MachineLoss(ClusterHarness cluster, Network network) {

    public static final String DOMAIN = "web.test";
    public static final int PORT = 8080;

    /** Creates the service, and waits until a1 serves it. */
    public void createService(int replicas) throws IOException {
        BackendProgram.addImage(cluster, "backend:1");
        cluster.cli().run("service", "create", "--name", "web", "--replicas", Integer.toString(replicas), "--domain",
                DOMAIN + ":80,tls=off", "--publish", PORT + ":80", "--health-tcp", "80", "backend:1").succeeded();
        try (Visitors warmUp = new Visitors(cluster, network, "a1", DOMAIN)) {
            warmUp.awaitResponses(20);
        }
    }

    /** Drops all packets from and to the node. */
    public void silence(String node) {
        for (MureProcess other : cluster.processes()) {
            if (!other.name().equals(node)) {
                network.separate(node, other.name());
            }
        }
    }

    public void awaitState(String node, NodeState state) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> find(node).getState() == state);
    }

    private Node find(String name) {
        return cluster.control().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals(name))
                .findFirst().orElseThrow();
    }

    /** Restarts an agent with a {@code systemctl} that reports a shutdown, because these hosts have no systemd. */
    public void prepareShutdown(String node) throws IOException {
        Path bin = Files.createDirectories(cluster.directory().resolve("bin"));
        Files.setPosixFilePermissions(Files.writeString(bin.resolve("systemctl"), "#!/bin/sh\necho stopping; exit 1\n"),
                PosixFilePermissions.fromString("rwx------"));
        cluster.agent(node).terminate();
        cluster.withEnvironment(cluster.agent(node), Map.of("PATH", bin + ":" + System.getenv("PATH"))).start();
        cluster.awaitReady();
    }

    /** Follows the order of the units: the agent stops, then the tasks, then the network. */
    public void shutDown(String node) {
        String nodeId = find(node).getId();
        cluster.agent(node).terminate();
        for (Task task : new ObservedService(cluster, "web").tasks()) {
            if (task.getNodeId().equals(nodeId)) {
                cluster.taskProcesses().getOrDefault(task.getId(), new TreeSet<>())
                        .forEach(pid -> ProcessHandle.of(pid).stream().flatMap(ProcessHandle::descendants)
                                .forEach(ProcessHandle::destroy));
            }
        }
        silence(node);
    }
}
