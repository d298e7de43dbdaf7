package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which revisions are marked as stable. */
class RevisionPlannerTest {

    private static List<Long> stableRevisions(Scenario web) {
        return web.state()
                .revisionsOf("web")
                .stream()
                .filter(Revision::getStable)
                .map(Revision::getNumber)
                .toList();
    }

    @Test
    void theFirstRevisionIsStableOnceAllSlotsHaveRunForTheMonitorPeriod() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settle().advance(4_999);
        assertThat(stableRevisions(web)).isEmpty();
        web.advance(1);
        assertThat(stableRevisions(web)).containsExactly(1L);
    }

    @Test
    void aRevisionThatNeverRanIsNotStable() {
        assertThat(stableRevisions(Scenario.nodes(3).create("crash", 3).settleFor(60_000))).isEmpty();
    }

    @Test
    void aRevisionWhoseRolloutCompletedIsStable() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(5_000).update("v2").settleFor(5_000);
        assertThat(stableRevisions(web)).containsExactly(1L);
        web.advance(5_000);
        assertThat(stableRevisions(web)).containsExactly(1L, 2L);
    }

    @Test
    void aRolloutThatCompletedByIgnoringFailuresMarksNoRevisionStable() {
        Scenario web = Scenario.nodes(3)
                .create("v1", 3)
                .settleFor(5_000)
                .updatePolicy(update -> update.setFailureAction(FailureAction.CONTINUE))
                .update("crash")
                .settleFor(60_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(stableRevisions(web)).containsExactly(1L);
    }

    @Test
    void theRevisionOfAPausedRolloutIsNotStable() {
        Scenario web = Scenario.nodes(3).create("v1", 2).settleFor(5_000).update("v2").settleFor(5_000);
        web.observe(2, TaskState.TASK_STATE_FAILED).settleFor(60_000);
        assertThat(web.update()).startsWith("paused: ");
        assertThat(web.countRunning("v2")).isEqualTo(2);
        assertThat(stableRevisions(web)).containsExactly(1L);
    }

    @Test
    void aRevisionWhoseTasksCompletedSuccessfullyIsStable() {
        Scenario job = Scenario.nodes(1)
                .create("v1", 2, restart -> restart.setCondition(RestartPolicy.Condition.ON_FAILURE))
                .runAgentSteps(1);
        job.observe(1, TaskState.TASK_STATE_COMPLETE).observe(2, TaskState.TASK_STATE_FAILED).advance(5_000);
        assertThat(stableRevisions(job)).isEmpty();
        job.observe(2, TaskState.TASK_STATE_COMPLETE).advance(5_000);
        assertThat(stableRevisions(job)).containsExactly(1L);
    }

    @Test
    void theNewestStableRevisionIsNeverPruned() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settleFor(5_000);
        for (int i = 2; i <= 20; i++) {
            web.update("bad" + i).settle();
        }
        assertThat(stableRevisions(web)).containsExactly(1L);
        assertThat(web.state().revisionsOf("web")).hasSizeLessThanOrEqualTo(12);
        web.rollback().settleFor(10_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
    }
}
