package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a slot does not stay empty while the registry of its new image is away. */
class SlotFallbackTest {

    /** Returns a slot whose first task is stopping, and whose second update waits for its registry. */
    private static Scenario superseded(Scenario web, String second) {
        return web.create("busy:1", 1).settleFor(6_000).update(second).settle().update("away:3").settle();
    }

    private static Scenario stopOldTask(Scenario web) {
        return web.observe(web.oldest(1), TaskState.TASK_STATE_SHUTDOWN).settle();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 0})
    void theSupersededReleaseRunsUntilTheRegistryIsBack(int historyLimit) {
        Scenario web = Scenario.nodes(2).updateCluster(cluster -> cluster.setTaskHistoryLimit(historyLimit));
        stopOldTask(superseded(web, "web:2"));
        assertThat(web.desiredTasks()).isEqualTo("1 web:2 running/running+away:3 ready/preparing");

        web.observe(1, TaskState.TASK_STATE_READY).settleFor(11_000);
        assertThat(web.desiredTasks()).isEqualTo("1 away:3 running/running");
        assertThat(web.update()).startsWith("completed");
        assertThat(web.rollout().hasFailure()).isFalse();
    }

    @Test
    void theSupersededReleaseNeverStartsIfTheRegistryIsBackInTime() {
        Scenario web = superseded(Scenario.nodes(1), "web:2").observe(1, TaskState.TASK_STATE_READY);
        stopOldTask(web);
        assertThat(web.slot(1)).isEqualTo("busy:1 shutdown/shutdown, web:2 shutdown/shutdown, away:3 running/running");
        assertThat(web.tasks(1).get(1)).matches(task -> !TaskStates.hasStarted(task));
    }

    @Test
    void theUpdateStillFailsAtItsDeadline() {
        Scenario web = stopOldTask(superseded(Scenario.nodes(1), "web:2")).advance(11 * 60_000).settle();
        assertThat(web.update()).startsWith("paused");
        assertThat(web.desiredTasks()).isEqualTo("1 web:2 running/running");
    }

    @Test
    void aPausedUpdateFallsBackToo() {
        Scenario web = superseded(Scenario.nodes(1), "web:2");
        stopOldTask(web.control(RolloutControl.pause(web.state(), web.service(), web.now())));
        assertThat(web.desiredTasks()).isEqualTo("1 web:2 running/running");

        web.resume().settle().observe(1, TaskState.TASK_STATE_READY).settleFor(11_000);
        assertThat(web.update()).startsWith("completed");
    }

    @Test
    void anAttemptThatGivesUpOnTheRegistryFallsBack() {
        Scenario web = Scenario.nodes(1).create("busy:1", 1).settleFor(6_000).update("web:2").settle();
        web.update("web:3").observe(web.tasks(1).get(1), TaskState.TASK_STATE_SHUTDOWN)
                .observe(web.oldest(1), TaskState.TASK_STATE_SHUTDOWN).registryBusy(1, TaskState.TASK_STATE_REJECTED);
        assertThat(web.desiredTasks()).isEqualTo("1 web:2 running/assigned+web:3 ready/assigned");
    }

    @Test
    void aFallbackThatCrashesIsNotTriedAgain() {
        Scenario web = stopOldTask(superseded(Scenario.nodes(1), "crash:2"));
        assertThat(web.tasks(1)).filteredOn(TaskStates::hasFailed).hasSize(1);
        assertThat(web.desiredTasks()).isEqualTo("1 away:3 running/preparing");
    }

    @ParameterizedTest
    @CsvSource({"ANY, 1", "NONE, 0"})
    void anOldTaskThatCrashesMeanwhileRunsAgain(RestartPolicy.Condition condition, int running) {
        Scenario web = Scenario.nodes(1).create("web:1", 1, restart -> restart.setCondition(condition))
                .settleFor(6_000).update("away:2").settle();
        web.observe(web.oldest(1), TaskState.TASK_STATE_FAILED).settle();
        assertThat(web.countRunning("web:1")).isEqualTo(running);
    }

    @Test
    void anOldTaskThatIsLostMeanwhileRunsElsewhere() {
        Scenario web = Scenario.nodes(2).create("web:1", 1).settleFor(6_000).availability("n1", Node.Availability.PAUSE)
                .update("away:2").settle();
        web.nodeDown("n1").settle();
        assertThat(web.desiredTasks()).isEqualTo("1 web:1 running/running+away:2 ready/preparing");
    }

    @Test
    void survivesAFailoverAtEveryMutation() {
        for (int plan = 0; plan < 24; plan++) {
            for (int committed = 0; committed < 5; committed++) {
                Scenario web = Scenario.nodes(1, new Scenario.Failover(plan, committed, 1_000));
                stopOldTask(superseded(web, "web:2"));
                assertThat(web.desiredTasks()).as("plan %d, %d mutations", plan, committed)
                        .matches("1 (web:2|busy:1) running/running\\+away:3 ready/preparing");
            }
        }
    }
}
