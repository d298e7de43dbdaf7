package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Node;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests unhealthy tasks that their service keeps. It has three slots, of which one may be out of service. */
class KeptTasksTest {

    private final Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(6_000)
            .taskPolicies(task -> task.setUnhealthyAction(TaskSpec.UnhealthyAction.KEEP));

    private void setUnhealthy(Task task, boolean unhealthy) {
        web.reportContainer(task, container -> container.setUnhealthy(unhealthy));
    }

    private List<Integer> routedSlots() {
        return ServiceRoutes.of(web.state(), "web").orElseThrow().getTargetsList().stream().map(RouteTarget::getSlot)
                .toList();
    }

    @Test
    void aKeptTaskIsOutOfTheRoutesUntilItRecovers() {
        web.domain();
        setUnhealthy(web.oldest(2), true);
        assertThat(routedSlots()).containsExactly(1, 3);
        assertThat(web.advance(600_000).slot(2)).isEqualTo("v1 running/running");

        setUnhealthy(web.oldest(2), false);

        assertThat(routedSlots()).containsExactly(1, 2, 3);
    }

    @Test
    void aKeptTaskKeepsItsName() {
        web.createNetwork("back", "10.0.1.0/24").joinMesh("n1").joinMesh("n2").joinMesh("n3").attachNetworks("back")
                .settleFor(20_000);

        setUnhealthy(web.newest(2), true);

        assertThat(routedSlots()).containsExactly(1, 3);
        assertThat(ServiceRoutes.of(web.state(), "web").orElseThrow().getWithdrawnList()).map(RouteTarget::getTaskId)
                .containsExactly(web.newest(2).getId());
    }

    @Test
    void scalingDownPrefersAKeptTaskToAnEqualOne() {
        setUnhealthy(web.oldest(1), true);

        assertThat(web.scale(2).settle().desiredTasks()).isEqualTo("2 v1 running/running, 3 v1 running/running");
    }

    @Test
    void aKeptTaskHoldsUpADrainUntilItRecovers() {
        setUnhealthy(web.oldest(2), true);

        web.availability(web.oldest(1).getNodeId(), Node.Availability.DRAIN).settle().advance(600_000).settle();
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 ready/ready");

        setUnhealthy(web.oldest(2), false);
        assertThat(web.settle().slot(1)).isEqualTo("v1 shutdown/shutdown, v1 running/running");
    }

    @Test
    void aDrainMovesAKeptTaskThatTakesTheBudgetFromTheOthers() {
        web.availability(web.oldest(1).getNodeId(), Node.Availability.DRAIN);
        setUnhealthy(web.oldest(2), true);

        web.availability(web.oldest(2).getNodeId(), Node.Availability.DRAIN).settle();

        assertThat(List.of(web.slot(1), web.slot(2))).containsOnly("v1 shutdown/shutdown, v1 running/running");
    }

    @Test
    void keptTasksAreReplacedFirstAndBeyondTheBudgetEvenIfOneIsThePrimary() {
        web.maxUnavailable(1).taskPolicies(task -> task.addPrimaryCommand("leads"));
        web.reportContainer(web.oldest(2), container -> container.setPrimary(true).setUnhealthy(true));
        setUnhealthy(web.oldest(3), true);

        web.update("v2").runAgentSteps(1);
        assertThat(web.oldest(2).getDesired().getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);

        assertThat(web.settle().desiredTasks())
                .matches("1 v1 running/running.*, 2 v2 running/running, 3 v2 running/running");
        assertThat(web.settleFor(20_000).update()).startsWith("completed");
    }

    @Test
    void aSlotThatWaitsForTheBudgetGivesItsLaneToAKeptTask() {
        web.update("v2");

        setUnhealthy(web.oldest(3), true);

        assertThat(web.settle().desiredTasks()).startsWith("1 v1 running/running").endsWith("3 v2 running/running");
        assertThat(web.settleFor(20_000).update()).startsWith("completed");
    }

    @Test
    void aKeptTaskDoesNotHoldUpAResumedUpdate() {
        web.update("v2").observe(1, TaskState.TASK_STATE_REJECTED);
        setUnhealthy(web.oldest(3), true);

        web.resume();

        assertThat(web.settleFor(30_000).update()).startsWith("completed");
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST"})
    void aNewTaskThatBecomesUnhealthyFailsTheUpdate(UpdateConfig.Order order) {
        web.updatePolicy(policy -> policy.setOrder(order).setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
        web.update("v2").settle();

        setUnhealthy(web.newest(1), true);

        assertThat(web.settleFor(20_000).update()).startsWith("rollback_completed");
        assertThat(web.rollout().getFailure().getErrorReason().getCode()).isEqualTo(ErrorReason.Code.UNHEALTHY);
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void anUpdateThatContinuesAfterFailuresPassesAKeptNewTaskButIsNotStable() {
        web.updatePolicy(policy -> policy.setFailureAction(UpdateConfig.FailureAction.CONTINUE));
        web.update("v2").settle();

        setUnhealthy(web.newest(1), true);

        assertThat(web.settleFor(30_000).update()).startsWith("completed");
        assertThat(web.state().revision("web", 2).orElseThrow().getStable()).isFalse();
    }
}
