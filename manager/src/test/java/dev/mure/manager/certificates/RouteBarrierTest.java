package dev.mure.manager.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RouteBarrierTest {

    private final RouteAcks acks = new RouteAcks();

    private void acknowledge(String node, long index) {
        acks.record(ReportRequest.newBuilder()
                .addObserved(NodeObservations.newBuilder().setNodeId(node).setSessionId(node).setRoutesAck(index))
                .build());
    }

    @Test
    void waitsForEveryNodeThatServesDomains() throws InterruptedException {
        DomainFixture cluster = new DomainFixture();
        cluster.addNode("older", NodeMutations.agent());
        cluster.addNode("n1", NodeMutations.agent().setHttpPort(80));
        cluster.addNode("n2", NodeMutations.agent().setHttpPort(80));
        acknowledge("n1", 8);
        acknowledge("n2", 6);
        AtomicInteger checks = new AtomicInteger();

        new RouteBarrier(() -> {
            if (checks.incrementAndGet() == 3) {
                acknowledge("n2", 7);
            }
            return cluster.state();
        }, acks).await(7);

        assertThat(checks).hasValue(3);
    }
}
