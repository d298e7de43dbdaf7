package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.client.MureClient;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A manager is started as it was before its last start, and as most of its log has it. The port stands for the version too. */
@Tag("long-3")
class ManagerMovedBackIT {

    /** So many that it is still applying them when it looks how it is listed. */
    private static final int WRITES = 1500;

    @Test
    void theClusterListsItAsItIsNow() {
        try (LocalCluster cluster = LocalCluster.start(ClusterShape.of(3, 0), new AgentRuntime.Processes())) {
            MureClient control = cluster.control();
            IntStream.range(0, WRITES).forEach(i -> control.create(Specs.service("s" + i, "redis:3.0.6", 0)));
            ManagerNode first = cluster.follower();
            first.process().terminate();
            ManagerNode moved = cluster.withGrpcPort(first, FreePorts.next());
            moved.process().start();
            awaitListed(cluster, moved);
            moved.kill();

            ManagerNode back = cluster.withGrpcPort(moved, first.grpcPort());
            back.process().start();

            awaitListed(cluster, back);
        }
    }

    private static void awaitListed(LocalCluster cluster, ManagerNode manager) {
        await().atMost(LocalCluster.SETTLE_LIMIT).ignoreExceptions()
                .untilAsserted(() -> assertThat(cluster.reader().nodes())
                        .map(NodeView::getNode).map(Node::getManager).map(ManagerRole::getGrpcAddress)
                        .contains(manager.address()));
    }
}
