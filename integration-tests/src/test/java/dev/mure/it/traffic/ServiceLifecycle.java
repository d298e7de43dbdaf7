package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.Session;
import dev.mure.v1.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Takes a service with a published port through the events of its lifecycle, including manager and agent restarts. */
public record ServiceLifecycle(LocalCluster cluster, Program program) {

    private static final String NAME = "web";
    private static final Duration UPDATE_LIMIT = Duration.ofMinutes(2);

    /** The kind of server that the tasks run. */
    public enum Program {
        /** A process on the node. */
        PROCESS("serving:1", "serving:2", 80),
        /** A container, which other nodes reach through an overlay network. */
        CONTAINER("redis:3.0.6", "redis:3.0.7", 6379);

        private final String first;
        private final String second;
        private final int port;

        Program(String first, String second, int port) {
            this.first = first;
            this.second = second;
            this.port = port;
        }
    }

    /** Creates the service, published on port 8080 of every node. */
    public void begin() {
        List<String> create = new ArrayList<>(List.of("service", "create", "--name", NAME, "--replicas", "2",
                "--publish", "8080:" + program.port, "--update-monitor", "1s", "--rollback-monitor", "1s"));
        if (program == Program.CONTAINER) {
            cluster.cli().run("network", "create", "way").succeeded();
            create.addAll(List.of("--network", "way"));
        }
        create.add(program.first);
        cluster.cli().run(create.toArray(String[]::new)).succeeded();
    }

    /**
     * Runs updates in both orders, an update during which the leader is killed, a scale-up and scale-down, a node
     * drain, and a rollback.
     */
    public void goOn() {
        MureCli mure = cluster.cli();
        mure.run("service", "update", "--update-order", "start-first", "--image", program.second, NAME).succeeded();
        mure.run("service", "update", "--update-order", "stop-first", "--image", program.first, NAME).succeeded();
        updateWhileTheLeaderIsKilled(mure);
        mure.run("service", "scale", NAME + "=4").succeeded();
        mure.run("service", "scale", NAME + "=2").succeeded();
        mure.run("node", "update", "--availability", "drain", "--wait", "a1").succeeded();
        mure.run("node", "update", "--availability", "active", "a1").succeeded();
        mure.run("service", "rollback", NAME).succeeded();
    }

    private void updateWhileTheLeaderIsKilled(MureCli mure) {
        ObservedService service = new ObservedService(cluster, NAME);
        Set<String> before = service.tasks().stream().map(Task::getId).collect(Collectors.toSet());
        RunningCli update = mure.start("service", "update", "--image", program.second, "--update-delay", "1s", NAME);
        service.awaitTask("the first new task runs",
                task -> !before.contains(task.getId()) && ObservedService.runs(task));
        ManagerNode killed = cluster.awaitLeader();
        killed.process().kill();
        assertThat(update.await(UPDATE_LIMIT).exitCode()).isZero();
        killed.process().start();
    }

    /** Restarts the agents one at a time, as a rolling upgrade of Mure does. */
    public void startAgentsAnew() {
        for (MureProcess agent : cluster.agents()) {
            Session before = session(agent);
            agent.terminate();
            agent.start();
            await(agent.name() + " is back").atMost(LocalCluster.SETTLE_LIMIT).until(() -> isHeld(before, agent));
        }
        // On a busy host a node may have been marked down in the meantime, so that its tasks are being replaced.
        new ObservedService(cluster, NAME).awaitStops();
    }

    private Session session(MureProcess agent) {
        return cluster.control().nodes().stream().map(NodeView::getNode)
                .filter(node -> node.getName().equals(agent.name())).map(Node::getSession).findFirst().orElseThrow();
    }

    /**
     * Returns true once the agent has a new session. The node's state does not show this: it stays ready during an
     * announced restart.
     */
    private boolean isHeld(Session before, MureProcess agent) {
        Session now = session(agent);
        return !now.getId().equals(before.getId()) && now.getLostClockMillis() == 0;
    }

    /** Removes the service and its network. */
    public void end() {
        cluster.cli().run("service", "rm", NAME).succeeded();
        if (program == Program.CONTAINER) {
            cluster.cli().run("network", "rm", "way").succeeded();
        }
    }
}
