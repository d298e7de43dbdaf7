package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests which rule keeps an old task. PrimaryOrderTest covers the rules for primaries. */
class SwapGateTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;

    private static Scenario running(int replicas) {
        return Scenario.nodes(3).create("v1", replicas).settleFor(5_000);
    }

    private static Scenario inParallel(Scenario web) {
        return web.updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2)));
    }

    private static void assertKeeps(Scenario web, int slot, SwapGate.Rule rule) {
        assertThat(SwapWait.bySlot(web.state(), web.service(), web.rollout(), web.now())).containsEntry(slot, rule);
        assertThat(web.slot(slot)).contains("v1 running/running");
    }

    @Test
    void aSlotNeedsALaneAndAPreparedTask() {
        Scenario web = running(2).update("v2").observe(2, READY);

        assertKeeps(web, 1, SwapGate.Rule.PREPARATION);
        assertKeeps(web, 2, SwapGate.Rule.LANE);
        assertThat(web.observe(1, READY).slot(1)).startsWith("v1 shutdown/running");
    }

    @Test
    void anAbandonedTaskMustHaveStopped() {
        Scenario web = running(1).update("v2").update("v3").observe(1, READY);

        assertKeeps(web, 1, SwapGate.Rule.EXTRA_TASK);
    }

    @Test
    void stopsInOneStepShareTheBudget() {
        Scenario web = inParallel(running(2)).maxUnavailable(1).update("v2");
        web.atOnce(() -> web.observe(1, READY).observe(2, READY));

        assertKeeps(web, 2, SwapGate.Rule.BUDGET);
    }

    @Test
    void aNewTaskThatFailsItsCheckKeepsTheOtherOldTasks() {
        Scenario web = inParallel(running(2)).update("v2").observe(1, READY);
        web.observe(web.oldest(1), TaskState.TASK_STATE_SHUTDOWN).observe(1, TaskState.TASK_STATE_RUNNING)
                .reportContainer(web.newest(1), container -> container.setProvisionalHealth(ProvisionalHealth.FAILING))
                .observe(2, READY);

        assertKeeps(web, 2, SwapGate.Rule.HEALTH_CHECK);
    }

    @Test
    void aShareStageKeepsTheLastOldTask() {
        Scenario web = running(1).domain().updatePolicy(update -> update.addShares(Share.newBuilder().setPercent(10)))
                .update("v2").settleFor(10_000);

        assertKeeps(web, 1, SwapGate.Rule.SHARE_STAGE);
    }
}
