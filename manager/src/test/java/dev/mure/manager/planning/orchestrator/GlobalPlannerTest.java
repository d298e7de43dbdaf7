package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Node;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests global services, which run one task per node. */
class GlobalPlannerTest {

    private static Scenario running(int nodes) {
        return Scenario.nodes(nodes).createGlobal("v1").settleFor(5_000);
    }

    @Test
    void eachEligibleNodeGetsOneTask() {
        Scenario web = running(3);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void aJoiningNodeGetsATask() {
        Scenario web = running(2).availability("n9", Node.Availability.ACTIVE).nodeUp("n9").settle();
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n9");
    }

    @Test
    void aDrainedNodeLosesItsTaskUntilItIsActiveAgain() {
        Scenario web = running(3).availability("n2", Node.Availability.DRAIN).settle();
        assertThat(web.placement()).isEqualTo("1@n1 3@n3");
        web.availability("n2", Node.Availability.ACTIVE).settle();
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3");
    }

    @Test
    void aPausedNodeKeepsItsTask() {
        Scenario web = running(2).availability("n2", Node.Availability.PAUSE).settle();
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void aFailedTaskIsRestartedOnItsNode() {
        Scenario web = running(3).observe(2, TaskState.TASK_STATE_FAILED).settleFor(6_000);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3");
        assertThat(web.slot(2)).isEqualTo("v1 shutdown/failed, v1 running/running");
    }

    @Test
    void theTaskOfADownNodeIsNeitherReplacedNorStopped() {
        Scenario web = running(3).nodeDown("n2").settleFor(20_000);
        assertThat(web.slot(2)).isEqualTo("v1 running/running");
        web.nodeUp("n2").settleFor(5_000);
        assertThat(web.slot(2)).isEqualTo("v1 running/running");
    }

    @Test
    void anUpdateProceedsNodeByNode() {
        Scenario web = running(3).update("v2");
        do {
            assertThat(3 - web.countRunning("v1") - web.countRunning("v2")).isLessThanOrEqualTo(1);
        } while (web.stepThroughUpdate());
        web.settleFor(6_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3");
    }

    @Test
    void anUpdateSkipsADownNodeAndUpdatesItByARolloutWhenItReturns() {
        Scenario web = running(3).nodeDown("n2").update("v2").settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.slot(2)).isEqualTo("v1 running/running");
        web.nodeUp("n2");
        assertThat(web.update()).as("not past the limits of an update").isEqualTo("updating: update in progress");
        web.settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isEqualTo(3);
    }

    @Test
    void aNodeEventDoesNotUpdateATaskWhileTheRolloutIsPaused() {
        Scenario web = running(3).update("crash").settle();
        assertThat(web.update()).startsWith("paused: ");
        web.sessionLost("n3").nodeUp("n3").settleFor(10_000);
        assertThat(web.slot(3)).isEqualTo("v1 running/running");
    }

    @Test
    void aFailedUpdateCanBeRolledBack() {
        Scenario web = running(3).update("crash").settle().rollback().settleFor(10_000);
        assertThat(web.update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }
}
