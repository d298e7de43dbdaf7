package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import org.junit.jupiter.api.Test;

/** Tests which task failures count against an update, and how the update then pauses, continues or is resumed. */
class RolloutFailuresTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState COMPLETE = TaskState.TASK_STATE_COMPLETE;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;
    private static final TaskState REJECTED = TaskState.TASK_STATE_REJECTED;

    private static Scenario running(int replicas) {
        return Scenario.nodes(3).create("v1", replicas).settle();
    }

    // ---- counting failures

    @Test
    void aNewTaskThatCannotBePreparedCausesNoDowntime() {
        Scenario web = running(3).update("bad").settle();
        assertThat(web.countRunning("v1")).isEqualTo(3);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, bad shutdown/rejected");
    }

    @Test
    void theFirstFailurePausesByDefault() {
        Scenario web = running(3).update("crash").settle();
        Task failed = web.tasks(1).get(1);
        assertThat(web.update())
                .isEqualTo("paused: update paused due to failure or early termination of task " + failed.getId());
        assertThat(web.rollout().hasCompletedAt()).isFalse();
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void fiveReplicasWithAFailureRatioOfAQuarterReplaceExactlyTwoSlots() {
        Scenario web =
                running(5).updatePolicy(update -> update.setMaxFailureRatio(0.25f)).update("crash").settleFor(60_000);
        assertThat(web.update()).startsWith("paused: update paused due to failure or early termination of task ");
        assertThat(web.countRunning("v1")).isEqualTo(3);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2);
    }

    @Test
    void aMissingImageWithAFailureRatioOfAQuarterTriesTwoSlotsAndStopsNone() {
        Scenario web =
                running(5).updatePolicy(update -> update.setMaxFailureRatio(0.25f)).update("bad").settleFor(60_000);
        assertThat(web.update()).startsWith("paused: ");
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2);
        assertThat(web.countRunning("v1")).isEqualTo(5);
    }

    @Test
    void pausesOnlyWhenTheFailureRatioIsExceeded() {
        Scenario web = running(4).updatePolicy(update -> update.setMaxFailureRatio(0.25f)).update("v2");
        web.observe(1, REJECTED);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.observe(2, REJECTED);
        assertThat(web.update()).startsWith("paused");
    }

    @Test
    void aFailureCountsAsLongAsTheRolloutRuns() {
        Scenario web = running(2).updatePolicy(update -> update.setDelay(Durations.fromSeconds(60)))
                .update("v2")
                .settle()
                .advance(59_000);
        web.observe(1, FAILED);
        assertThat(web.update()).startsWith("paused: ");
    }

    @Test
    void aFailureDuringTheMonitorPeriodPauses() {
        Scenario web = running(2).update("v2").settleFor(5_000).advance(4_999);
        web.observe(2, FAILED);
        assertThat(web.update()).endsWith("of task " + web.rollout().getSlots(1).getFailedTaskId());
    }

    @Test
    void aFailureAfterCompletionDoesNotCount() {
        Scenario web = running(2).update("v2").settleFor(5_000).advance(5_000).observe(2, FAILED);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void aSlotCountsOnceHoweverOftenItFails() {
        Scenario web =
                running(5).updatePolicy(update -> update.setMaxFailureRatio(0.2f).setDelay(Durations.fromSeconds(100)));
        web.update("crash").settleFor(30_000);
        assertThat(web.tasks(1)).hasSize(5);
        assertThat(web.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_UPDATING);
    }

    @Test
    void aFailureOfARestartedTaskAlsoCounts() {
        Scenario web =
                running(2).updatePolicy(update -> update.setDelay(Durations.fromSeconds(60))).update("v2").settle();
        String firstNode = web.newest(1).getNodeId();
        web.nodeDown(firstNode).settle();
        assertThat(web.update()).as("losing a node does not count as a failure")
                .isEqualTo("updating: update in progress");
        web.observe(1, FAILED);
        assertThat(web.update()).startsWith("paused: ");
    }

    @Test
    void aFailureOfAnOldTaskDoesNotCount() {
        Scenario web = running(3).update("v2").observe(3, FAILED);
        assertThat(web.update()).isEqualTo("updating: update in progress");
    }

    @Test
    void anEarlyExitWithCodeZeroCountsUnderRestartConditionAny() {
        assertThat(running(2).update("v2").settle().observe(1, COMPLETE).update()).startsWith("paused: ");
    }

    @Test
    void anExitWithCodeZeroDoesNotCountUnderRestartConditionOnFailure() {
        Scenario web =
                Scenario.nodes(1).create("v1", 2, restart -> restart.setCondition(RestartPolicy.Condition.ON_FAILURE));
        web.settle().update("v2").settleFor(5_000).observe(1, COMPLETE).observe(2, COMPLETE).settleFor(5_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v2 shutdown/complete");
    }

    // ---- tolerated failures

    @Test
    void failureActionContinueCompletesDespiteFailures() {
        Scenario web = running(3).updatePolicy(update -> update.setFailureAction(UpdateConfig.FailureAction.CONTINUE));
        web.update("crash").settleFor(20_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v1")).isZero();
    }

    @Test
    void aMissingImageIsRetriedAfterTheRestartDelayWithoutHoldingTheLane() {
        Scenario web =
                running(2).updatePolicy(update -> update.setFailureAction(UpdateConfig.FailureAction.CONTINUE))
                        .update("bad");
        web.observe(1, REJECTED);
        assertThat(web.rollout().getSlots(0).getRetryClockMillis()).isEqualTo(web.now() + 5_000);
        assertThat(web.rollout().getSlotsList()).as("the lane advanced").hasSize(2);
        web.observe(2, REJECTED).advance(4_999);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running, 2 v1 running/running");
        web.advance(1);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running+bad ready/assigned, 2 v1 running/running");
    }

    @Test
    void aRetriedSlotCanSucceed() {
        Scenario web = running(2).updatePolicy(update -> update.setMaxFailureRatio(0.5f)).update("v2");
        web.observe(1, REJECTED).settleFor(12_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isEqualTo(2);
        assertThat(web.rollout().getSlots(0).getFailedTaskId()).isNotEmpty();
    }

    // ---- pause

    @Test
    void aPauseStartsNoMoreSlotsButFinishesSwapsInProgress() {
        Scenario web =
                running(4).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))).update("v2")
                        .observe(2, READY)
                        .observe(1, REJECTED);
        assertThat(web.update()).startsWith("paused: ");
        web.settleFor(60_000);
        assertThat(web.desiredTasks()).isEqualTo(
                "1 v1 running/running, 2 v2 running/running, 3 v1 running/running, 4 v1 running/running");
    }

    @Test
    void aPauseCancelsTasksThatWereOnlyPrepared() {
        Scenario web =
                running(4).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))).update("v2")
                        .observe(1, REJECTED);
        assertThat(web.update()).startsWith("paused: ");
        web.settleFor(60_000);
        assertThat(web.countRunning("v1")).isEqualTo(4);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1);
    }

    @Test
    void anOldTaskThatCrashesDuringAPauseRestartsOnItsOldRevision() {
        Scenario web = running(3).update("crash").settle().observe(3, FAILED).settleFor(6_000);
        assertThat(web.slot(3)).isEqualTo("v1 shutdown/failed, v1 running/running");
        assertThat(web.update()).startsWith("paused: ");
    }

    @Test
    void aPausedUpdateKeepsRestartingUpdatedSlots() {
        Scenario web = running(3).update("crash").settleFor(6_000);
        assertThat(web.slot(1))
                .startsWith("v1 shutdown/shutdown, crash shutdown/failed, crash shutdown/failed, crash ready/");
    }

    // ---- resume

    @Test
    void resumeCreatesNoRevisionAndResetsTheFailureCount() {
        Scenario web = running(5).update("bad").settle().resume();
        assertThat(web.service().getRevision()).isEqualTo(2);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        assertThat(web.rollout().getSlotsTotal()).isEqualTo(5);
        assertThat(web.rollout().getSlotsList()).allMatch(slot -> slot.getFailedTaskId().isEmpty());
        assertThat(web.desiredTasks()).startsWith("1 v1 running/running+bad ready/assigned");
    }

    @Test
    void aResumedUpdateThatFailsAgainPausesAgain() {
        Scenario web = running(3).update("crash").settle().resume().settleFor(6_000);
        assertThat(web.update()).startsWith("paused: ");
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void aResumedUpdateWithAllSlotsUpToDateRestartsTheMonitorPeriod() {
        Scenario web = running(2).update("v2").settleFor(5_000).observe(2, FAILED).settleFor(6_000);
        assertThat(web.update()).startsWith("paused: ");
        web.resume();
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(4_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }
}
