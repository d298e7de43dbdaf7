package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests the deadlines that bound every wait of a rollout, and the attribution of failures. */
class RolloutDeadlinesTest {

    private static final long MINUTE = 60_000;

    private static Scenario updating(int replicas, String image, UnaryOperator<UpdateConfig.Builder> policy) {
        return Scenario.nodes(3).create("v1", replicas).settleFor(5_000).updatePolicy(policy).update(image);
    }

    // ---- min-healthy

    @Test
    void aTaskIsHealthyAfterRunningForMinHealthy() {
        Scenario web = updating(2, "v2", update -> update.setMinHealthy(Durations.fromSeconds(20))).settle();
        web.advance(19_999).settle();
        assertThat(web.countRunning("v2")).isEqualTo(1);
        assertThat(web.rollout().getSlots(0).getSettledClockMillis()).isZero();
        web.advance(1).settle();
        assertThat(web.countRunning("v2")).isEqualTo(2);
        assertThat(web.rollout().getSlots(0).getGood()).isTrue();
    }

    @Test
    void aTaskThatFailsBeforeMinHealthyCountsAsAFailure() {
        Scenario web = updating(2, "v2", update -> update.setMinHealthy(Durations.fromSeconds(20))).settle();
        web.advance(10_000).observe(1, TaskState.TASK_STATE_FAILED);
        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(web.rollout().getSlots(0).getGood()).isFalse();
    }

    // ---- start deadline

    @Test
    void aTaskThatNeverBecomesHealthyFailsAtTheStartDeadline() {
        Scenario web = updating(3, "hang", update -> update).settle();
        web.advance(5 * MINUTE + 9_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).isEqualTo("paused: update paused due to failure or early termination of task "
                + web.newest(1).getId());
        assertThat(web.rollout().getFailure().getError()).startsWith("not running within 5m0s");
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void anUnschedulableSlotFailsAtTheStartDeadlineWithTheReason() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settleFor(5_000);
        web.availability("n1", Node.Availability.PAUSE)
                .updatePolicy(update -> update.setStartDeadline(Durations.fromSeconds(30)))
                .update("v2")
                .advance(39_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).startsWith("paused: update paused due to failure or early termination of task ");
        assertThat(web.rollout().getFailure().getError())
                .isEqualTo(
                        "not running within 30s: no suitable node (1 node not available for new tasks): n1 is paused");
        assertThat(web.desiredTasks()).as("the old tasks keep serving, the new ones are withdrawn")
                .isEqualTo("1 v1 running/running, 2 v1 running/running");
    }

    @Test
    void stoppingTheOldTaskDoesNotCountTowardsTheStartDeadline() {
        Scenario web = updating(2, "v2", update -> update.setStartDeadline(Durations.fromSeconds(30)))
                .advance(35_000)
                .observe(1, TaskState.TASK_STATE_READY);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/ready");
        web.advance(39_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).startsWith("paused: ");
    }

