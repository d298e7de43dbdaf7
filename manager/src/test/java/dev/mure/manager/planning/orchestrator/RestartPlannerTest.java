package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RestartPolicy.Condition;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the replacement of tasks that terminate or whose node is lost. */
class RestartPlannerTest {

    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState COMPLETE = TaskState.TASK_STATE_COMPLETE;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    private static Scenario singleReplica(UnaryOperator<RestartPolicy.Builder> policy) {
        return Scenario.nodes(2).create("v1", 1, policy).settle();
    }

    /** Fails the task and waits out the restart delay, the given number of times. */
    private static Scenario failRepeatedly(Scenario web, int times) {
        for (int i = 0; i < times; i++) {
            web.observe(1, FAILED).advance(5_000).settle();
        }
        return web;
    }

    @ParameterizedTest
    @CsvSource({"ANY, COMPLETE, true", "ANY, FAILED, true", "ANY, REJECTED, true", "ON_FAILURE, COMPLETE, false",
        "ON_FAILURE, FAILED, true", "ON_FAILURE, REJECTED, true", "NONE, COMPLETE, false", "NONE, FAILED, false"})
    void theRestartConditionDeterminesWhichTasksRestart(Condition condition, String terminalState, boolean restarted) {
        Scenario web = Scenario.nodes(1).create("v1", 1, policy -> policy.setCondition(condition));
        web.observe(1, TaskState.valueOf("TASK_STATE_" + terminalState));
        assertThat(web.tasks(1)).hasSize(restarted ? 2 : 1);
        assertThat(web.oldest(1).getDesired().getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void theReplacementIsPreparedDuringTheDelay() {
        Scenario web = singleReplica(policy -> policy).observe(1, FAILED).settle();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v1 ready/ready");
        web.advance(4_999);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v1 ready/ready");
        web.advance(1);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v1 running/ready");
    }

    @Test
    void theDelayCountsFromTheOldTasksExitAcrossALeaderChange() {
        Scenario web = singleReplica(policy -> policy).observe(1, FAILED).settle().advance(3_000).leaderChange()
                .advance(1_999);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v1 ready/ready");
        web.advance(1);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v1 running/ready");
    }

    @Test
    void attemptsAreCountedPerSlotAndRevision() {
        Scenario web = failRepeatedly(singleReplica(policy -> policy), 3);
        assertThat(web.newest(1).getRestart().getAttempts()).isEqualTo(3);
        web.update("v2").settle().observe(1, FAILED);
        assertThat(web.newest(1).getRestart().getAttempts()).isEqualTo(1);
    }

    @Test
    void theSlotStaysDownOnceAttemptsAreExhausted() {
        Scenario web = failRepeatedly(singleReplica(policy -> policy.setMaxAttempts(2)), 2).observe(1, FAILED)
                .settleFor(20_000);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/failed, v1 shutdown/failed, v1 shutdown/failed");
        web.update("v2").settle();
        assertThat(web.desiredTasks()).as("until an update touches it").isEqualTo("1 v2 running/running");
    }

    @Test
    void onlyRestartsWithinTheWindowCount() {
        Scenario web = failRepeatedly(
                singleReplica(policy -> policy.setMaxAttempts(2).setWindow(Durations.fromSeconds(60))), 2);
        assertThat(web.newest(1).getRestart().getRecentClockMillisList()).hasSize(2);
        web.advance(60_000).observe(1, FAILED);
        assertThat(web.newest(1).getRestart().getRecentClockMillisList()).as("old restarts are outside the window")
                .hasSize(1);
        assertThat(web.newest(1).getRestart().getAttempts()).isEqualTo(3);
    }

    @Test
    void tooManyRestartsInTheWindowStopTheSlot() {
        Scenario web = failRepeatedly(
                singleReplica(policy -> policy.setMaxAttempts(2).setWindow(Durations.fromSeconds(60))), 2);
        web.observe(1, FAILED);
        assertThat(web.desiredTasks()).isEqualTo("1 ");
    }

    @Test
    void backoffDoesNotPushAttemptsOutOfTheWindow() {
        Scenario web = Scenario.nodes(1).create("crash", 1, restart -> restart.setDelay(Durations.fromSeconds(1))
                .setWindow(Durations.fromSeconds(30))
                .setMaxAttempts(5)).settleFor(120_000);
        assertThat(web.state().tasksOfSlot("web", 1)).noneMatch(TaskStates::isDesired)
                .last()
                .satisfies(last -> assertThat(last.getRestart().getAttempts()).isEqualTo(5));
    }

    @Test
    void aLostNodesTasksAreReplacedImmediatelyWithoutCountingAnAttempt() {
        Scenario web = failRepeatedly(singleReplica(policy -> policy.setMaxAttempts(1)), 1);
        String node = web.newest(1).getNodeId();
        web.nodeDown(node).observe(1, TaskState.TASK_STATE_READY);
        assertThat(web.newest(1).getNodeId()).isNotEqualTo(node);
        assertThat(web.newest(1).getDesired().getState()).isEqualTo(RUNNING);
        assertThat(web.newest(1).getRestart().getAttempts()).isEqualTo(1);
        web.settle().observe(1, FAILED);
        assertThat(web.desiredTasks()).as("the count continued").isEqualTo("1 ");
    }

    @Test
    void aTaskRejectedByABusyRegistryIsReplacedImmediatelyWithoutCountingAnAttempt() {
        Scenario web = Scenario.nodes(2).create("v1", 1, policy -> policy.setMaxAttempts(1));
        String node = web.newest(1).getNodeId();
        web.registryBusy(1, TaskState.TASK_STATE_REJECTED);
        assertThat(web.newest(1).getNodeId()).isNotEqualTo(node).isNotEmpty();
        web.registryBusy(1, TaskState.TASK_STATE_REJECTED);
        assertThat(web.settle().desiredTasks()).isEqualTo("1 v1 running/running");
    }

    @Test
    void aNewRegistryLoginEndsTheBackoffOnlyOfTasksWithImageFailures() {
        Scenario web = Scenario.nodes(1).create("v1", 3).settle().scale(2);
        for (int i = 0; i < 5; i++) {
            web.observe(1, FAILED).fail(2, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE)
                    .advance(i < 4 ? 300_000 : 1_000).settle();
        }
        assertThat(web.desiredTasks()).isEqualTo("1 v1 ready/ready, 2 v1 ready/pending");
        web.put(NamedObject.newBuilder().setId("web@docker.io").setName("web@docker.io")
                .setRegistryLogin(RegistryLogin.newBuilder().setRegistry("docker.io").setPassword("new")).build());
        assertThat(web.settle().desiredTasks()).isEqualTo("1 v1 ready/ready, 2 v1 running/running");
    }

    @Test
    void conditionNoneAlsoAppliesWhenANodeIsLost() {
        Scenario web = singleReplica(policy -> policy.setCondition(Condition.NONE));
        web.nodeDown(web.newest(1).getNodeId());
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running");
    }

    @Test
    void theReplacementForALeavingNodeStartsAfterTheOldTaskExits() {
        Scenario web = singleReplica(policy -> policy);
        String node = web.newest(1).getNodeId();
        web.commit(Mutation.newBuilder().setLeaveNode(node));
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v1 ready/assigned");
        assertThat(web.newest(1).getNodeId()).isNotEqualTo(node);
        web.settle();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v1 running/running");
        assertThat(web.newest(1).getRestart().getAttempts()).isZero();
    }

    @Test
    void aTaskOnAReturningNodeIsKeptUnlessItsReplacementHasStarted() {
        Scenario web = singleReplica(policy -> policy);
        Task running = web.newest(1);
        web.nodeDown(running.getNodeId());
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 ready/assigned");
        web.nodeUp(running.getNodeId()).settle();
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
        assertThat(web.newest(1)).isEqualTo(running);
    }

    @Test
    void aLostTaskIsReplacedEvenIfAnUpdateIsAboutToMoveIt() {
        Scenario web = Scenario.nodes(2).create("v1", 4).settle().update(spec -> {
            spec.getPlacementBuilder().addConstraints("node.id!=n1");
            return spec;
        }).nodeDown("n1");
        assertThat(web.settleFor(60_000).desiredTasks())
                .isEqualTo("1 v1 running/running, 2 v1 running/running, 3 v1 running/running, 4 v1 running/running");
        assertThat(web.tasks(3).getLast().getNodeId()).isEqualTo("n2");
    }

    @Test
    void anUnusedPreparedTaskDoesNotDetermineTheDataLocation() {
        Scenario web = Scenario.nodes(2).create("db:1", 0).update(spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("db").setTarget("/data"));
            return spec;
        }).scale(1);
        String node = web.newest(1).getNodeId();
        web.nodeDown(node);
        assertThat(web.newest(1).getNodeId()).isNotEqualTo(node);
        web.nodeUp(node).update("db:2");
        assertThat(web.slot(1)).isEqualTo("db:1 running/assigned, db:1 remove/assigned, db:2 ready/assigned");
        assertThat(web.newest(1).getNodeId()).isEqualTo(node);
    }

