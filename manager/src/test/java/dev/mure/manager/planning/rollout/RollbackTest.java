package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.RolloutState;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.FailureAction;
import org.junit.jupiter.api.Test;

/** Tests automatic and manual rollbacks, and aborted updates. */
class RollbackTest {

    private static Scenario stable(int replicas) {
        return Scenario.nodes(3).create("v1", replicas).settleFor(5_000);
    }

    private static Scenario withAutoRollback(int replicas) {
        return stable(replicas).updatePolicy(update -> update.setFailureAction(FailureAction.ROLLBACK));
    }

    // ---- automatic

    @Test
    void tooManyFailuresRollBackTheUpdate() {
        Scenario web = withAutoRollback(3).update("crash").settle();
        assertThat(web.update()).isEqualTo("rollback_started: update rolled back due to failure or early termination of"
                + " task " + web.rollout().getFailure().getTaskId());
        assertThat(web.service().getRevision()).isEqualTo(1);
        assertThat(web.rollout().getFromRevision()).isEqualTo(2);
        assertThat(web.rollout().getToRevision()).isEqualTo(1);
        web.settleFor(6_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(3);
        assertThat(web.rollout().hasCompletedAt()).isTrue();
    }

    @Test
    void slotsThatTheUpdateDidNotReachAreNotTouched() {
        Scenario web = withAutoRollback(3).update("crash").settleFor(20_000);
        assertThat(web.slot(3)).isEqualTo("v1 running/running");
        assertThat(web.rollout().getSlotsTotal()).as("only the slots that were updated").isEqualTo(1);
    }

    @Test
    void aRollbackKeepsTheStartTimeOfTheUpdate() {
        Scenario web = withAutoRollback(3).advance(7_000).update("crash");
        var startedAt = web.rollout().getStartedAt();
        web.settleFor(2_000);
        assertThat(web.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(web.rollout().getStartedAt()).isEqualTo(startedAt);
    }

    @Test
    void pausesAndReportsIfThereIsNoStableRevision() {
        Scenario web = Scenario.nodes(3)
                .create("crash1", 3)
                .updatePolicy(update -> update.setFailureAction(FailureAction.ROLLBACK))
                .update("crash2")
                .settle();
        assertThat(web.update()).startsWith("paused: update paused due to failure or early termination of task ")
                .endsWith("; there is no stable revision to roll back to");
    }

    @Test
    void targetsTheLastStableRevisionNotThePreviousOne() {
        Scenario web = withAutoRollback(3).updatePolicy(update -> update.setFailureAction(FailureAction.PAUSE))
                .update("crash2")
                .settle()
                .updatePolicy(update -> update.setFailureAction(FailureAction.ROLLBACK))
                .update("crash3")
                .settleFor(8_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.service().getRevision()).as("not revision 2, which never worked").isEqualTo(1);
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void skipsRevisionsWithTheSameSpec() {
        Scenario web = stable(2).update("v2").settleFor(10_000).rollback().settleFor(10_000);
        web.update("v2").settleFor(10_000);
        assertThat(web.service().getRevision()).isEqualTo(3);
        web.rollback().settleFor(10_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.service().getRevision()).as("not revision 2, which is being rolled back").isEqualTo(1);
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void aRollbackUsesTheRollbackPolicy() {
        Scenario web = withAutoRollback(4).updatePolicy(update -> update.setMaxFailureRatio(0.5f))
                .rollbackPolicy(policy -> policy.setParallelism(dev.mure.v1.Share.newBuilder().setCount(0)))
                .update("crash")
                .settle();
        assertThat(web.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(1, 2, 3);
    }

    @Test
    void aFailingRollbackPausesAsRollbackPaused() {
        Scenario web = withAutoRollback(3).update("crash").settle();
        web.observe(1, TaskState.TASK_STATE_FAILED);
        assertThat(web.update()).startsWith("rollback_paused: rollback paused due to failure or early termination of");
        web.settleFor(60_000);
        assertThat(web.update()).as("and never turns into completed").startsWith("rollback_paused: ");
        web.resume().settleFor(20_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
    }

    @Test
    void keepsTheReplicaCount() {
        Scenario web = withAutoRollback(2).update("crash").scale(4).settleFor(20_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(4);
    }

    @Test
    void failuresOfSlotsAddedDuringTheUpdateCount() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(5_000).update("crash").scale(5);
        web.observe(4, TaskState.TASK_STATE_READY).observe(4, TaskState.TASK_STATE_FAILED);
        assertThat(web.update()).startsWith("paused: update paused due to failure");
    }

    @Test
    void aNewLeaderCompletesAPartlyCommittedRollback() {
        for (int planIndex = 0; planIndex < 40; planIndex++) {
            Scenario.Failover failover = new Scenario.Failover(planIndex, 1, 150);
            Scenario withFailover = Scenario.nodes(3, failover)
                    .create("v1", 3)
                    .settleFor(5_000)
                    .updatePolicy(update -> update.setFailureAction(FailureAction.ROLLBACK))
                    .update("crash")
                    .settleFor(20_000);
            assertThat(withFailover.update()).as(failover.toString())
                    .isEqualTo("rollback_completed: rollback completed");
            assertThat(withFailover.countRunning("v1")).as(failover.toString()).isEqualTo(3);
        }
    }

    // ---- manual

    @Test
    void aManualRollbackIsReportedAsManual() {
        Scenario web = stable(3).update("v2").settleFor(10_000).rollback();
        assertThat(web.update()).isEqualTo("rollback_started: manually requested rollback");
        web.settleFor(10_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void anUpdateInProgressCanBeRolledBackAtAnyStep() {
        Scenario reference = stable(3);
        int steps = 0;
        reference.update("v2");
        while (reference.stepThroughUpdate()) {
            steps++;
        }
        for (int step = 0; step <= steps; step++) {
            Scenario web = stable(3).update("v2");
            for (int i = 0; i < step; i++) {
                web.stepThroughUpdate();
            }
            web.rollback().settleFor(15_000);
            assertThat(web.update()).as("after step " + step).isEqualTo("rollback_completed: rollback completed");
            assertThat(web.desiredTasks())
                    .isEqualTo("1 v1 running/running, 2 v1 running/running, 3 v1 running/running");
        }
    }

    @Test
    void theUpdateAfterARollbackGetsANewRevisionNumber() {
        Scenario web = stable(1).update("v2").settleFor(10_000).rollback().settleFor(10_000).update("v3");
        assertThat(web.service().getRevision()).isEqualTo(3);
    }

    // ---- abort

    @Test
    void anAbortRollsBackToTheLastStableRevision() {
        Scenario web = stable(3).update("v2").settle();
        web.control(RolloutControl.abort(web.state(), web.service(), web.now()));
        assertThat(web.update())
                .isEqualTo("rollback_started: update aborted by request, rolling back to revision 1");
        web.settleFor(20_000);
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void aFinishedUpdateOrARollbackCannotBeAborted() {
        Scenario web = stable(2).update("v2").settleFor(10_000);
        assertThat(RolloutControl.abort(web.state(), web.service(), web.now()))
                .isEqualTo(new RolloutControl.Outcome.Rejected(
                        "service web has no update in progress: to roll back a finished one, use `service rollback`"));
        web.rollback();
        assertThat(RolloutControl.abort(web.state(), web.service(), web.now()))
                .isEqualTo(new RolloutControl.Outcome.Rejected(
                        "service web is already rolling back to revision 1: pause it, or update the service"));
    }

    @Test
    void skipsRevisionsWithAnEquivalentImageName() {
        Scenario web = Scenario.nodes(1).create("old", 1).settleFor(5_000);
        web.update("web").settleFor(6_000).update("broken").settle().update("web:latest").settleFor(6_000);
        web.rollback().settleFor(6_000);
        assertThat(web.countRunning("old")).isEqualTo(1);
    }

    @Test
    void fallsBackToARevisionThatAllSlotsRanIfNoneIsStable() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settle().update("crash").settleFor(60_000);
        assertThat(web.update()).startsWith("paused: ");
        web.rollback().settleFor(10_000);
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }
}
