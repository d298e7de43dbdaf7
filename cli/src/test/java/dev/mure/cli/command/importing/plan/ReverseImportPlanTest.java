package dev.mure.cli.command.importing.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.SpecReader;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.v1.Arrival;
import dev.mure.v1.NodeState;
import dev.mure.v1.ServiceSpec;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the plan that moves services back to the swarm. */
class ReverseImportPlanTest {

    private final ImportFixture fixture = new ImportFixture();

    private ReverseImportPlan plan() {
        return new ReverseImportPlan(fixture.swarm(), fixture.mure(), List.of());
    }

    private PlacementRestorer.Action next() {
        return PlacementRestorer.nextAction(fixture.swarm(), fixture.service(),
                fixture.swarm().tasksOf(fixture.service()));
    }

    @Test
    void targetsTheNodesThatNowHaveTheData() {
        assertThat(plan().steps()).isEmpty();
        fixture.volume("data").parked(false, "s2");
        assertThat(plan().steps().getFirst().getFirst().nodeIds()).containsExactly("s2");
        fixture.imported(Arrival.Phase.DONE, "m3");
        assertThat(plan().steps().getFirst().getFirst().nodeIds()).containsExactly("s3");
        assertThat(plan().findings().blockers(false)).isEmpty();
        assertThat(ReverseImportPlan.unfinishedRollbacks(fixture.swarm(), List.of())).isEmpty();
        assertThat(ReverseImportPlan.unfinishedRollbacks(fixture.parked(true, "s3").swarm(), List.of()))
                .containsExactly("db");
    }

    @Test
    void listsAllBlockers() {
        fixture.volume("data").parked(false, "s2").imported(Arrival.Phase.DONE, "m2", "m3").updated();
        fixture.mureNodes.get(1).setState(NodeState.NODE_STATE_DOWN);
        fixture.swarmNodes.removeLast();
        assertThat(plan().findings().blockers(false)).satisfiesExactly(
                line -> assertThat(line).startsWith("node h2 is down in Mure"),
                line -> assertThat(line).startsWith("db: has to stay on h3"),
                line -> assertThat(line).startsWith("db: was updated in Mure"),
                line -> assertThat(line).startsWith("db: has 2 replicas in Mure"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            s2       | data | 1 node.id==s2, 1
            s3 s1 s2 | data | 1 node.id==s3, 2 node.id!=s2, 3, 3
            s2 s2 s1 | data | 2 node.id==s2, 3 node.id!=s3, 3
            s3 s1    | ''   | 2, 2
            """)
    void allowsNodesOneByOneAndEndsWithTheOriginalSpec(String nodeIds, String volume, String updates)
            throws InvalidFieldException {
        String[] nodes = nodeIds.split(" ");
        JsonObject before = fixture.service("db", nodes).volume(volume).container("OfANewerDocker", "1")
                .set("Spec.TaskTemplate.Placement.Preferences", "[{Spread: {SpreadDescriptor: 'node.labels.zone'}}]")
                .set("Spec.EndpointSpec.Ports", "[{TargetPort: 80, PublishedPort: 8080}]").json().deepCopy();
        fixture.parked(false, nodes).parked(true, nodes);
        for (String expected : updates.split(", ", -1)) {
            fixture.set("Spec", ((PlacementRestorer.Update) next()).spec());
            ServiceSpec spec = SpecReader.readService(fixture.json().getAsJsonObject("Spec")).spec();
            int replicas = spec.getReplicated().getReplicas();
            assertThat((replicas + " " + String.join(" ", spec.getTask().getPlacement().getConstraintsList())).strip())
                    .isEqualTo(expected);
            fixture.tasks("pending", Arrays.copyOf(nodes, replicas));
            assertThat(next()).isInstanceOf(PlacementRestorer.Wait.class);
            fixture.tasks("running", Arrays.copyOf(nodes, replicas));
        }
        assertThat(fixture.json()).isEqualTo(before);
    }

    /** The format must stay readable, because the label remains in the swarm while Mure is upgraded. */
    @Test
    void readsTheOriginalLabelFormat() {
        SwarmService parked = fixture.service("db").set("Spec.Labels", """
                {"mure.parked": '{"Mode":{"Replicated":{"Replicas":2}},\
                "EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8080}]},\
                "Placement":{"Constraints":["node.role==worker"]},"Nodes":"s3,s1","Returning":true}'}""").service();
        assertThat(parked.isReturning()).isTrue();
        assertThat(parked.nodeIds()).containsExactly("s3", "s1");
        assertThat(parked.restoredSpec()).contains("\"Replicas\":2", "8080", "node.role==worker")
                .doesNotContain("mure");
    }

    @Test
    void startsNoTaskWhileAnEarlierOneStillRuns() {
        fixture.volume("data").parked(true, "s2").tasks("running", "s2");
        assertThat(next()).isEqualTo(new PlacementRestorer.Wait("db: its earlier tasks in the swarm have not stopped"));
    }
}
