package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.manager.planning.orchestrator.SurplusSlots;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.SlotsText;
import dev.mure.v1.Node;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the nodes of a global service change through its rollout. */
class GlobalPlacementTest {

    private static final String ONLY_N1 = "node.id==n1";

    private final Scenario web = Scenario.nodes(3).createGlobal("v1").settleFor(6_000);

    private List<String> nodes() {
        return web.state().tasks().stream().filter(TaskStates::isRunning).map(Task::getNodeId).sorted().toList();
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, 1", "STOP_FIRST, 0", "START_FIRST, 1", "START_FIRST, 0"})
    void excludedNodesGoLastAndARollbackRefillsThem(UpdateConfig.Order order, int parallelism) {
        web.updatePolicy(policy -> policy.setOrder(order).setParallelism(Share.newBuilder().setCount(parallelism)));

        assertThat(web.constrain("v2", "node.id!=n1").settleFor(60_000).update()).startsWith("completed");
        assertThat(web.stops()).endsWith("n1 update");
        assertThat(nodes()).containsExactly("n2", "n3");

        assertThat(web.rollback().settleFor(60_000).update()).startsWith("rollback_completed");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void aReleaseThatCrashesWithinTheMonitorTimeCostsNoNode() {
        web.updatePolicy(policy -> policy.setMonitor(Durations.fromSeconds(30))).constrain("v2", ONLY_N1)
                .settleFor(25_000)
                .observe(1, TaskState.TASK_STATE_FAILED).settleFor(60_000);

        assertThat(web.update()).startsWith("paused");
        assertThat(web.stops()).containsExactly("n1 update");
    }

    @Test
    void nodesAreGivenUpAtThePaceOfTheUpdate() {
        web.updatePolicy(policy -> policy.setDelay(Durations.fromSeconds(20))).constrain("v1", ONLY_N1)
                .settleFor(19_000);
        assertThat(nodes()).containsExactly("n1", "n3");

        assertThat(web.leaderChange().settleFor(2_000).stops()).containsExactly("n2 update", "n3 update");
    }

    @Test
    void aCanaryGivesUpOneNode() {
        web.updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))).constrain("v1", ONLY_N1)
                .settleFor(60_000);
        assertThat(web.update()).contains("canary of 1 of 2 tasks");
        assertThat(nodes()).containsExactly("n1", "n3");

        assertThat(web.resume().settleFor(20_000).update()).startsWith("completed");
        assertThat(nodes()).containsExactly("n1");
    }

    @Test
    void newNodesAreAddedInTurnAndARollbackGivesThemUp() {
        web.constrain("v1", ONLY_N1).settleFor(30_000)
                .updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1)))
                .constrain("v1").settleFor(60_000);
        assertThat(web.update()).contains("canary of 1 of 2 tasks");
        assertThat(nodes()).containsExactly("n1", "n2");

        assertThat(web.rollback().settleFor(30_000).update()).startsWith("rollback_completed");
        assertThat(nodes()).containsExactly("n1");
    }

    @ParameterizedTest
    @CsvSource({"v2, completed, n2", "crash, paused, n1"})
    void aServiceLeavesItsOnlyNodeOnceItRunsOnTheNext(String image, String outcome, String node) {
        web.constrain("v1", ONLY_N1).settleFor(30_000).constrain(image, "node.id==n2").settleFor(60_000);

        assertThat(web.update()).startsWith(outcome);
        assertThat(nodes()).containsExactly(node);
    }

    @Test
    void noNodeIsGivenUpForOneThatIsDown() {
        web.nodeDown("n1").constrain("v2", ONLY_N1).settleFor(700_000);

        assertThat(web.update()).startsWith("paused").endsWith("no available node meets the placement");
        assertThat(web.stops()).isEmpty();
    }

    @Test
    void aRollbackLeavesTheServiceANode() {
        web.constrain("v1", ONLY_N1).settleFor(30_000).constrain("v2", "node.id==n2").settleFor(30_000).nodeDown("n1")
                .removeNode("n1");

        assertThat(web.rollback().settleFor(700_000).update()).startsWith("rollback_paused");
        assertThat(nodes()).containsExactly("n2");
    }

    @Test
    void aNodeThatJoinsDuringACanaryGetsTheOldRevision() {
        web.updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))).update("v2").settleFor(30_000)
                .availability("n9", Node.Availability.ACTIVE).nodeUp("n9").settleFor(10_000);

        assertThat(web.countRunning("v1")).isEqualTo(3);
        assertThat(web.resume().settleFor(30_000).countRunning("v2")).isEqualTo(4);
    }

    @Test
    void thePlanNamesTheExcludedNodes() {
        web.updatePolicy(policy -> policy.setMonitor(Durations.fromSeconds(30))).constrain("v2", ONLY_N1);

        assertThat(new SurplusSlots(web.state(), web.service()).plan().map(SlotsText::format))
                .contains("the tasks on n3, n2 (excluded by the placement)");
        assertThat(Forecast.of(web.state(), "web", List.of(), web.now(), () -> true).waves())
                .flatMap(Forecast.Wave::moves)
                .map(move -> move.fromNodeId() + '>' + move.toNodeId()).containsExactly("n1>n1", "n2>", "n3>");
    }
}
