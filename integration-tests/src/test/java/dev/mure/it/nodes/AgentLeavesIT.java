package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests nodes that leave through {@code mure swarm leave}, run on the node itself. */
@Tag("long")
@Tag("nodes")
class AgentLeavesIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private final ClusterHarness cluster = SHARED.get();

    @Test
    void agentLeavesItsTasksMoveAndItRejoinsAsANewNode() {
        MureProcess agent =
                cluster.createUntracked("agent", "leaver", List.of("--join", cluster.awaitLeader().address(),
                        "--token", cluster.reader().joinToken(CertificateRole.CERTIFICATE_ROLE_WORKER)));
        agent.start();
        awaitState("leaver", NodeState.NODE_STATE_READY);
        ObservedService service = new ObservedService(cluster, "moves");
        cluster.control().create(Specs.service("moves", "redis:3.0.6", 4));
        service.awaitRunning(1, 4);
        String id = node("leaver").orElseThrow().getId();
        assertThat(service.tasks()).as("tasks on the node").anyMatch(task -> task.getNodeId().equals(id));

        CliResult listing = cluster.cli(cluster.agentHost("leaver")).run("node", "ls");
        assertThat(listing.err()).contains("This node is not a swarm manager.");
        assertThat(cluster.cli(cluster.agentHost("leaver")).run("swarm", "leave").succeeded())
                .isEqualTo("Node left the swarm.\n");
        assertThat(agent.awaitExit()).as("exit code; %s", agent.log()).isZero();
        assertThat(node("leaver").orElseThrow().getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(node("leaver").orElseThrow().getMessage()).isEqualTo("left the swarm");
        service.awaitRunning(1, 4);
        assertThat(service.tasks()).filteredOn(ObservedService::isRunning)
                .noneMatch(task -> task.getNodeId().equals(id));
        ObservedService.assertProcessesMatchState(cluster);

        cluster.cli().run("node", "rm", "leaver").succeeded();
        agent.start();
        awaitState("leaver", NodeState.NODE_STATE_READY);
        assertThat(node("leaver").orElseThrow().getId()).as("a different id").isNotEqualTo(id);
        cluster.control().remove("moves");
        agent.terminate();
        cluster.cli().run("node", "rm", "--force", "leaver").succeeded();
    }

    @Test
    void colocatedAgentReportsAStoppedManagerAndLeavesWithIt() {
        try (ClusterHarness dedicatedCluster = ClusterHarness.start(new ClusterShape(3, 1, true),
                new AgentRuntime.Processes())) {
            ObservedService service = new ObservedService(dedicatedCluster, "moves");
            dedicatedCluster.control().create(Specs.service("moves", "redis:3.0.6", 4));
            service.awaitRunning(1, 4);
            ManagerNode manager = dedicatedCluster.manager("m1");
            manager.process().terminate();
            CliResult stopped = dedicatedCluster.cli(dedicatedCluster.agentHost("m1")).run("service", "ls");
            assertThat(stopped.err())
                    .contains("its manager is not running: mure manager --data-dir " + manager.dataDir());
            assertThat(stopped.exitCode()).isEqualTo(3);
            manager.process().start();
            dedicatedCluster.awaitReady();
            assertThat(dedicatedCluster.cli(manager.host()).run("swarm", "leave").succeeded())
                    .isEqualTo("Node left the swarm.\n");
            assertThat(manager.process().awaitExit()).as("exit code of the manager").isZero();
            assertThat(dedicatedCluster.agent("m1").awaitExit())
                    .as("exit code of the agent; %s", dedicatedCluster.agent("m1").log()).isZero();
            service.awaitRunning(1, 4);
            assertThat(dedicatedCluster.control().nodes()).extracting(NodeView::getNode)
                    .filteredOn(node -> node.getName().equals("m1")).allSatisfy(node -> {
                        assertThat(node.hasManager()).isFalse();
                        assertThat(node.getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
                    });
            ObservedService.assertProcessesMatchState(dedicatedCluster);
        }
    }

    private Optional<Node> node(String name) {
        return cluster.control().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals(name))
                .findAny();
    }

    private void awaitState(String name, NodeState state) {
        await(name + " is " + state).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> node(name).filter(node -> node.getState() == state).isPresent());
    }
}
