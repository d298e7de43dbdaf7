package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Test;

/** Tests the update orders start-first and auto. */
class RolloutOrderTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState SHUTDOWN = TaskState.TASK_STATE_SHUTDOWN;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    private static Scenario startFirst(int replicas) {
        return Scenario.nodes(3)
                .create("v1", replicas)
                .settleFor(5_000)
                .updatePolicy(update -> update.setOrder(Order.START_FIRST));
    }

    @Test
    void theOldTaskStopsWhenTheNewOneIsHealthy() {
        Scenario web = startFirst(3).update("v2");
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 running/assigned");
        web.observe(1, READY);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 running/ready");
        web.observe(1, RUNNING).advance(5_000);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/running");
        web.settleFor(20_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isEqualTo(3);
    }

    @Test
    void aNewTaskThatExitsEarlyNeverStopsTheOldOne() {
        Scenario web =
                startFirst(1).updatePolicy(update -> update.setFailureAction(UpdateConfig.FailureAction.ROLLBACK))
                        .update("v2")
                        .settle();
        web.advance(4_999);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 running/running");
        web.observe(1, FAILED).settleFor(10_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.tasks(1)).as("the old task kept serving").hasSize(2)
                .first()
                .satisfies(old -> assertThat(TaskStates.isLive(old)).isTrue());
    }

    @Test
    void minHealthyAloneDeterminesWhenTheOldTaskStops() {
        Scenario web = startFirst(1).updatePolicy(update -> update.setMinHealthy(Durations.fromSeconds(1)))
                .update("v2")
                .settle();
        web.advance(1_000);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/running");
    }

    @Test
    void noSlotIsEverUnavailable() {
        Scenario web = startFirst(3).update("v2");
        do {
            assertThat(web.countRunning("v1") + web.countRunning("v2")).isBetween(3L, 4L);
        } while (web.stepAgents());
    }

    @Test
    void aFailingNewTaskLeavesTheOldOneRunning() {
        Scenario web = startFirst(3).update("crash").settleFor(30_000);
        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running, 2 v1 running/running, 3 v1 running/running");
        assertThat(web.tasks(1)).as("and is not restarted alongside it").hasSize(2);
    }

    @Test
    void aNewerUpdateLeavesNoThirdTaskInTheSlot() {
        Scenario web = startFirst(2).update("v2").observe(1, READY).update("v3");
        assertThat(web.slot(1)).as("the newest task waits for the stopping task")
                .isEqualTo("v1 running/running, v2 shutdown/ready, v3 ready/assigned");
        web.observe(web.tasks(1).get(1), SHUTDOWN);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 shutdown/shutdown, v3 running/assigned");
        web.settleFor(6_000);
        assertThat(web.countRunning("v3")).isEqualTo(2);
    }

    @Test
    void aRollbackStopsTheNewTaskAndKeepsTheOldOne() {
        Scenario web = startFirst(2).update("v2").observe(1, READY).rollback();
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 shutdown/ready");
        web.settleFor(6_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
    }

    @Test
    void aPauseFinishesASlotWithOverlappingTasks() {
        Scenario web = startFirst(3).update("v2").observe(1, READY);
        web.control(RolloutControl.pause(web.state(), web.service(), web.now())).settleFor(10_000);
        assertThat(web.desiredTasks()).isEqualTo("1 v2 running/running, 2 v1 running/running, 3 v1 running/running");
    }

    @Test
    void aFailureOfTheOldTaskDoesNotAffectTheUpdate() {
        Scenario web = startFirst(2).update("v2").observe(1, READY);
        web.observe(web.oldest(1), FAILED);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v2 running/ready");
        web.settleFor(17_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void autoUsesStartFirstIfThereIsCapacity() {
        Scenario web = Scenario.nodes(3)
                .create("v1", 3)
                .settleFor(5_000)
                .updatePolicy(update -> update.setOrder(Order.AUTO))
                .update("v2");
        assertThat(web.rollout().getSlots(0).getOrder()).isEqualTo(Order.START_FIRST);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 running/assigned");
    }
}
