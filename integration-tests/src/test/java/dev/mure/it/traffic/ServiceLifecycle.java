package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.LabFailure;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.Session;
import dev.mure.v1.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Takes a service that gets traffic through the events of its lifecycle, including manager and agent restarts.
 *
 * @param onStep called with the name of each step as it begins
 */
public record ServiceLifecycle(ClusterHarness cluster, Workload workload, Consumer<String> onStep) {

    private static final String NAME = "web";
    private static final Duration UPDATE_TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    /** The kind of server that the tasks run. */
    public enum Workload {
        /** A process on the node, behind port 8080. */
        PROCESS("serving:1", "serving:2", false, OptionalInt.of(80)),
        /** A container behind port 8080, which other nodes reach through an overlay network. */
        CONTAINER("redis:3.0.6", "redis:3.0.7", true, OptionalInt.of(6379)),
        /** A process behind domains, which keeps its connections alive. */
        HTTPS_PROCESS("web:1", "web:2", false, OptionalInt.empty()),
        /** A container behind domains; the engines need {@link HostImages#createWebServer}. */
        HTTPS_CONTAINER("httpd:1", "httpd:2", true, OptionalInt.empty());

        private final String firstImage;
        private final String secondImage;
        private final boolean container;
        private final OptionalInt publishedTarget;

        Workload(String firstImage, String secondImage, boolean container, OptionalInt publishedTarget) {
            this.firstImage = firstImage;
            this.secondImage = secondImage;
            this.container = container;
            this.publishedTarget = publishedTarget;
        }
    }

    public ServiceLifecycle(ClusterHarness cluster, Workload workload) {
        this(cluster, workload, _ -> {});
    }

    /** Returns one of the service's domains. Every node serves all, but a name per node lets clients choose. */
    static String domain(String node) {
        return node + ".web.test";
    }

    /** Returns a URL that accepts POST requests. */
    public static String url(String node) {
        return "https://" + domain(node) + "/cgi-bin/order";
    }

    /** Creates the service, published on port 8080 of every node, or with a domain for each node. */
    public void create() {
        List<String> arguments = new ArrayList<>(List.of("service", "create", "--name", NAME, "--replicas", "2",
                "--update-monitor", "1s", "--rollback-monitor", "1s"));
        workload.publishedTarget.ifPresentOrElse(target -> arguments.add("--publish=8080:" + target),
                () -> cluster.agents().forEach(
                        agent -> arguments.add("--domain=name=" + domain(agent.name()) + ",target=80,tls=internal")));
        if (workload.container) {
            cluster.cli().run("network", "create", "way").succeeded();
            arguments.addAll(List.of("--network", "way"));
        }
        arguments.add(workload.firstImage);
        cluster.cli().run(arguments.toArray(String[]::new)).succeeded();
    }

    /** Waits until each node serves its domain, and returns the root certificate in PEM. */
    public String awaitDomains(Network network) {
        for (MureProcess agent : cluster.agents()) {
            List<String> command = new ArrayList<>(network.host("visitors").launcher());
            command.addAll(List.of("curl", "--silent", "--show-error", "--fail", "--insecure", "--noproxy", "*",
                    "--connect-to", "::" + network.host(agent.name()).address() + ":", url(agent.name())));
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreException(LabFailure.class)
                    .untilAsserted(() -> assertThat(SystemCommand.run(command)).startsWith("web"));
        }
        return cluster.cli().run("domain", "ca").succeeded();
    }

    /**
     * Runs updates in both orders, an update during which the leader is killed, a scale-up and scale-down, a node
     * drain, and a rollback.
     */
    public void applyChanges() {
        MureCli mure = cluster.cli();
        onStep.accept("start-first update");
        mure.run("service", "update", "--update-order", "start-first", "--image", workload.secondImage, NAME)
                .succeeded();
        onStep.accept("stop-first update");
        mure.run("service", "update", "--update-order", "stop-first", "--image", workload.firstImage, NAME).succeeded();
        onStep.accept("update with a killed leader");
        updateWhileTheLeaderIsKilled(mure);
        onStep.accept("scaling");
        mure.run("service", "scale", NAME + "=4").succeeded();
        mure.run("service", "scale", NAME + "=2").succeeded();
        onStep.accept("drain of a1");
        mure.run("node", "update", "--availability", "drain", "--wait", "a1").succeeded();
        mure.run("node", "update", "--availability", "active", "a1").succeeded();
        onStep.accept("rollback");
        mure.run("service", "rollback", NAME).succeeded();
    }

    private void updateWhileTheLeaderIsKilled(MureCli mure) {
        ObservedService service = new ObservedService(cluster, NAME);
        Set<String> before = service.tasks().stream().map(Task::getId).collect(Collectors.toSet());
        RunningCli update =
                mure.start("service", "update", "--image", workload.secondImage, "--update-delay", "1s", NAME);
        service.awaitTask("the first new task runs",
                task -> !before.contains(task.getId()) && ObservedService.isRunning(task));
        ManagerNode killed = cluster.awaitLeader();
        killed.process().kill();
        assertThat(update.await(UPDATE_TIMEOUT).exitCode()).isZero();
        killed.process().start();
    }

    /** Restarts the agents one at a time, as a rolling upgrade of Mure does. */
    public void restartAgents() {
        for (MureProcess agent : cluster.agents()) {
            Session before = session(agent);
            onStep.accept("stop of " + agent.name());
            agent.terminate();
            onStep.accept("start of " + agent.name());
            agent.start();
            await(agent.name() + " is back").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> hasReconnected(before, agent));
        }
        // On a busy host a node may have been marked down in the meantime, so that its tasks are being replaced.
        new ObservedService(cluster, NAME).awaitStoppedTasksExited();
    }

    private Session session(MureProcess agent) {
        return cluster.control().nodes().stream().map(NodeView::getNode)
                .filter(node -> node.getName().equals(agent.name())).map(Node::getSession).findFirst().orElseThrow();
    }

    /**
     * Returns true once the agent has a new session. The node's state does not show this: it stays ready during an
     * announced restart.
     */
    private boolean hasReconnected(Session before, MureProcess agent) {
        Session current = session(agent);
        return !current.getId().equals(before.getId()) && current.getLostClockMillis() == 0;
    }

    /** Removes the service and its network. */
    public void remove() {
        cluster.cli().run("service", "rm", NAME).succeeded();
        if (workload.container) {
            cluster.cli().run("network", "rm", "way").succeeded();
        }
    }
}
