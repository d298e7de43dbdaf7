package dev.mure.manager.planning.explain.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.object.CancelVolumeMove;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeMove.Phase;
import dev.mure.v1.VolumeResult;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the explanations and events of moves. */
class MoveCausesTest {

    interface SetUp {
        void apply(MoveScenario cluster) throws RejectedException;
    }

    private static Arguments problem(ProblemKind kind, Urgency urgency, String summary, String command, SetUp setUp) {
        return Arguments.of(kind, urgency, summary, command, setUp);
    }

    static Stream<Arguments> problems() {
        return Stream.of(
                problem(ProblemKind.VOLUME_MOVING, Urgency.URGENCY_NOTE,
                        "volume data is being moved to n2: copying the last changes to n2", "",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.FINISHING)),
                problem(ProblemKind.VOLUME_MOVING, Urgency.URGENCY_NOTE,
                        "volume data is being moved to n2: copying to n2, pass 1 (will retry: no route)", "",
                        cluster -> cluster.moveTo("n2")
                                .report(VolumeResult.newBuilder().setError("no route").setRetryable(true))),
                problem(ProblemKind.VOLUME_MOVING, Urgency.URGENCY_BROKEN,
                        "volume data is being moved to n2: switching to the data on n2 (will retry: n2 is down",
                        "mure volume move --use-outdated data n1",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.SWITCHED).web.nodeDown("n2")),
                problem(ProblemKind.MOVE_CANCELLED, Urgency.URGENCY_WAITS,
                        "the move of volume data to n2 was cancelled: disk full",
                        "mure volume move data n2",
                        cluster -> cluster.moveTo("n2").report(VolumeResult.newBuilder().setError("disk full"))),
                problem(ProblemKind.DATA_ELSEWHERE, Urgency.URGENCY_BROKEN,
                        "its data (data) is on n1, which is drained; 'mure node update --availability active n1' starts"
                                + " it there; 'mure node update --availability drain --move-volumes n1' moves the data",
                        "mure node update --availability active n1",
                        cluster -> cluster.web.availability("n1", Node.Availability.DRAIN).settle()),
                problem(ProblemKind.DATA_ELSEWHERE, Urgency.URGENCY_BROKEN,
                        "its data (data) is on n2, which was removed; 'mure volume move --use-outdated data n1' returns"
                                + " to the outdated copy there; 'mure volume release data'",
                        "mure volume move --use-outdated data n1",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.settle().nodeDown("n2")
                                .removeNode("n2")),
                problem(ProblemKind.VOLUME_OUTDATED, Urgency.URGENCY_BROKEN, "no suitable node",
                        "mure volume rm --outdated data",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.COMPLETED).web
                                .update(spec -> spec.setPlacement(spec.getPlacementBuilder().setMaxReplicas(1)))
                                .settleFor(6_000).availability("n2", Node.Availability.PAUSE)
                                .availability("n3", Node.Availability.PAUSE).scale(2)),
                problem(ProblemKind.VOLUME_REFUSED, Urgency.URGENCY_BROKEN, "", "mure volume release data",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.COMPLETED).refuseStart("has lost its data")),
                problem(ProblemKind.VOLUME_REFUSED, Urgency.URGENCY_BROKEN, "", "mure volume restore data",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.COMPLETED).refuseStart("cannot be checked")),
                problem(ProblemKind.VOLUME_OUTDATED, Urgency.URGENCY_BROKEN, "no suitable node",
                        "mure volume move --use-outdated data n1",
                        cluster -> cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.settle()
                                .availability("n3", Node.Availability.PAUSE).nodeDown("n2").removeNode("n2", true)));
    }

    @Test
    void aDrainOffersAMoveOnlyIfAnotherNodeCanTakeTheData() {
        Scenario web = new MoveScenario().web.availability("n1", Node.Availability.DRAIN).settle();
        assertThat(explain(web).getFirst().getStep())
                .isEqualTo("make n1 active again, or check what a move of the data to n2 would do"
                        + " with 'mure volume move data n2 --plan'");
        assertThat(explain(web).toString()).doesNotContain("release");

        web.nodeDown("n2").nodeDown("n3").settle();
        assertThat(explain(web).toString()).contains("--availability active n1").doesNotContain("move", "release");
    }

    @Test
    void aNodeWithDataIsNotRemovedToEndARemoval() {
        Scenario web = new MoveScenario().web.remove().nodeDown("n1").advance(30_000);
        assertThat(explain(web).getFirst().getCommand()).isEqualTo("systemctl restart mure-agent");
    }

    @Test
    void aStateFromBeforeTheMoveIsLedToTheData() {
        assertThat(explain(new MoveScenario().refuseStart("is outdated").web)).singleElement()
                .extracting(Explanation::getStep).asString().contains("--constraint-add node.hostname==NODE web");
    }

    @ParameterizedTest(name = "{0}: {2}")
    @MethodSource("problems")
    void explains(ProblemKind kind, Urgency urgency, String summary, String command, SetUp setUp) throws Exception {
        MoveScenario cluster = new MoveScenario();
        setUp.apply(cluster);
        assertThat(explain(cluster.web)).singleElement().satisfies(explanation -> {
            assertThat(explanation.getCause()).isEqualTo(kind.code());
            assertThat(explanation.getUrgency()).isEqualTo(urgency);
            assertThat(explanation.getSummary()).startsWith(summary);
            assertThat(explanation.getCommand()).isEqualTo(command);
        });
    }

    @Test
    void aMoveThatEndsAsRequestedIsNoProblemButLeavesEvents() throws Exception {
        MoveScenario cluster = new MoveScenario();
        int earlier = cluster.web.events().size();
        cluster.moveTo("n2").decide(new CancelVolumeMove("data"));
        assertThat(explain(cluster.web)).isEmpty();
        assertThat(explain(cluster.moveTo("n3").runUntil(Phase.COMPLETED).web.settle())).isEmpty();

        List<String> events = cluster.web.events().stream().skip(earlier)
                .filter(event -> event.getType().equals("volume"))
                .map(event -> event.getAttributesList().stream().map(label -> label.getKey() + '=' + label.getValue())
                        .collect(Collectors.joining(" ")))
                .toList();
        assertThat(events).containsExactly("from=n1 move=started name=data to=n2",
                "from=n1 message=a user cancelled it move=cancelled name=data to=n2",
                "from=n1 move=started name=data to=n3", "from=n1 move=completed name=data to=n3");
    }

    private static List<Explanation> explain(Scenario web) {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).of(web.service());
    }
}
