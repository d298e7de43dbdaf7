package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.client.MureClient;
import dev.mure.it.Specs;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Restarts a manager with the settings from before its previous start, which are also those that most of its log
 * records. The port stands in for the version too.
 */
@Tag("long")
@Tag("nodes")
class ManagerAddressRevertedIT {

    /** Enough writes that the manager is still replaying them when it checks its own entry in the node list. */
    private static final int WRITES = 1500;

    @Test
    void clusterListsTheManagersCurrentAddress() {
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 0), new AgentRuntime.Processes())) {
            MureClient control = cluster.control();
            IntStream.range(0, WRITES).forEach(i -> control.create(Specs.service("s" + i, "redis:3.0.6", 0)));
            ManagerNode original = cluster.follower();
            original.process().terminate();
            ManagerNode moved = cluster.withGrpcPort(original, FreePorts.next());
            moved.process().start();
            awaitListed(cluster, moved);
            moved.kill();

            ManagerNode reverted = cluster.withGrpcPort(moved, original.grpcPort());
            reverted.process().start();

            awaitListed(cluster, reverted);
        }
    }

    private static void awaitListed(ClusterHarness cluster, ManagerNode manager) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions()
                .untilAsserted(() -> assertThat(cluster.reader().nodes())
                        .map(NodeView::getNode).map(Node::getManager).map(ManagerRole::getGrpcAddress)
                        .contains(manager.address()));
    }
}
