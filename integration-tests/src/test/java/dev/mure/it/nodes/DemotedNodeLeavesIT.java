package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code mure swarm leave} on a node whose manager has not yet learned of its demotion. */
@Tag("long")
@Tag("nodes")
class DemotedNodeLeavesIT {

    @AutoClose
    private final ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes());

    @Test
    void nodeLeavesImmediatelyAfterItsDemotion() {
        ManagerNode manager = cluster.startStandby("a1");
        cluster.cli().run("node", "promote", "a1").succeeded();
        await("the promoted manager is ready").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> manager.process().log().contains(") is ready: "));
        MureCli local = cluster.cli("").with("MURE_DATA_DIR", manager.dataDir().toString());

        cluster.cli().run("node", "demote", "a1").succeeded();

        assertThat(local.run("swarm", "leave").succeeded()).isEqualTo("Node left the swarm.\n");
        assertThat(cluster.agent("a1").awaitExit()).as("exit code of the agent").isZero();
        assertThat(manager.process().log()).contains("demoted to worker; manager data archived");
    }
}
