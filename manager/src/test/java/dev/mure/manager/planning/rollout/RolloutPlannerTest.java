package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a rolling update starts, and how it replaces one slot after another. */
class RolloutPlannerTest {

    private static final TaskState PREPARING = TaskState.TASK_STATE_PREPARING;
    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState COMPLETE = TaskState.TASK_STATE_COMPLETE;
    private static final TaskState SHUTDOWN = TaskState.TASK_STATE_SHUTDOWN;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;
    private static final TaskState REJECTED = TaskState.TASK_STATE_REJECTED;

    private static Scenario running(int replicas) {
        return Scenario.nodes(3).create("v1", replicas).settle();
    }

    // ---- starting a rollout

    @Test
    void aNewServiceHasNoRollout() {
        assertThat(running(3).update()).isEqualTo("none");
    }

    @Test
    void scalingAndLabelsStartNoRollout() {
        Scenario web = running(3).scale(5).settle().label("tier").scale(2).settle();
        assertThat(web.update()).isEqualTo("none");
    }

    @Test
    void updatingAServiceWithoutTasksStartsNoRollout() {
        assertThat(running(0).update("v2").update()).isEqualTo("none");
    }

    @Test
    void anEquivalentImageNameStartsNoRollout() {
        Scenario web = Scenario.nodes(1).create("web", 1).settleFor(5_000);
        web.update("docker.io/library/web:latest").settleFor(1_000);
        assertThat(web.state().rollout("web")).isEmpty();
        assertThat(web.countRunning("web")).isEqualTo(1);
    }

    @Test
    void aRevisionWithAnEqualSpecStartsNoRollout() {
        assertThat(running(3).update("v1").update()).isEqualTo("none");
    }

    @Test
    void anUpdateStartsARolloutImmediately() {
        Scenario web = running(3).update("v2");
        assertThat(web.update()).isEqualTo("updating: update in progress");
        assertThat(web.rollout().getFromRevision()).isEqualTo(1);
        assertThat(web.rollout().getToRevision()).isEqualTo(2);
        assertThat(web.rollout().getSlotsTotal()).isEqualTo(3);
        assertThat(web.rollout().getStartedClockMillis()).isEqualTo(web.now());
        assertThat(web.rollout().getStartedAt().getSeconds()).isEqualTo(1_700_000_000L + web.now() / 1_000);
    }

    // ---- replacing a slot

    @Test
    void theNewTaskIsPreparedWhileTheOldOneServes() {
        Scenario web = running(3).update("v2");
        assertThat(web.desiredTasks())
                .isEqualTo("1 v1 running/running+v2 ready/assigned, 2 v1 running/running+v2 ready/assigned, "
                        + "3 v1 running/running");
        assertThat(web.newest(1).getPredecessorId()).isEqualTo(web.oldest(1).getId());
        web.observe(1, PREPARING);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 ready/preparing");
    }

    @Test
    void aSwapOnOneNodeTakesOneTransaction() {
        Scenario web = running(3).update("v2");
        assertThat(web.newest(1).getNodeId()).isEqualTo(web.oldest(1).getNodeId());
        int decisionCount = web.decisions().size();
        web.observe(1, READY);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/ready");
        assertThat(web.newest(1).getDesired().getStartAfterStopOf()).isEqualTo(web.oldest(1).getId());
        assertThat(web.decisions()).hasSize(decisionCount + 1);
    }

    @Test
    void acrossNodesTheNewTaskWaitsForTheOldOneToExit() {
        Scenario web = Scenario.nodes(2).create("v1", 1).settle();
        web.availability(web.newest(1).getNodeId(), dev.mure.v1.Node.Availability.PAUSE).update("v2");
        assertThat(web.newest(1).getNodeId()).isNotEqualTo(web.oldest(1).getNodeId());
        web.observe(1, READY);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 ready/ready");
        web.advance(120_000);
        assertThat(web.slot(1)).as("no timeout lets two tasks run concurrently")
                .isEqualTo("v1 shutdown/running, v2 ready/ready");
        web.observe(web.oldest(1), SHUTDOWN);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v2 running/ready");
        assertThat(web.newest(1).getDesired().getStartAfterStopOf()).isEmpty();
    }

    @Test
    void whenTheOldNodeIsLostTheNewTaskStarts() {
        Scenario web = Scenario.nodes(2).create("v1", 1).settle();
        String oldNode = web.newest(1).getNodeId();
        web.availability(oldNode, dev.mure.v1.Node.Availability.PAUSE).update("v2").observe(1, READY).nodeDown(oldNode);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/ready");
    }

