package dev.mure.manager.planning.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the forecast of draining node n1. */
class NodeForecastTest {

    private static NodeForecast drain(Scenario cluster, boolean mayGoOn) {
        return NodeForecast.of(cluster.state(), "n1", List.of(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId("n1").setName("n1").setAvailability(Node.Availability.DRAIN))
                .build()), cluster.now(), () -> mayGoOn);
    }

    private static List<String> fates(Scenario cluster) {
        return drain(cluster, true).departures().stream()
                .map(one -> (one.task().getSlot() + " " + one.fate() + ' ' + one.toNodeId() + one.reason()).strip())
                .sorted()
                .toList();
    }

    @Test
    void tasksGoWhereThePlanSays() {
        Scenario cluster = Scenario.nodes(3).create("v1", 6).settleFor(6_000);
        List<String> planned = fates(cluster);
        assertThat(drain(cluster, true).durationMillis()).isPresent();

        cluster.availability("n1", Node.Availability.DRAIN).settleFor(6_000);
        assertThat(planned).containsExactly("1 MOVES " + cluster.newest(1).getNodeId(),
                "4 MOVES " + cluster.newest(4).getNodeId());
    }

    @Test
    void aRunningJobFinishesFirstAndNobodyKnowsWhen() {
        Scenario cluster = Scenario.nodes(2).createGlobalJob("v1").settle();
        assertThat(fates(cluster)).containsExactly("1 FINISHES");
        assertThat(drain(cluster, true).durationMillis()).isEmpty();
    }

    @Test
    void takesAsLongAsTheStartsOneAfterTheOther() {
        Scenario cluster = Scenario.nodes(2).create("v1", 4).pass(4_000).settle();
        assertThat(drain(cluster, true).durationMillis().orElseThrow()).isBetween(4_000L, 8_000L);
    }

    @Test
    void whatFindsNoOtherNodeStaysAndADeadOneIsNone() {
        Scenario cluster = Scenario.nodes(2).create("v1", 1).settle().nodeDown("n2");
        assertThat(fates(cluster)).singleElement().asString().startsWith("1 STAYS no suitable node");
    }

    @Test
    void whatHasItsDataThereIsStranded() {
        Scenario cluster = Scenario.nodes(2).create("db", 0).update(spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"));
            return spec;
        }).scale(1).settleFor(6_000);
        assertThat(fates(cluster)).singleElement().asString().startsWith("1 STRANDED its data (data) is on n1");
    }

    @Test
    void aGlobalServiceJustEndsThere() {
        assertThat(fates(Scenario.nodes(2).createGlobal("v1").settle())).containsExactly("1 ENDS");
    }

    @Test
    void whatWasNotFollowedToItsEndIsLeftOpen() {
        NodeForecast forecast = drain(Scenario.nodes(2).create("v1", 12).settle(), false);
        assertThat(forecast.durationMillis()).isEmpty();
        assertThat(forecast.departures()).extracting(one -> one.fate().name()).containsOnly("MOVES",
                "FATE_UNSPECIFIED");
    }
}
