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

/** All that happens to a service with a published port in its life, its managers and agents included. */
public record ServiceLifecycle(LocalCluster cluster, Program program) {

    private static final String NAME = "web";
    private static final Duration UPDATE_LIMIT = Duration.ofMinutes(2);

    /** What serves. */
    public enum Program {
        /** A process of the node. */
        PROCESS("serving:1", "serving:2", 80),
        /** In a container, which other nodes reach in a network. */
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

    /** It answers on port 8080 of every node. */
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

    /** Updates in both orders, one without its leader, more and fewer tasks, a drained node, a way back. */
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

    /** As when Mure itself is upgraded on one node after the other. */
    public void startAgentsAnew() {
        for (MureProcess agent : cluster.agents()) {
            Session before = session(agent);
            agent.terminate();
            agent.start();
            await(agent.name() + " is back").atMost(LocalCluster.SETTLE_LIMIT).until(() -> isHeld(before, agent));
        }
        // On a busy machine one may have counted as down meanwhile, and what it ran has successors.
        new ObservedService(cluster, NAME).awaitStops();
    }

    private Session session(MureProcess agent) {
        return cluster.control().nodes().stream().map(NodeView::getNode)
                .filter(node -> node.getName().equals(agent.name())).map(Node::getSession).findFirst().orElseThrow();
    }

    /** Until then the node counts as ready, for it said that it would be away for a moment. */
    private boolean isHeld(Session before, MureProcess agent) {
        Session now = session(agent);
        return !now.getId().equals(before.getId()) && now.getLostClockMillis() == 0;
    }

    /** Leaves nothing of it. */
    public void end() {
        cluster.cli().run("service", "rm", NAME).succeeded();
        if (program == Program.CONTAINER) {
            cluster.cli().run("network", "rm", "way").succeeded();
        }
    }
}
