package dev.mure.manager.planning.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.RouteConvergence;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the decisions about node n2, whose agent is older than the previous release. */
class HeldAgentTest {

    private static final int TOO_OLD = FeatureLevel.MINIMUM - 1;

    private static Scenario web() {
        return Scenario.nodes(2).create("v1", 2).settle().agentFeatureLevel("n2", TOO_OLD);
    }

    private static List<Explanation> explain(Scenario web) {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, TOO_OLD})
    void keepsItsTasksAndGetsNoNewOnes(int level) {
        Scenario web = Scenario.nodes(2).create("v1", 2).settle();
        Task running = web.newest(2);

        web.agentFeatureLevel("n2", level).settleFor(60_000).scale(4).settle();

        assertThat(web.tasks(2)).containsExactly(running);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n1 4@n1");
    }

    @ParameterizedTest
    @EnumSource(names = {"ACTIVE", "PAUSE", "DRAIN"})
    void isReportedAsBrokenUntilItIsUpgraded(Node.Availability availability) {
        Scenario web = web().availability("n2", availability).settleFor(10_000);
        assertThat(explain(web)).extracting(Explanation::getName, Explanation::getCause, Explanation::getUrgency)
                .containsExactly(tuple("n2", "older-agent", Urgency.URGENCY_BROKEN));

        assertThat(explain(web.agentFeatureLevel("n2", FeatureLevel.MINIMUM))).isEmpty();
    }

    @Test
    void isOnlyDownOnceItIsSwitchedOff() {
        Scenario web = web().nodeDown("n2").settleFor(10_000);

        assertThat(explain(web)).extracting(Explanation::getCause).containsExactly("node-down");
        assertThat(web.countRunning("v1")).isGreaterThanOrEqualTo(2);
    }

    @Test
    void losesItsTasksToAnUpdateADrainOrAScaleDown() {
        Scenario updated = web().update("v2").settleFor(30_000);
        assertThat(updated.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(updated.placement()).isEqualTo("1@n1 2@n1");

        assertThat(web().availability("n2", Node.Availability.DRAIN).settle().placement()).isEqualTo("1@n1 2@n1");
        assertThat(web().scale(0).settle().countRunning("v1")).isZero();
    }

    @Test
    void anUpdateWithNoOtherNodeStopsNothingAndSaysWhy() {
        Scenario web = web().agentFeatureLevel("n1", TOO_OLD).update("v2").settleFor(30_000);

        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(web.newest(1).getStatus().getError()).contains("n1 is held, because its agent is too old");
    }

    @Test
    void aGlobalServiceIsUpdatedThereAfterTheUpgrade() {
        Scenario web = Scenario.nodes(2).createGlobal("v1").settle().agentFeatureLevel("n2", TOO_OLD).update("v2")
                .settleFor(30_000);
        assertThat(List.of(web.countRunning("v1"), web.countRunning("v2"))).containsExactly(1L, 1L);

        assertThat(web.agentFeatureLevel("n2", FeatureLevel.CURRENT).settleFor(30_000).countRunning("v2")).isEqualTo(2);
    }

    @Test
    void aTaskThatItHasNotPreparedMoves() {
        Scenario web = Scenario.nodes(2).create("v1", 2);
        Task assigned = web.newest(2);

        web.agentFeatureLevel("n2", TOO_OLD).observe(2, TaskState.TASK_STATE_READY);

        assertThat(web.state().task(assigned.getId()).orElseThrow().getDesired().getState())
                .isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(web.placement()).isEqualTo("1@n1 2@n1");
    }

    @Test
    void noStopWaitsForItsRoutes() {
        Scenario web = web().agentFeatureLevel("n1", FeatureLevel.CURRENT).publish(8080).scale(0);
        assertThat(DeferredStops.awaitingRoutes(web.state())).hasSize(2);
        long index = web.state().index();
        RouteConvergence convergence = new RouteConvergence();

        var _ = convergence.check(web.state(), node -> node.getId().equals("n1") ? index : 0, web.now());
        var settled = convergence.check(web.state(), node -> node.getId().equals("n1") ? index : 0, web.now() + 200);

        assertThat(settled.orElseThrow().getIndex())
                .isGreaterThanOrEqualTo(DeferredStops.awaitingRoutes(web.state()).getLast().getLeaving().getVersion());
    }
}