    @Test
    void withContinueTheLaneAdvancesAfterTheStartDeadline() {
        Scenario web = updating(2, "hang", update -> update.setFailureAction(FailureAction.CONTINUE)
                .setStartDeadline(Durations.fromSeconds(30))).settle();
        web.advance(40_000);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2);
    }

    // ---- progress deadline

    @Test
    void aMissingImageIsRetriedOnlyUntilTheProgressDeadline() {
        Scenario web = updating(2, "bad", update -> update.setFailureAction(FailureAction.CONTINUE));
        web.settleFor(10 * MINUTE - 1_000);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.settleFor(2_000);
        assertThat(web.update()).startsWith("paused: update paused without progress for 10m0s");
        assertThat(web.rollout().getPauseCause()).isEqualTo(PauseCause.PAUSE_CAUSE_NO_PROGRESS);
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void theDrainPeriodExtendsTheProgressDeadline() {
        Scenario web = Scenario.nodes(3).create("v1", 2).drainPeriod(Durations.fromMinutes(5)).settleFor(5_000)
                .updatePolicy(update -> update.setFailureAction(FailureAction.CONTINUE))
                .update("bad");
        web.settleFor(15 * MINUTE - 1_000);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.settleFor(2_000);
        assertThat(web.update()).startsWith("paused: update paused without progress for 10m0s");
    }

    @Test
    void reportsTheReasonForALackOfProgress() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settleFor(5_000);
        web.availability("n1", Node.Availability.PAUSE)
                .updatePolicy(update -> update.setFailureAction(FailureAction.CONTINUE))
                .update("v2")
                .advance(11 * MINUTE);
        assertThat(web.update()).startsWith("paused: update paused without progress for 10m0s: slot 1: ")
                .endsWith("no suitable node (1 node not available for new tasks): n1 is paused");
    }

    @Test
    void rollsBackAtTheProgressDeadlineIfThePolicyRequiresIt() {
        Scenario web = updating(2, "hang", update -> update.setFailureAction(FailureAction.ROLLBACK)
                .setMaxFailureRatio(1));
        web.settleFor(12 * MINUTE);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void updateDelaysDoNotCountTowardsTheProgressDeadline() {
        Scenario web = updating(3, "v2", update -> update.setDelay(Durations.fromHours(1))).settle();
        for (int hour = 0; hour < 3; hour++) {
            web.advance(60 * MINUTE).settle();
        }
        web.advance(60 * MINUTE);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void theDeadlinesFireAtTheSameTimeUnderANewLeader() {
        Scenario web = updating(3, "hang", update -> update).settle().advance(3 * MINUTE).leaderChange();
        web.advance(2 * MINUTE + 9_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).startsWith("paused: ");
    }

    // ---- failure attribution

    @Test
    void anInfrastructureFailureIsRetriedAndNotCounted() {
        Scenario web = updating(3, "v2", update -> update);
        web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        assertThat(web.rollout().getSlots(0).getInfrastructureFailures()).isEqualTo(1);
        assertThat(web.rollout().getSlots(0).getFailedTaskId()).isEmpty();
        web.advance(999);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 shutdown/rejected");
        web.advance(1);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 shutdown/rejected, v2 ready/assigned");
        web.settleFor(11_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void waitsForABusyRegistryUntilTheProgressDeadlineWhileTheOldTasksServe() {
        Scenario web = updating(2, "v2", update -> update.setFailureAction(FailureAction.ROLLBACK)
                .setStartDeadline(Durations.fromSeconds(10)));
        for (int attempt = 0; attempt < 9; attempt++) {
            web.registryBusy(1, TaskState.TASK_STATE_PREPARING).advance(MINUTE);
            assertThat(web.update()).isEqualTo("updating: update in progress");
            web.registryBusy(1, TaskState.TASK_STATE_REJECTED).advance(1_000);
            assertThat(web.slot(1)).startsWith("v1 running/running").endsWith("v2 ready/assigned");
        }
        Scenario other = updating(2, "v2", update -> update.setStartDeadline(Durations.fromSeconds(10)))
                .registryBusy(1, TaskState.TASK_STATE_PREPARING).advance(9 * MINUTE);
        other.settleFor(20_000);
        assertThat(other.update()).isEqualTo("completed: update completed");

        web.registryBusy(1, TaskState.TASK_STATE_PREPARING).advance(MINUTE);
        assertThat(web.update()).startsWith("rollback_completed: ");
        assertThat(web.rollout().getMessage()).isEqualTo("rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void repeatedInfrastructureFailuresCount() {
        Scenario web = updating(3, "v2", update -> update);
        for (int i = 0; i < 3; i++) {
            web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).advance(1_000L << i);
            assertThat(web.update()).isEqualTo("updating: update in progress");
        }
        web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void anInfrastructureFailureAfterTheSwapIsLeftToTheRestartPolicy() {
        Scenario web = updating(2, "v2", update -> update).settleFor(5_000);
        Scenario other = updating(2, "v2", update -> update).observe(1, TaskState.TASK_STATE_READY);
        other.observe(other.oldest(1), TaskState.TASK_STATE_SHUTDOWN);
        other.fail(1, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
        assertThat(other.update()).isEqualTo("updating: update in progress");
        assertThat(other.rollout().getSlotsList()).as("the lane is kept").extracting(SlotProgress::getSlot)
                .containsExactly(1);
        other.settleFor(17_000);
        assertThat(other.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isEqualTo(2);
    }

    @Test
    void aMissingImageCountsImmediatelyAndStopsNoOldTask() {
        Scenario web = updating(3, "v2", update -> update);
        web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE);
        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    // ---- failure reason

    @Test
    void theFailureRecordsTaskNodeAndError() {
        Scenario web = updating(2, "v2", update -> update).settle();
        web.fail(1, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION);
        var failure = web.rollout().getFailure();
        assertThat(failure.getTaskId()).isEqualTo(web.rollout().getSlots(0).getFailedTaskId());
        assertThat(failure.getNodeName()).isEqualTo(failure.getNodeId()).startsWith("n");
        assertThat(failure.getSlot()).isEqualTo(1);
        assertThat(failure.getError()).isEqualTo("FAILURE_KIND_APPLICATION");
        assertThat(failure.getKind()).isEqualTo(FailureKind.FAILURE_KIND_APPLICATION);
    }

    // ---- disruption budget

    @Test
    void aNodeFailureDelaysTheRolloutButDoesNotFailIt() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(5_000).update("v2");
        web.nodeDown(web.newest(3).getNodeId()).observe(1, TaskState.TASK_STATE_READY);
        assertThat(web.slot(1)).as("slot 3 is unavailable, so slot 1 has to wait")
                .startsWith("v1 running/running, v2 ready/ready");
        web.settleFor(12_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void maxUnavailableHoldsRegardlessOfParallelism() {
        Scenario web = Scenario.nodes(3)
                .create("v1", 6)
                .settleFor(5_000)
                .maxUnavailable(1)
                .updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(0)))
                .update("v2");
        long maxUnavailable = 0;
        do {
            maxUnavailable = Math.max(maxUnavailable, 6 - web.countRunning("v1") - web.countRunning("v2"));
        } while (web.stepAgents());
        assertThat(maxUnavailable).isEqualTo(1);
        assertThat(web.countRunning("v2")).isEqualTo(6);
    }
}
