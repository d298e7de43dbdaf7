package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.RolloutState;
import java.time.Duration;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests promotion and demotion of nodes while services run on them. */
@Tag("long")
@Tag("nodes")
class RolesIT {

    private static final int FAILURE = 1;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private final ClusterHarness cluster = SHARED.get();

    @Test
    void promotedWorkerVotesAndTheClusterSurvivesALeaderFailure() {
        ObservedService service = new ObservedService(cluster, "steady");
        cluster.control().create(Specs.service("steady", "redis:3.0.6", 2));
        service.awaitRunning(1, 2);
        Map<String, SortedSet<Long>> running = service.processes();
        ManagerNode standby = cluster.startStandby("a1");
        awaitLog(standby, "standing by until 'mure node promote");

        assertThat(cluster.cli().run("node", "promote", "a1").succeeded())
                .isEqualTo("Node a1 promoted to a manager in the swarm.\n");
        cluster.markPromoted(standby);
        cluster.awaitReady();
        assertThat(role("a1")).isEqualTo("manager");
        assertThat(cluster.cli().run("node", "promote", "a1").succeeded()).isEqualTo("Node a1 is already a manager.\n");
        String firstPeerId = node("a1").getManager().getRaftPeerId();

        ManagerNode dead = cluster.awaitLeader();
        dead.process().kill();
        cluster.awaitLeader();
        cluster.cli().run("service", "update", "--detach", "--label-add", "under=another", "steady").succeeded();
        dead.process().start();
        cluster.awaitReady();

        assertThat(cluster.cli().run("node", "update", "--role", "worker", "a1").succeeded()).isEqualTo("a1\n");
        cluster.markDemoted(standby);
        assertThat(role("a1")).isEqualTo("worker");
        await("the manager is in standby again").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(
                () -> standby.process().log().split("standing by until", -1).length == 3);
        cluster.cli().run("node", "promote", "a1").succeeded();
        cluster.markPromoted(standby);
        cluster.awaitReady();
        assertThat(node("a1").getManager().getRaftPeerId()).as("a new Raft id").isNotEqualTo(firstPeerId);

        cluster.cli().run("node", "demote", "a1").succeeded();
        cluster.markDemoted(standby);
        standby.process().terminate();
        assertThat(standby.process().awaitExit()).as("exit code of the planned stop").isZero();
        cluster.awaitReady();
        assertThat(service.processes()).as("processes of an unchanged service").isEqualTo(running);
        cluster.control().remove("steady");
    }

    @Test
    void leaderDemotedDuringARolloutStaysAWorkerAfterARestart() {
        ObservedService service = new ObservedService(cluster, "rolled");
        var spec = Specs.withDelay(Specs.service("rolled", "redis:3.0.6", 4), 500);
        cluster.control().create(spec);
        service.awaitRunning(1, 4);
        var before = service.tasks();
        ManagerNode leader = cluster.awaitLeader();
        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "while-demoting")) {
            cluster.cli().run("service", "update", "--detach", "--image", "redis:3.0.7", "rolled").succeeded();
            service.awaitTask("the first new task runs",
                    task -> task.getRevision() == 2 && ObservedService.isRunning(task));
            assertThat(cluster.cli().run("node", "demote", leader.name()).succeeded())
                    .isEqualTo("Manager " + leader.name() + " demoted in the swarm.\n");
            writes.assertNoneLost();
        }
        cluster.markDemoted(leader);
        awaitLog(leader, "standing by until");
        service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        service.assertEachSlotReplacedOnce(before, 2);
        assertThat(role(leader.name())).isEqualTo("worker");

        leader.process().kill();
        leader.process().start();
        await("the manager is in standby after a restart").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(
                () -> leader.process().log().split("standing by until", -1).length == 3);
        cluster.cli().run("node", "promote", leader.name()).succeeded();
        cluster.markPromoted(leader);
        cluster.awaitReady();
        cluster.control().remove("rolled");
    }

    @Test
    void managerDemotedWhileDownDetectsItOnRestart() {
        ManagerNode down = cluster.follower();
        down.process().kill();
        await("the manager is reported unreachable").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> !isReachable(down.name()));
        assertThat(cluster.cli().run("node", "demote", down.name()).succeeded()).contains("demoted in the swarm");
        cluster.markDemoted(down);
        down.process().start();
        awaitLog(down, "standing by until");
        cluster.cli().run("node", "promote", down.name()).succeeded();
        cluster.markPromoted(down);
        cluster.awaitReady();
    }

    @Test
    void managerPromotedBeforeSeeingItsDemotionRejoins() {
        ManagerNode paused = cluster.follower();
        String firstPeerId = node(paused.name()).getManager().getRaftPeerId();
        MureCli mure = cluster.cli(cluster.awaitLeader().host());
        paused.process().pause();

        mure.run("node", "demote", paused.name()).succeeded();
        assertThat(mure.run("node", "promote", paused.name()).out()).contains("promoted to a manager");
        paused.process().resume();

        cluster.awaitReady();
        assertThat(node(paused.name()).getManager().getRaftPeerId()).isNotEqualTo(firstPeerId);
    }

    @Test
    void managerNeededForQuorumIsNotDemoted() {
        ManagerNode leader = cluster.awaitLeader();
        ManagerNode dead = cluster.follower();
        dead.process().kill();
        await("the dead manager is reported unreachable").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> !isReachable(dead.name()));
        for (ManagerNode manager : cluster.managers()) {
            if (!manager.equals(dead)) {
                CliResult demotion = cluster.cli().run("node", "demote", manager.name());
                assertThat(demotion.exitCode()).as("%s", demotion).isEqualTo(FAILURE);
                assertThat(demotion.err()).contains("can't remove member from the raft: this would result in a loss of"
                        + " quorum");
                assertThat(role(manager.name())).isEqualTo("manager");
            }
        }
        assertThat(cluster.awaitLeader()).as("the leader after the rejected requests").isEqualTo(leader);
    }

    @Test
    void promotingANodeWithoutAManagerPrintsInstructions() {
        CliResult promotion = cluster.cli().run("node", "promote", "a1");
        assertThat(promotion.out()).isEqualTo("Node a1 promoted to a manager in the swarm.\n");
        assertThat(promotion.err()).contains("no manager has joined from a1 yet", "mure manager --join");
        assertThat(role("a1")).isEqualTo("manager");
        cluster.cli().run("node", "demote", "a1").succeeded();
        assertThat(role("a1")).isEqualTo("worker");
    }

    private boolean isReachable(String name) {
        return cluster.control().nodes().stream()
                .anyMatch(view -> view.getNode().getName().equals(name) && view.getReachable());
    }

    private String role(String name) {
        return cluster.cli().run("node", "inspect", "--format", "{{.Spec.Role}}", name).succeeded().strip();
    }

    private Node node(String name) {
        return cluster.control().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals(name))
                .findAny().orElseThrow();
    }

    private static void awaitLog(ManagerNode manager, String message) {
        await(manager.name() + " says: " + message).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollInterval(Duration.ofMillis(50)).until(() -> manager.process().log().contains(message));
    }
}
