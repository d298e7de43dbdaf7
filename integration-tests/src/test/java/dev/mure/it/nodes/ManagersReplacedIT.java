package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.NodeView;
import java.time.Duration;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests managers that fail permanently and are replaced, and managers that leave. */
@Tag("long")
@Tag("nodes")
class ManagersReplacedIT {

    private static final int FAILURE = 1;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    @Test
    void replacesADeadManagerWhichThenCannotRejoin() {
        ClusterHarness cluster = SHARED.get();
        ObservedService service = new ObservedService(cluster, "stays");
        cluster.control().create(Specs.service("stays", "redis:3.0.6", 2));
        service.awaitRunning(1, 2);
        Map<String, SortedSet<Long>> running = service.processes();
        ManagerNode dead = cluster.awaitLeader();
        String joinAddress = cluster.follower().address();
        dead.process().kill();

        CommandWaits.awaiting("the other managers report it unreachable").untilAsserted(
                () -> assertThat(cluster.cli().run("node", "rm", "--force", dead.name()).succeeded())
                        .isEqualTo(dead.name() + "\n"));
        cluster.untrack(dead);
        cluster.addManager("--join", joinAddress).process().start();

        cluster.awaitReady();
        assertThat(cluster.control().nodes()).extracting(node -> node.getNode().getName()).doesNotContain(dead.name());
        assertThat(cluster.cli().run("swarm", "status").succeeded())
                .contains("3 of 3 managers online, 2 needed: 1 more may fail");
        assertThat(service.processes()).as("processes of an unchanged service").isEqualTo(running);

        dead.process().start();
        assertThat(dead.process().awaitExit()).as("exit code of the removed manager").isNotZero();
        cluster.control().remove("stays");
    }

    @Test
    void leaderLeavesAndRejoinsAsANewManager() {
        ClusterHarness cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        ManagerNode other = cluster.follower();
        String oldPeerId = peerIdOf(cluster, leader);
        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "while-leaving")) {
            assertThat(cluster.cli(leader.host()).run("swarm", "leave").succeeded())
                    .isEqualTo("Node left the swarm.\n");
            assertThat(leader.process().awaitExit()).as("exit code").isZero();
            writes.assertNoneLost();
        }
        assertThat(cluster.control().nodes()).filteredOn(node -> node.getNode().hasManager()).hasSize(2);

        ManagerNode rejoined = cluster.withFlags(leader, "--join", other.address());
        rejoined.process().start();
        cluster.awaitReady();
        assertThat(peerIdOf(cluster, rejoined)).isNotEqualTo(oldPeerId);
    }

    @Test
    void managerNeededForQuorumCannotLeaveOrBeRemoved() {
        ClusterHarness cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        ManagerNode alive = cluster.follower();
        CliResult removal = cluster.cli().run("node", "rm", "--force", alive.name());
        assertThat(removal.exitCode()).isEqualTo(FAILURE);
        assertThat(removal.err())
                .contains("is a cluster manager and is a member of the raft cluster. It must be demoted to"
                        + " worker before removal");
        cluster.managers().stream().filter(manager -> !manager.equals(leader) && !manager.equals(alive))
                .forEach(manager -> manager.process().kill());

        await("the dead manager is reported unreachable").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> cluster.control().nodes().stream().anyMatch(
                        node -> node.getNode().hasManager() && !node.getReachable()));
        for (ManagerNode manager : new ManagerNode[]{alive, leader}) {
            CliResult leaveResult = cluster.cli(manager.host()).run("swarm", "leave");
            assertThat(leaveResult.exitCode()).as("%s", leaveResult).isEqualTo(FAILURE);
            assertThat(leaveResult.err()).contains("this would result in a loss of quorum", "--force");
        }
        CliResult agentRemoval = cluster.cli().run("node", "rm", "a1");
        assertThat(agentRemoval.exitCode()).isEqualTo(FAILURE);
        assertThat(agentRemoval.err()).contains("is not down and can't be removed");
    }

    private static String peerIdOf(ClusterHarness cluster, ManagerNode manager) {
        return cluster.control().nodes().stream().map(NodeView::getNode)
                .filter(node -> node.getName().equals(manager.name()))
                .map(node -> node.getManager().getRaftPeerId()).findAny().orElseThrow();
    }
}