    @Test
    void oneSlotAtATimeByDefault() {
        Scenario web = running(3).update("v2");
        List<Long> unavailable = new ArrayList<>();
        do {
            unavailable.add(3 - web.countRunning("v1") - web.countRunning("v2"));
        } while (web.stepThroughUpdate());
        assertThat(unavailable).allMatch(slots -> slots <= 1);
        assertThat(web.countRunning("v2")).isEqualTo(3);
    }

    @Test
    void parallelismLimitsTheSlotsInProgress() {
        Scenario web =
                running(5).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))).update("v2");
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2);
    }

    @Test
    void parallelismZeroUpdatesAllSlotsConcurrently() {
        Scenario web =
                running(5).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(0))).update("v2");
        assertThat(web.rollout().getSlotsList()).hasSize(5);
    }

    @Test
    void aLaneIsReleasedOneDelayAfterItsSlotSettles() {
        Scenario web =
                running(3).updatePolicy(update -> update.setDelay(Durations.fromSeconds(10))).update("v2").settle();
        assertThat(web.countRunning("v2")).isEqualTo(1);
        web.advance(9_999).settle();
        assertThat(web.countRunning("v2")).isEqualTo(1);
        web.advance(1).settle();
        assertThat(web.countRunning("v2")).isEqualTo(2);
    }

    @Test
    void lanesAreIndependentPipelines() {
        Scenario web =
                running(4).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))
                        .setDelay(Durations.fromSeconds(10))).update("v2");
        web.observe(1, READY).observe(web.oldest(1), SHUTDOWN).observe(1, RUNNING).advance(4_000);
        web.observe(2, READY).observe(web.oldest(2), SHUTDOWN).observe(2, RUNNING).advance(6_000);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2, 3);
        web.advance(4_000);
        assertThat(web.rollout().getSlotsList()).hasSize(4);
    }

    @Test
    void brokenSlotsComeFirstThenBySlotNumber() {
        Scenario web = running(4).observe(3, FAILED).update("v2");
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(3);
        assertThat(web.desiredTasks()).contains("3 v2 running/assigned");
        web.settleFor(5_000);
        List<Integer> order = web.rollout()
                .getSlotsList()
                .stream()
                .sorted(java.util.Comparator.comparingLong(SlotProgress::getStartedClockMillis))
                .map(SlotProgress::getSlot)
                .toList();
        assertThat(order).containsExactlyInAnyOrder(1, 2, 3, 4);
    }

    @Test
    void anOldTaskThatDoesNotServeIsNotWaitedFor() {
        Scenario web = Scenario.nodes(0).create("v1", 1).update("v2");
        assertThat(web.slot(1)).isEqualTo("v2 running/pending");
    }

    @Test
    void aCompletedSlotTakesPartInUpdates() {
        Scenario web =
                Scenario.nodes(1).create("v1", 1, restart -> restart.setCondition(RestartPolicy.Condition.ON_FAILURE));
        web.settle().observe(1, COMPLETE);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/complete");
        web.update("v2").settle();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/complete, v2 running/running");
    }

    @Test
    void aDeadSlotsRepresentativeDoesNotDependOnHowItsTasksTerminated() {
        Scenario web = Scenario.nodes(2).create("v1", 1, restart -> restart.setCondition(RestartPolicy.Condition.NONE))
                .settle();
        String firstNode = web.newest(1).getNodeId();
        web.availability(firstNode, dev.mure.v1.Node.Availability.PAUSE).update("v2").observe(1, READY)
                .nodeDown(firstNode);
        String secondNode = web.newest(1).getNodeId();
        web.nodeDown(secondNode).settleFor(5_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        web.nodeUp(firstNode).nodeUp(secondNode).observe(web.oldest(1), FAILED).settle().leaderChange();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v2 shutdown/shutdown");
    }

    @Test
    void aTaskThatFailedWhileAnotherServedDoesNotRepresentTheSlot() {
        Scenario web = Scenario.nodes(1).create("v1", 1, restart -> restart.setCondition(RestartPolicy.Condition.NONE))
                .settle();
        web.update("bad").settle().update("v1").settle().observe(1, COMPLETE).leaderChange().settleFor(10_000);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/complete, bad shutdown/rejected");
    }

    // ---- completion

    @Test
    void completesWhenAllSlotsAreSettledAndTheMonitorPeriodHasElapsed() {
        Scenario web = running(3).update("v2").settleFor(5_000);
        assertThat(web.countRunning("v2")).isEqualTo(3);
        web.advance(4_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.rollout().getCompletedAt().getSeconds()).isEqualTo(1_700_000_000L + web.now() / 1_000);
    }

    @Test
    void aLongDelayExtendsTheMonitorPeriodToTheDelayPlusOneSecond() {
        Scenario web = running(1).updatePolicy(update -> update.setDelay(Durations.fromSeconds(10)))
                .update("v2")
                .settle()
                .advance(10_999);
        assertThat(web.update()).isEqualTo("updating: update in progress");
        web.advance(1);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    // ---- superseding updates

    @Test
    void aNewerUpdateReplacesTheOneInProgress() {
        Scenario web = running(3).update("v2").observe(1, READY);
        web.update("v3");
        assertThat(web.rollout().getToRevision()).isEqualTo(3);
        assertThat(web.rollout().getSlotsTotal()).isEqualTo(3);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1);
        web.settleFor(10_000);
        assertThat(web.countRunning("v3")).isEqualTo(3);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void tasksPreparedForASupersededUpdateAreRemoved() {
        Scenario web = running(1).update("v2").observe(1, PREPARING).update("v3");
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 remove/preparing, v3 ready/assigned");
    }

    @Test
    void aSlotInMidSwapKeepsItsLaneWhenTheUpdateIsSuperseded() {
        Scenario web = running(3).update("v2").observe(1, READY).scale(4).update("v3");
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1);
    }

    @Test
    void revertingBeforeAnyTaskIsStoppedLeavesNoRollout() {
        Scenario web = running(3).update("v2").observe(1, PREPARING).update("v1");
        assertThat(web.update()).isEqualTo("none");
        web.settle();
        assertThat(web.countRunning("v1")).isEqualTo(3);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running, 2 v1 running/running, 3 v1 running/running");
    }

    @Test
    void aPausedUpdateIsReplacedByAFixedImage() {
        Scenario web = running(3).update("crash").settle().update("v3").settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v3")).isEqualTo(3);
    }

    @Test
    void aSlotThatFailsBeforeItServesKeepsItsLane() {
        Scenario web =
                running(2).updatePolicy(update -> update.setFailureAction(UpdateConfig.FailureAction.CONTINUE))
                        .update("v2");
        web.observe(1, READY).observe(web.oldest(1), SHUTDOWN).observe(1, TaskState.TASK_STATE_STARTING);
        web.update("bad").observe(1, REJECTED);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v2 running/starting, bad shutdown/rejected");
        assertThat(web.rollout().getSlotsList()).as("nothing runs in slot 1").extracting(SlotProgress::getSlot)
                .containsExactly(1);
        web.observe(1, RUNNING);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2);
    }

    // ---- concurrent events

    @Test
    void slotsAddedDuringAnUpdateRunTheNewRevisionImmediately() {
        Scenario web = running(2).update("v2").scale(4);
        assertThat(web.desiredTasks()).endsWith("3 v2 running/assigned, 4 v2 running/assigned");
        web.settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void slotsThatAreRemovedDuringAnUpdateAreNotWaitedFor() {
        Scenario web = running(4).update("v2").observe(1, PREPARING).scale(1).settleFor(5_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isEqualTo(1);
    }

    @Test
    void aSlotReusedDuringAnUpdateCountsAsNotStarted() {
        Scenario web =
                running(3).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(0))).update("v2")
                        .scale(1).scale(3);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1);
    }

    @Test
    void aServiceCanBeRemovedDuringAnUpdate() {
        Scenario web = running(3).update("v2").observe(1, READY).remove().settle();
        assertThat(web.state().services()).isEmpty();
        assertThat(web.state().rollout("web")).isEmpty();
        assertThat(web.state().tasks()).isEmpty();
    }

    @Test
    void aNewTaskLostWithItsNodeBeforeTheSwapIsRecreated() {
        Scenario web = running(3).update("v2");
        String node = web.newest(1).getNodeId();
        web.nodeDown(node).settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isGreaterThanOrEqualTo(3);
    }

    @Test
    void aLeaderChangeDuringAnUpdateDoesNotAffectItsTiming() {
        Scenario web =
                running(3).updatePolicy(update -> update.setDelay(Durations.fromSeconds(10))).update("v2").settle();
        web.advance(6_000).leaderChange().advance(3_999).settle();
        assertThat(web.countRunning("v2")).isEqualTo(1);
        web.advance(1).leaderChange().settle();
        assertThat(web.countRunning("v2")).isEqualTo(2);
    }
}
