package dev.mure.manager.planning.rollout;

import static dev.mure.v1.TaskState.TASK_STATE_FAILED;
import static dev.mure.v1.TaskState.TASK_STATE_ORPHANED;
import static dev.mure.v1.TaskState.TASK_STATE_PREPARING;
import static dev.mure.v1.TaskState.TASK_STATE_READY;
import static dev.mure.v1.TaskState.TASK_STATE_REJECTED;
import static dev.mure.v1.TaskState.TASK_STATE_SHUTDOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.FailureKind;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Test;

/** Tests when a slot's old task stops and its new task starts, where several slots or events compete. */
class SlotSwapsTest {

    private static Scenario running(String image, int replicas, Order order, int parallelism) {
        return Scenario.nodes(3).create(image, replicas).settleFor(5_000).updatePolicy(
                update -> update.setOrder(order).setParallelism(Share.newBuilder().setCount(parallelism)));
    }

    private static void pause(Scenario web) {
        web.control(RolloutControl.pause(web.state(), web.service(), web.now()));
    }

    // ---- limits

    @Test
    void aLoweredParallelismLimitsTheExtraTasksOfSlotsThatHaveStarted() {
        // Each slot has a lane, but waits for a task of the update before.
        Scenario web = running("busy", 3, Order.START_FIRST, 3).update("v2").settleFor(6_000).update("hang").settle();
        web.control(RolloutControl.set(web.state(), web.service(),
                SetRollout.newBuilder().setParallelism(Share.newBuilder().setCount(1)).build()));

        web.atOnce(() -> web.observe(web.oldest(2), TASK_STATE_SHUTDOWN).observe(web.oldest(3), TASK_STATE_SHUTDOWN));

        assertThat(web.desiredTasks()).isEqualTo("1 v2 running/running+hang ready/ready, "
                + "2 v2 running/running+hang running/ready, 3 v2 running/running+hang ready/ready");
    }

    @Test
    void aSlotThatIsStillPreparingLeavesTheBudgetToTheNext() {
        Scenario web = running("v1", 2, Order.STOP_FIRST, 2).maxUnavailable(1).update("v2");

        web.observe(2, TASK_STATE_READY);

        assertThat(web.slot(1)).startsWith("v1 running/running");
        assertThat(web.slot(2)).startsWith("v1 shutdown/running");
    }

    @Test
    void aSwapWaitsBeyondItsDeadlineUntilAnotherSlotIsGivenUp() {
        Scenario web = running("v1", 3, Order.STOP_FIRST, 1).update("v2").advance(60_000);
        web.nodeDown(web.newest(3).getNodeId()).observe(3, TASK_STATE_PREPARING).observe(1, TASK_STATE_READY);

        assertThat(web.advance(299_999).slot(1)).isEqualTo("v1 running/running, v2 ready/ready");
        assertThat(web.advance(1).slot(1)).startsWith("v1 shutdown/running");
        assertThat(web.rollout().hasFailure()).isFalse();
    }

    // ---- deadlines and retries

    @Test
    void aSwapRestartsTheStartDeadline() {
        Scenario web = running("v1", 1, Order.STOP_FIRST, 1).update("hang").advance(200_000).settle();

        assertThat(web.advance(309_999).update()).startsWith("updating");
        assertThat(web.advance(1).update()).startsWith("paused");
    }

    @Test
    void aRetryRestartsTheStartDeadline() {
        Scenario web = running("v1", 1, Order.STOP_FIRST, 1).update("v2").advance(200_000);
        web.fail(1, TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).advance(1_000);

        assertThat(web.advance(309_999).update()).startsWith("updating");
        assertThat(web.advance(1).update()).startsWith("paused");
    }

    @Test
    void aResumeRetriesASlotWithoutRestartsOnlyOnce() {
        Scenario web = Scenario.nodes(1).create("v1", 1, restart -> restart.setCondition(RestartPolicy.Condition.NONE));
        web.settleFor(5_000).update("hang").settle().observe(1, TASK_STATE_FAILED).resume().settle();
        assertThat(web.desiredTasks()).isEqualTo("1 hang running/starting");

        web.observe(1, TASK_STATE_ORPHANED).settleFor(6_000);

        assertThat(web.rollout().getSlots(0).getRetryClockMillis()).isZero();
        assertThat(web.slot(1)).endsWith("orphaned");
    }

    // ---- slots without a lane

    @Test
    void aTaskThatWasPreparedAheadDoesNotReplaceOneThatFailsAtThePause() {
        Scenario web = running("v1", 2, Order.STOP_FIRST, 1).update("v2").settle();
        assertThat(web.slot(2)).isEqualTo("v1 running/running, v2 ready/ready");

        web.atOnce(() -> pause(web.observe(web.oldest(2), TASK_STATE_FAILED))).settleFor(6_000);

        assertThat(web.desiredTasks()).isEqualTo("1 v2 running/running, 2 v1 running/running");
    }

    @Test
    void aNewTaskThatAlreadyRunsReplacesOneThatFailsBeforeTheSlotHasALane() {
        Scenario web = running("v1", 2, Order.START_FIRST, 2).update("v2").settle();
        Task started = web.newest(2);
        web.updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(1)));

        web.atOnce(() -> web.update(spec -> spec).observe(web.oldest(2), TASK_STATE_FAILED)).settleFor(6_000);

        assertThat(web.newest(2).getId()).isEqualTo(started.getId());
    }
}
