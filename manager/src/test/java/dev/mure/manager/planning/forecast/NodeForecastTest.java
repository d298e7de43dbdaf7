package dev.mure.manager.planning.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetManagerRole;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the forecast of draining node n1. */
class NodeForecastTest {

    private static NodeForecast forecastDrain(Scenario cluster, boolean mayContinue) {
        return NodeForecast.of(cluster.state(), "n1", List.of(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId("n1").setName("n1").setAvailability(Node.Availability.DRAIN))
                .build()), cluster.now(), () -> mayContinue);
    }

    private static List<String> outcomes(Scenario cluster) {
        return forecastDrain(cluster, true).departures().stream()
                .map(departure -> (departure.task().getSlot() + " " + departure.fate() + ' ' + departure.toNodeId()
                        + departure.reason()).strip())
                .sorted()
                .toList();
    }

    @Test
    void tasksMoveAsPredicted() {
        Scenario cluster = Scenario.nodes(3).create("v1", 6).settleFor(6_000);
        List<String> predicted = outcomes(cluster);
        assertThat(forecastDrain(cluster, true).durationMillis()).isPresent();

        cluster.availability("n1", Node.Availability.DRAIN).settleFor(6_000);
        assertThat(predicted).containsExactly("1 MOVES " + cluster.newest(1).getNodeId(),
                "4 MOVES " + cluster.newest(4).getNodeId());
    }

    @Test
    void aRunningJobFinishesFirstSoTheDurationIsUnknown() {
        Scenario cluster = Scenario.nodes(2).createGlobalJob("v1").settle();
        assertThat(outcomes(cluster)).containsExactly("1 FINISHES");
        assertThat(forecastDrain(cluster, true).durationMillis()).isEmpty();
    }

    @Test
    void theDurationCoversTheSequentialStarts() {
        Scenario cluster = Scenario.nodes(2).create("v1", 4).advance(4_000).settle();
        assertThat(forecastDrain(cluster, true).durationMillis().orElseThrow()).isBetween(4_000L, 8_000L);
    }

    @Test
    void aTaskStaysIfTheOnlyOtherNodeIsDown() {
        Scenario cluster = Scenario.nodes(2).create("v1", 1).settle().nodeDown("n2");
        assertThat(outcomes(cluster)).singleElement().asString().startsWith("1 STAYS no suitable node");
    }

    @Test
    void aTaskWithDataOnTheNodeIsStranded() {
        Scenario cluster = Scenario.nodes(2).create("db", 0).update(spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"));
            return spec.setPlacement(spec.getPlacementBuilder().setMaxReplicas(1));
        }).scale(1).settleFor(6_000);
        assertThat(outcomes(cluster)).singleElement().asString().startsWith("1 STRANDED its data (data) is on n1");
        assertThat(forecastDrain(cluster, true).stoppedServiceIds()).containsExactly("web");

        cluster.scale(2).settleFor(6_000);
        assertThat(forecastDrain(cluster, true).stoppedServiceIds()).as("n2 runs a replica").isEmpty();
    }

    @Test
    void aGlobalTaskStopsWithoutAReplacement() {
        assertThat(outcomes(Scenario.nodes(2).createGlobal("v1").settle())).containsExactly("1 ENDS");
        assertThat(forecastDrain(Scenario.nodes(1).createGlobal("v1").settle(), true).stoppedServiceIds())
                .containsExactly("web");
    }

    @Test
    void anInterruptedSimulationLeavesOutcomesUnspecified() {
        NodeForecast forecast = forecastDrain(Scenario.nodes(2).create("v1", 12).settle(), false);
        assertThat(forecast.durationMillis()).isEmpty();
        assertThat(forecast.departures()).extracting(departure -> departure.fate().name()).containsOnly("MOVES",
                "FATE_UNSPECIFIED");
    }

    private static List<String> risks(Scenario cluster, String... reachable) {
        return DrainRisks.of(cluster.state(), cluster.state().node("n1").orElseThrow(), forecastDrain(cluster, true),
                List.of(reachable)::contains);
    }

    @Test
    void warnsOfAServiceThatIsAlreadyShortOfTasks() {
        Scenario cluster = Scenario.nodes(3).create("v1", 3).settleFor(6_000);
        assertThat(risks(cluster)).isEmpty();
        assertThat(risks(cluster.nodeDown("n3")))
                .containsExactly("web is already short of tasks (2/3 running), and the drain stops more");
    }

    @Test
    void warnsIfTheManagersCannotSpareTheNode() {
        Scenario cluster = promote(Scenario.nodes(3), "n1");
        assertThat(risks(cluster, "n1"))
                .containsExactly("the managers lose their quorum if n1 goes down: it is the only manager");
        assertThat(risks(promote(cluster, "n2"), "n1", "n2")).hasSize(1);
        assertThat(risks(promote(cluster, "n3"), "n1", "n2"))
                .containsExactly("the managers lose their quorum if n1 goes down: only 1 of 3 would be reachable");
        assertThat(risks(cluster, "n2", "n3")).isEmpty();
    }

    private static Scenario promote(Scenario cluster, String node) {
        return cluster.commit(Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(node)
                .setRole(ManagerRole.newBuilder().setRaftPeerId(node))));
    }
}
