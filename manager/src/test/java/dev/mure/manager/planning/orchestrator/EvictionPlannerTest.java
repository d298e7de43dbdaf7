package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.Restart;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the eviction of tasks from a drained node. */
class EvictionPlannerTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;

    /** Builds a scenario with all tasks on n1, and an empty node n2. */
    private static Scenario onOneNode(int replicas) {
        return Scenario.nodes(1)
                .create("v1", replicas)
                .settleFor(5_000)
                .availability("n2", Node.Availability.ACTIVE)
                .nodeUp("n2");
    }

    private static Scenario drain(Scenario web) {
        return web.availability("n1", Node.Availability.DRAIN);
    }

    @Test
    void theNewTaskIsPreparedElsewhereBeforeTheOldOneIsStopped() {
        Scenario web = drain(onOneNode(1));
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 ready/assigned");
        web.observe(1, READY);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v1 ready/ready");
        web.settle();
        assertThat(web.placement()).isEqualTo("1@n2");
    }

    @Test
    void aDrainDisruptsNoMoreSlotsThanAnUpdateMay() {
        Scenario web =
                drain(onOneNode(5).updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))));
        long maxUnavailable = 0;
        do {
            maxUnavailable = Math.max(maxUnavailable, 5 - web.countRunning("v1"));
        } while (web.stepAgents());
        assertThat(maxUnavailable).isEqualTo(2);
        assertThat(web.placement()).isEqualTo("1@n2 2@n2 3@n2 4@n2 5@n2");
    }

    @Test
    void startFirstKeepsAllSlotsAvailable() {
        Scenario web = drain(onOneNode(3).updatePolicy(update -> update.setOrder(Order.START_FIRST)));
        for (int second = 0; second < 20; second++) {
            do {
                assertThat(web.countRunning("v1")).isGreaterThanOrEqualTo(3);
            } while (web.stepAgents());
            web.advance(1_000);
        }
        assertThat(web.placement()).isEqualTo("1@n2 2@n2 3@n2");
    }

    @Test
    void withoutAnotherNodeTasksKeepRunningAndTheReasonIsReported() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settleFor(5_000);
        drain(web).settleFor(60_000);
        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(web.newest(1).getStatus().getError())
                .isEqualTo("no suitable node (1 node not available for new tasks): n1 is drained");
    }

    @Test
    void aCancelledDrainChangesNothing() {
        Scenario web = drain(onOneNode(2)).availability("n1", Node.Availability.ACTIVE).settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n1 2@n1");
        assertThat(web.tasks(1)).hasSize(1);
    }

    @Test
    void anUnscheduledReplacementCountsAsUnavailable() {
        Scenario web = Scenario.nodes(4).create("v1", 3).settleFor(5_000);
        web.observe(web.oldest(1), TaskState.TASK_STATE_FAILED).observe(1, READY);
        web.availability(web.oldest(2).getNodeId(), Node.Availability.DRAIN).observe(2, READY);
        assertThat(web.slot(2)).isEqualTo("v1 running/running, v1 ready/ready");
        web.nodeDown(web.newest(1).getNodeId());
        assertThat(web.slot(1)).endsWith("v1 ready/assigned");
        assertThat(web.slot(2)).isEqualTo("v1 running/running, v1 ready/ready");
        web.settleFor(1_000);
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void anUpdateMovesDrainedSlotsFirstAndDirectlyToTheNewRevision() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(5_000);
        web.update("v2").availability("n3", Node.Availability.DRAIN).settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.countRunning("v2")).isEqualTo(3);
        assertThat(web.placement()).doesNotContain("n3");
    }

    @Test
    void drainAndUpdateShareOneBudget() {
        Scenario web = onOneNode(4).update("v2");
        drain(web);
        long maxUnavailable = 0;
        do {
            maxUnavailable = Math.max(maxUnavailable, 4 - web.countRunning("v1") - web.countRunning("v2"));
        } while (web.stepThroughUpdate());
        assertThat(maxUnavailable).isEqualTo(1);
    }

    @Test
    void aPausedUpdateDoesNotBlockADrain() {
        Scenario web = onOneNode(3).update("bad").settle();
        assertThat(web.update()).startsWith("paused: ");
        drain(web).settleFor(20_000);
        assertThat(web.placement()).isEqualTo("1@n2 2@n2 3@n2");
        assertThat(web.countRunning("v1")).as("on its own revision").isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 5})
    void retriesAFailingSuccessorWithBackoffWhileTheOldTaskServes(int historyLimit) {
        Scenario web = drain(onOneNode(1).updateCluster(cluster -> cluster.setTaskHistoryLimit(historyLimit)));
        web.observe(1, TaskState.TASK_STATE_REJECTED);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running");
        web.advance(4_999);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running");
        web.advance(1);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running+v1 ready/assigned");
        web.observe(1, TaskState.TASK_STATE_REJECTED).advance(9_999);
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running");
        web.advance(1).settle();
        assertThat(web.placement()).isEqualTo("1@n2");
    }

    @Test
    void aFailedSuccessorIsPrunedWithTheOldTask() {
        Scenario web = drain(onOneNode(1).updateCluster(cluster -> cluster.setTaskHistoryLimit(1)));
        web.observe(1, TaskState.TASK_STATE_REJECTED);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 shutdown/rejected");
        web.advance(5_000).settle();
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
    }

    @Test
    void movesATaskAwaitingRestartWithoutExtendingItsDelay() {
        Scenario web = onOneNode(1);
        web.observe(1, TaskState.TASK_STATE_FAILED).settle();
        Restart restart = web.newest(1).getRestart();
        assertThat(web.placement()).isEqualTo("1@n1");
        drain(web).settle();
        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(web.newest(1).getRestart()).isEqualTo(restart);
        web.advance(5_000).settle();
        assertThat(web.countRunning("v1")).isEqualTo(1);
    }

    @Test
    void movesATaskThatAnUpdatePreparedOnTheDrainedNode() {
        Scenario web = onOneNode(2).update("v2");
        assertThat(web.newest(1).getNodeId()).isEqualTo("n2");
        web.availability("n2", Node.Availability.DRAIN);
        assertThat(web.newest(1).getNodeId()).isEqualTo("n1");
        web.settleFor(11_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.placement()).isEqualTo("1@n1 2@n1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAnExplicitLimitCountsAMemberThatWaitsForItsNode(boolean explicit) {
        Scenario members = Scenario.nodes(3).create("v1", 0).update(spec -> {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data-{{.Task.Slot}}")
                    .setTarget("/data");
            return spec;
        }).scale(3).settleFor(6_000);
        if (explicit) {
            members.maxUnavailable(1);
        }
        drain(members.nodeDown("n3").settleFor(20_000)).settleFor(20_000);
        assertThat(members.oldest(1).getStatus().getState())
                .isEqualTo(explicit ? TaskState.TASK_STATE_RUNNING : TaskState.TASK_STATE_SHUTDOWN);
    }
}