    /** Builds a service with a bind mount, pinned to its node by a constraint. */
    private static Scenario pinnedWithBindMount() {
        return Scenario.nodes(2).create("db:1", 0).update(spec -> {
            spec.getPlacementBuilder().addConstraints("node.id==n2");
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.BIND).setSource("/srv/db").setTarget("/data"));
            return spec;
        }).scale(1).settleFor(6_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTaskPinnedByAConstraintContinuesWhenItsNodeReturns(boolean newLeader) {
        Scenario web = pinnedWithBindMount();
        Task running = web.newest(1);
        web.nodeDown("n2").settleFor(20_000);
        assertThat(web.slot(1)).isEqualTo("db:1 running/running, db:1 ready/pending");
        (newLeader ? web.leaderChange() : web).nodeUp("n2").settleFor(1_000);
        assertThat(web.slot(1)).isEqualTo("db:1 running/running");
        assertThat(web.newest(1)).as("the container that kept running").isEqualTo(running);
    }

    @Test
    void anUpdateDuringAnOutageStartsOnTheSameBindMountAfterTheOldTaskExits() {
        Scenario web = pinnedWithBindMount().nodeDown("n2").update("db:2").settleFor(20_000);
        assertThat(web.slot(1)).isEqualTo("db:1 shutdown/running, db:2 ready/pending");
        web.nodeUp("n2");
        assertThat(web.newest(1).getDesired().getStartAfterStopOf()).isEqualTo(web.oldest(1).getId());
        assertThat(web.settle().slot(1)).isEqualTo("db:1 shutdown/shutdown, db:2 running/running");
    }

    @Test
    void aLostTaskWithDataIsReplacedOnceItsPolicyAllowsRestarts() {
        Scenario web = pinnedWithBindMount();
        changeRestartCondition(web, Condition.NONE).nodeDown("n2");
        assertThat(web.slot(1)).isEqualTo("db:1 running/running");
        changeRestartCondition(web, Condition.ANY);
        assertThat(web.slot(1)).isEqualTo("db:1 running/running, db:1 ready/pending");
    }

    /** A policy changes in place, without a new revision. */
    private static Scenario changeRestartCondition(Scenario web, Condition condition) {
        return web.commit(web.state().revisionsOf(web.service().getId()).stream().map(revision -> {
            Revision.Builder changed = revision.toBuilder();
            changed.getTaskBuilder().getRestartBuilder().setCondition(condition);
            return Mutation.newBuilder().setPutRevision(changed);
        }).toArray(Mutation.Builder[]::new));
    }

    @Test
    void aRejectedSuccessorIsRetriedWithBackoff() {
        Scenario web = singleReplica(policy -> policy).nodeDown("n1");
        for (long seconds : new long[]{5, 10, 20}) {
            web.observe(1, TaskState.TASK_STATE_REJECTED);
            assertThat(delayOfNextRestart(web)).isEqualTo(seconds * 1_000);
            web.advance(seconds * 1_000);
        }
        web.nodeUp("n1").settle();
        assertThat(web.countRunning("v1")).isEqualTo(1);
        assertThat(web.placement()).isEqualTo("1@n1");
    }

    @Test
    void replacedTasksOfAReturningNodeAreStopped() {
        Scenario web = singleReplica(policy -> policy);
        String node = web.newest(1).getNodeId();
        web.nodeDown(node).settle();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/running, v1 running/running");
        web.nodeUp(node).settle();
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/shutdown, v1 running/running");
    }

    @Test
    void aReplacementWithoutANodeStaysPendingUntilTheOldNodeReturns() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle().nodeDown("n1");
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 ready/pending");
        web.nodeUp("n1").settle();
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
    }

    @Test
    void oneTaskRunsIfTheNodeReturnsBeforeTheSuccessorStarts() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle().nodeDown("n1").nodeUp("n1");
        web.settle();
        assertThat(web.countRunning("v1")).isEqualTo(1);
    }

    @Test
    void aCompletedTaskIsNotRestartedByNodeLossOrALeaderChange() {
        Scenario web = singleReplica(policy -> policy.setCondition(Condition.ON_FAILURE)).observe(1, COMPLETE);
        web.nodeDown(web.oldest(1).getNodeId()).leaderChange().settleFor(10_000);
        assertThat(web.slot(1)).isEqualTo("v1 shutdown/complete");
    }

    // ---- backoff

    private static long delayOfNextRestart(Scenario web) {
        return web.newest(1).getRestart().getNotBeforeClockMillis() - web.now();
    }

    @Test
    void theDelayDoublesWithEachConsecutiveRestartUpToTheCap() {
        Scenario web = Scenario.nodes(1)
                .create("v1", 1, restart -> restart.setMaxDelay(Durations.fromSeconds(30)))
                .settle();
        for (long seconds : new long[]{5, 10, 20, 30, 30}) {
            web.observe(1, FAILED);
            assertThat(delayOfNextRestart(web)).isEqualTo(seconds * 1_000);
            web.advance(seconds * 1_000).settle();
        }
        assertThat(web.newest(1).getRestart().getInARow()).isEqualTo(5);
    }

    @Test
    void aSufficientlyLongRunResetsTheBackoff() {
        Scenario web = Scenario.nodes(1)
                .create("v1", 1, restart -> restart.setMaxDelay(Durations.fromSeconds(30)))
                .settle();
        web.observe(1, FAILED).advance(5_000).settle().observe(1, FAILED).advance(10_000).settle();
        web.advance(29_999).observe(1, FAILED);
        assertThat(delayOfNextRestart(web)).isEqualTo(20_000);
        web.advance(20_000).settle().advance(30_000).observe(1, FAILED);
        assertThat(delayOfNextRestart(web)).isEqualTo(5_000);
        assertThat(web.newest(1).getRestart().getInARow()).isEqualTo(1);
    }

    @Test
    void aCapBelowTheDelayDisablesBackoff() {
        Scenario web = Scenario.nodes(1)
                .create("v1", 1, restart -> restart.setMaxDelay(Durations.fromSeconds(1)))
                .settle();
        for (int i = 0; i < 5; i++) {
            web.observe(1, FAILED);
            assertThat(delayOfNextRestart(web)).isEqualTo(5_000);
            web.advance(5_000).settle();
        }
    }
}
