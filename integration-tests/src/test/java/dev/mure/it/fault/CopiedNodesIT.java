package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.NodeSnapshot;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Restores and clones the machines of nodes. */
@Tag("long")
@Tag("raft")
class CopiedNodesIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private final ClusterHarness cluster = SHARED.get();

    @AfterEach
    void reset() {
        cluster.reset();
    }

    @Test
    void theTasksOfARestoredWorkerAreReplaced() {
        ObservedService web = startService();
        Set<String> before = web.processes().keySet();

        cluster.restore(cluster.snapshot("a1"));

        assertThat(cluster.taskProcesses()).isEmpty();
        web.awaitTask("a new task runs", task -> ObservedService.isRunning(task) && !before.contains(task.getId()));
        assertThat(web.tasks().getFirst().getStatus().getError()).contains("the machine was restarted");
        ObservedService.assertProcessesMatchState(cluster);
    }

    @Test
    void aClonedManagerExitsAsSoonAsItFindsTheOriginal() {
        ManagerNode original = cluster.follower();
        NodeSnapshot snapshot = cluster.snapshot(original.name());

        MureProcess early = cluster.cloneNode(snapshot);
        assertThat(early.awaitExit()).isEqualTo(77);
        assertThat(early.log().lines()).as("nothing else has happened").singleElement().asString()
                .contains("this machine is a clone", original.address());

        original.kill();
        MureProcess late = cluster.cloneNode(snapshot);
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> late.log().contains("is ready"));
        original.process().start();
        assertThat(late.awaitExit()).isEqualTo(77);
        cluster.awaitReady();
        assertThat(original.process().log()).doesNotContain("clone");
    }

    @Test
    void aClonedAgentGetsTheNodeOnlyByCommand() {
        ObservedService web = startService();
        Map<String, SortedSet<Long>> processes = web.processes();
        MureProcess original = cluster.agent("a1");

        MureProcess clone = cluster.cloneNode(cluster.snapshot("a1"));
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> clone.log().contains("ALREADY_EXISTS"));
        String explanation = cluster.cli().run("explain").out();
        assertThat(explanation).contains("its machine was cloned");
        assertThat(cluster.cli(cluster.agentHost("a1-clone")).run("swarm", "leave").err())
                .contains("would make its original leave");

        original.kill();
        clone.terminate();
        int logLength = clone.log().length();
        clone.start();
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> clone.log().substring(logLength).contains("ALREADY_EXISTS"));
        String lostSession = node("a1").getSession().getId();
        original.start();
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> !node("a1").getSession().getId().equals(lostSession));
        assertThat(clone.log()).doesNotContain("Session ");
        assertThat(node("a1").getEnrolment().getRefusedAgentsList()).hasSize(1);

        String advice = Pattern.compile("'mure (node\\s+update\\s+--agent[^']*)'").matcher(explanation).results()
                .findFirst().orElseThrow().group(1);
        cluster.cli().run(advice.split("\\s+")).succeeded();
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> clone.log().contains("Session ") && original.log().contains("ALREADY_EXISTS"));
        web.awaitTask("a new task runs",
                task -> ObservedService.isRunning(task) && !processes.containsKey(task.getId()));

        // Gives the node back, for the other tests.
        cluster.heal();
        cluster.cli().run("node", "update", "--agent", node("a1").getEnrolment().getRefusedAgents(0).getId(), "a1")
                .succeeded();
    }

    private Node node(String name) {
        return cluster.reader().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals(name))
                .findFirst().orElseThrow();
    }

    private ObservedService startService() {
        ObservedService web = new ObservedService(cluster, "web");
        cluster.control().create(Specs.service("web", "steered:1", 1));
        web.awaitRunning(1, 1);
        return web;
    }
}
