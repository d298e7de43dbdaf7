package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Node;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Test;

/** Regression tests for event orders in which the simulator found bugs in rollouts and evictions. */
class RolloutRegressionTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState STARTING = TaskState.TASK_STATE_STARTING;
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState SHUTDOWN = TaskState.TASK_STATE_SHUTDOWN;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    private static Scenario running(int replicas) {
        return Scenario.nodes(3).create("v1", replicas).settleFor(5_000);
    }

    // ---- lanes and stages

    @Test
    void aTaskPreparedAheadDoesNotStartIfItsPredecessorFailsBeforeTheSlotGetsALane() {
        Scenario web = running(3).update("v2").observe(2, READY);
        web.observe(web.oldest(2), FAILED);
        assertThat(web.slot(2)).isEqualTo("v1 shutdown/failed, v2 remove/ready, v1 ready/assigned");
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1);
        web.settleFor(20_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void aPausedRolloutStartsNoPreparedTaskWhenItsPredecessorFails() {
        Scenario web = running(3).update("v2");
        web.control(RolloutControl.pause(web.state(), web.service(), web.now()));
        web.observe(web.oldest(2), FAILED).settleFor(10_000);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running, 2 v1 running/running, 3 v1 running/running");
    }

    @Test
    void aPauseStopsNoOldTaskThatIsStillStarting() {
        Scenario web = Scenario.nodes(3)
                .create("v1", 2)
                .updatePolicy(
                        update -> update.setOrder(Order.START_FIRST).setParallelism(Share.newBuilder().setCount(2)));
        web.update("v2").control(RolloutControl.pause(web.state(), web.service(), web.now())).settle();
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running, 2 v1 running/running");
    }

    @Test
    void aCanaryThatGrowsWithTheServiceDoesNotSuspendTheProgressDeadline() {
        Scenario web = running(1).updatePolicy(update -> update.setCanary(Share.newBuilder().setPercent(49))
                .setCanaryWait(Durations.fromSeconds(5))
                .setFailureAction(FailureAction.CONTINUE)
                .setStartDeadline(Durations.fromSeconds(1))
                .setProgressDeadline(Durations.fromSeconds(20)));
        web.update("bad").settle().reject(1).scale(3).settleFor(20_000);
        assertThat(web.update()).startsWith("paused: update paused without progress for 20s");
    }

    // ---- start-first

    @Test
    void startFirstDoesNotOverlapAnOldTaskThatIsNotRunning() {
        Scenario web = Scenario.nodes(1).create("v1", 1).updatePolicy(update -> update.setOrder(Order.START_FIRST));
        web.observe(1, READY).observe(1, STARTING).update("v2");
        assertThat(web.slot(1)).isEqualTo("v1 running/starting, v2 ready/assigned");
        web.observe(1, READY);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/starting, v2 running/ready");
    }

    @Test
    void anOldTaskThatBecomesRunningDuringTheUpdateKeepsServing() {
        Scenario web = Scenario.nodes(1).create("v1", 1).updatePolicy(update -> update.setOrder(Order.START_FIRST));
        web.observe(1, READY).observe(1, STARTING).update("v2");
        web.observe(web.oldest(1), RUNNING);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 running/assigned");
    }

    @Test
    void ofTwoOldTasksTheRunningOneIsKeptUntilTheNewOneIsHealthy() {
        Scenario web = running(1).updatePolicy(update -> update.setOrder(Order.START_FIRST)).update("v2");
        web.observe(1, READY).update("v3");
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 shutdown/ready, v3 ready/assigned");
        web.observe(web.tasks(1).get(1), SHUTDOWN).observe(1, READY).observe(1, RUNNING).advance(5_000);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 shutdown/shutdown, v3 running/running");
    }

    @Test
    void anEvictionSkipsASlotThatAlreadyHasTwoTasks() {
        Scenario web = running(3).updatePolicy(update -> update.setOrder(Order.START_FIRST)
                .setMinHealthy(Durations.fromSeconds(60))).update("v2");
        web.observe(1, READY).observe(1, RUNNING);
        web.control(RolloutControl.pause(web.state(), web.service(), web.now()));
        web.availability(web.oldest(1).getNodeId(), Node.Availability.DRAIN);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v2 running/running");
    }

    @Test
    void aNewUpdateFirstFinishesSlotsWithOverlappingTasks() {
        Scenario web = running(3).updatePolicy(update -> update.setOrder(Order.START_FIRST)
                .setParallelism(Share.newBuilder().setCount(0))
                .setMinHealthy(Durations.fromSeconds(10)));
        web.update("v2").settle();
        assertThat(web.desiredTasks()).contains("3 v1 running/running+v2 running/running");
        web.updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(1))).update("v2");
        web.control(RolloutControl.pause(web.state(), web.service(), web.now()));
        web.settleFor(11_000);
        assertThat(web.desiredTasks()).isEqualTo("1 v2 running/running, 2 v2 running/running, 3 v2 running/running");
    }

    // ---- pause and resume

    @Test
    void aResumeDoesNotAffectRestartsInSlotsThatTheRolloutNeverStarted() {
        Scenario web = running(2).update("crash").settle().scale(3).settle();
        assertThat(web.update()).startsWith("paused: ");
        assertThat(web.slot(3)).isEqualTo("crash shutdown/failed, crash ready/ready");
        web.resume();
        assertThat(web.slot(3)).isEqualTo("crash shutdown/failed, crash ready/ready");
    }

    @Test
    void aPausedRolloutHasNoProgressDeadline() {
        Scenario web = running(3).update("v2").observe(1, READY);
        web.control(RolloutControl.pause(web.state(), web.service(), web.now()));
        web.settle();
        assertThat(web.rollout().getSlots(0).getGood()).isTrue();
        assertThat(web.rollout().getProgressDeadlineClockMillis()).isZero();
    }

    // ---- nodes

    @Test
    void aGlobalSlotOnADownNodeKeepsItsProgressAndDoesNotMissItsDeadline() {
        Scenario web = Scenario.nodes(3).createGlobal("v1").settleFor(6_000);
        web.updatePolicy(update -> update.setStartDeadline(Durations.fromSeconds(20))).update("v2");
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1);
        web.nodeDown(web.oldest(1).getNodeId());
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).contains(1);
        web.resume().settleFor(6_000).advance(60_000).nodeUp(web.oldest(1).getNodeId());
        assertThat(web.update()).doesNotStartWith("paused");
        web.settleFor(10_000);
        assertThat(web.countRunning("v2")).isEqualTo(3);
    }

    @Test
    void aGlobalSlotWithAnUnscheduledTaskIsUpdatedWhenItsNodeIsActiveAgain() {
        Scenario web = Scenario.nodes(1).createGlobal("bad").settle().availability("n1", Node.Availability.PAUSE);
        assertThat(web.newest(1).getNodeId()).isEmpty();
        web.update("v2").availability("n1", Node.Availability.ACTIVE).settleFor(1_000);
        assertThat(web.countRunning("v2")).isEqualTo(1);
    }

    @Test
    void aDrainDoesNotWaitForASlotInACrashLoop() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settleFor(5_000).availability("n2", Node.Availability.ACTIVE)
                .nodeUp("n2");
        for (long delay = 5_000; delay <= 20_000; delay *= 2) {
            web.observe(2, FAILED).advance(delay);
        }
        assertThat(web.newest(2).getRestart().getInARow()).isEqualTo(3);
        web.availability("n1", Node.Availability.DRAIN).observe(1, READY);
        assertThat(web.slot(1)).startsWith("v1 shutdown/running");
    }

    @Test
    void anOldTaskOnAReturningNodeStopsAlthoughTheRolloutIsPaused() {
        Scenario web = running(2).update("v2");
        String node = web.oldest(1).getNodeId();
        web.nodeDown(node).settle().control(RolloutControl.pause(web.state(), web.service(), web.now()));
        web.settleFor(6_000).nodeUp(node).settle();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v2 shutdown/shutdown, v2 running/running");
    }

    /**
     * The spare capacity disappears with a node that is unrelated to the service, so the service is not reconciled at
     * that point.
     */
    @Test
    void aDrainWaitsForAStoppingTaskInTheSlotRegardlessOfCapacity() {
        Scenario web =
                Scenario.nodes(2).create("v1", 1).updatePolicy(update -> update.setOrder(Order.AUTO)).settleFor(5_000);
        web.update("v2").observe(1, READY).observe(1, RUNNING).advance(6_000);
        web.availability("n1", Node.Availability.DRAIN).nodeDown("n2");
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/running");

        web.leaderChange();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v2 running/running");

        web.observe(web.oldest(1), SHUTDOWN);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v2 running/running, v2 ready/pending");
    }
}
