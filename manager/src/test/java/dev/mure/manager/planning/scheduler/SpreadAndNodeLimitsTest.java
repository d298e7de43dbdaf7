package dev.mure.manager.planning.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.v1.DiscreteResource;
import dev.mure.v1.GenericResource;
import dev.mure.v1.NamedResource;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.SpreadOver;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig.Order;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests spread preferences, the limit of replicas per node, and generic resources. */
class SpreadAndNodeLimitsTest {

    private static Scenario scheduled(int nodes, UnaryOperator<TaskSpec.Builder> spec, int replicas) {
        return Scenario.nodes(nodes).create("v1", 0).update(spec).scale(replicas);
    }

    private static UnaryOperator<TaskSpec.Builder> spreadOver(String... labels) {
        return spec -> {
            for (String label : labels) {
                spec.getPlacementBuilder().addPreferences(PlacementPreference.newBuilder()
                        .setSpread(SpreadOver.newBuilder().setSpreadDescriptor("node.labels." + label)));
            }
            return spec;
        };
    }

    private static UnaryOperator<TaskSpec.Builder> maxPerNode(int maxReplicas) {
        return spec -> {
            spec.getPlacementBuilder().setMaxReplicas(maxReplicas);
            return spec;
        };
    }

    private static UnaryOperator<TaskSpec.Builder> gpus(int count) {
        return spec -> {
            spec.getResourcesBuilder().getReservationsBuilder().addGenericResources(GenericResource.newBuilder()
                    .setDiscreteResourceSpec(DiscreteResource.newBuilder().setKind("gpu").setValue(count)));
            return spec;
        };
    }

    private static GenericResource gpu(String name) {
        return GenericResource.newBuilder()
                .setNamedResourceSpec(NamedResource.newBuilder().setKind("gpu").setValue(name))
                .build();
    }

    /** Without the preference, n3 would get one of the four tasks. */
    @Test
    void spreadsEvenlyOverGroupsRegardlessOfTheirSize() {
        Scenario web = Scenario.nodes(3).zone("n1", "a").zone("n2", "a").zone("n3", "b").create("v1", 0)
                .update(spreadOver("zone")).scale(4);
        assertThat(web.placement().split(" ")).filteredOn(assignment -> assignment.endsWith("@n3")).hasSize(2);
        web.settleFor(6_000).update("v2").settleFor(60_000);
        assertThat(web.countRunning("v2")).isEqualTo(4);
        assertThat(web.placement().split(" ")).filteredOn(assignment -> assignment.endsWith("@n3")).hasSize(2);
    }

    @Test
    void nodesWithoutTheLabelFormAGroup() {
        Scenario web =
                Scenario.nodes(3).zone("n1", "a").zone("n2", "a").create("v1", 0).update(spreadOver("zone")).scale(2);
        assertThat(web.placement()).contains("@n3");
    }

    @Test
    void enforcesMaxReplicasPerNode() {
        Scenario web = scheduled(2, maxPerNode(1), 3).settleFor(6_000);
        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(web.newest(3).getStatus().getError())
                .isEqualTo("no suitable node (max replicas per node limit exceed on 2 nodes)");
        web.scale(2).update("v2").settleFor(60_000);
        assertThat(web.countRunning("v2")).isEqualTo(2);
    }

    @Test
    void autoOrderStopsFirstWhenMaxReplicasPreventsOverlap() {
        Scenario web =
                scheduled(1, maxPerNode(1), 1).updatePolicy(update -> update.setOrder(Order.AUTO)).settleFor(6_000);
        web.update("v2").settleFor(20_000);
        assertThat(web.countRunning("v2")).isEqualTo(1);
    }

    @Test
    void assignsDistinctNamedResourcesAndExportsThemAsEnv() {
        Scenario web =
                Scenario.nodes(1).declareResources("n1", gpu("A"), gpu("B")).create("v1", 0).update(gpus(1)).scale(3)
                        .settleFor(6_000);
        assertThat(List.of(web.newest(1), web.newest(2))).flatExtracting(Task::getGenericResourcesList)
                .containsExactlyInAnyOrder(gpu("A"), gpu("B"));
        assertThat(ExpandedSpec.of(web.state(), web.newest(1)).getContainer().getEnvList())
                .containsAnyOf("DOCKER_RESOURCE_GPU=A", "DOCKER_RESOURCE_GPU=B");
        assertThat(web.newest(3).getStatus().getError())
                .isEqualTo("no suitable node (insufficient resources on 1 node): needs 1 gpu");

        web.scale(2).update("v2").settleFor(60_000);
        assertThat(web.countRunning("v2")).isEqualTo(2);
        assertThat(List.of(web.newest(1), web.newest(2))).flatExtracting(Task::getGenericResourcesList)
                .containsExactlyInAnyOrder(gpu("A"), gpu("B"));
    }

    @Test
    void countsDiscreteResources() {
        Scenario web = Scenario.nodes(1).declareResources("n1", GenericResource.newBuilder()
                .setDiscreteResourceSpec(DiscreteResource.newBuilder().setKind("gpu").setValue(5)).build())
                .create("v1", 0).update(gpus(2)).scale(3).settle();
        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(ExpandedSpec.of(web.state(), web.newest(1)).getContainer().getEnvList())
                .contains("DOCKER_RESOURCE_GPU=2");
    }
}
