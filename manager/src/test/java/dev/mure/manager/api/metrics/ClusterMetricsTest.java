package dev.mure.manager.api.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node.Availability;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ClusterMetricsTest {

    private final Scenario cluster = Scenario.nodes(2);
    private final ScenarioMetrics metrics = new ScenarioMetrics(cluster);

    @Test
    void aNodeThatHasLeftIsNotDown() throws IOException {
        cluster.commit(Mutation.newBuilder().setLeaveNode("n2")).nodeDown("n2");

        assertThat(metrics.scrape()).containsEntry("mure_nodes{state=\"down\"}", 0.0)
                .containsEntry("mure_nodes{state=\"left\"}", 1.0);
        assertThat(metrics.text()).doesNotContain("n2");
    }

    @Test
    void failuresStayCountedAcrossUpdatesAndLeaders() throws IOException {
        cluster.create("v1", 1).settleFor(10_000).crash(1, ErrorReason.Code.OUT_OF_MEMORY).settleFor(20_000);
        cluster.update("v2").settleFor(20_000).leaderChange().crash(1, ErrorReason.Code.CODE_UNSPECIFIED);

        assertThat(metrics.scrape()).containsEntry("mure_service_restarts_total{service=\"web\"}", 2.0)
                .containsEntry("mure_service_oom_kills_total{service=\"web\"}", 1.0);
    }

    @Test
    void aStopFirstReplacementReservesNothingMore() throws IOException {
        cluster.report("n1", node -> node.setNanoCpus(2_000_000_000).setMemoryBytes(1_000)).create("v1", 0)
                .update(spec -> {
                    spec.getResourcesBuilder().getReservationsBuilder().setNanoCpus(500_000_000).setMemoryBytes(600);
                    return spec;
                }).scale(1).settleFor(10_000).update("v2");

        assertThat(cluster.placement()).isEqualTo("1@n1 1@n1");
        assertThat(metrics.scrape()).containsEntry("mure_node_memory_capacity_bytes{node=\"n1\"}", 1_000.0)
                .containsEntry("mure_node_memory_reserved_bytes{node=\"n1\"}", 600.0)
                .containsEntry("mure_node_cpu_capacity_cores{node=\"n1\"}", 2.0)
                .containsEntry("mure_node_cpu_reserved_cores{node=\"n1\"}", 0.5);
    }

    @Test
    void piledReplicasAreNoProblem() throws IOException {
        cluster.availability("n2", Availability.DRAIN).create("v1", 3).settleFor(10_000)
                .availability("n2", Availability.ACTIVE).advance(3_600_000);

        assertThat(new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all())
                .extracting(Explanation::getCause).containsExactly("replicas-not-spread");
        assertThat(metrics.text()).doesNotContain("mure_problems{");
    }
}
