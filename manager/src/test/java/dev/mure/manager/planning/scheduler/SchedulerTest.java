package dev.mure.manager.planning.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ExplainPending;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.PutNode;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the scheduler's choice of a node for a task. */
class SchedulerTest {

    private static String pendingReason(Scenario web, int slot) {
        return web.newest(slot).getStatus().getError();
    }

    @Test
    void aBatchSpreadsOverTheNodes() {
        assertThat(Scenario.nodes(3).create("v1", 6).placement()).isEqualTo("1@n1 2@n2 3@n3 4@n1 5@n2 6@n3");
    }

    @Test
    void prefersTheNodeWithTheFewestTasksOfTheService() {
        Scenario web = Scenario.nodes(3).create("v1", 4).settle().scale(5);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3 4@n1 5@n2");
    }

    @Test
    void ignoresTerminatedTasks() {
        Scenario web = Scenario.nodes(2).create("v1", 2).settle().observe(1, TaskState.TASK_STATE_FAILED);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2");
    }

    @Test
    void anUpdatePrefersTheNodeOfThePredecessor() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settle().update("v2").settleFor(5_000);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3");
    }

    @Test
    void spreadingOutweighsThePredecessorsNode() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settle();
        web.availability("n2", Availability.ACTIVE).nodeUp("n2").update("v2").settleFor(5_000);
        assertThat(web.placement()).isEqualTo("1@n2 2@n1");
    }

    @Test
    void aRecoveredNodeReceivesOnlyNewTasks() {
        Scenario web =
                Scenario.nodes(2).create("v1", 2).settle().nodeDown("n2").settle().nodeUp("n2").settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n1 2@n1");
        assertThat(web.scale(3).placement()).isEqualTo("1@n1 2@n1 3@n2");
    }

    @Test
    void skipsPausedDrainedAndDownNodes() {
        Scenario web = Scenario.nodes(4)
                .availability("n1", Availability.PAUSE)
                .availability("n2", Availability.DRAIN)
                .nodeDown("n3")
                .create("v1", 2);
        assertThat(web.placement()).isEqualTo("1@n4 2@n4");
    }

    @Test
    void anUnschedulableTaskReportsTheReason() {
        Scenario web = Scenario.nodes(1).availability("n1", Availability.PAUSE).create("v1", 1);
        assertThat(web.slot(1)).isEqualTo("v1 running/pending");
        assertThat(pendingReason(web, 1))
                .isEqualTo("no suitable node (1 node not available for new tasks): n1 is paused");
    }

    @Test
    void theReasonIsUpdatedAndClearedOnAssignment() {
        Scenario web = Scenario.nodes(2)
                .availability("n1", Availability.PAUSE)
                .availability("n2", Availability.PAUSE)
                .create("v1", 1);
        assertThat(pendingReason(web, 1))
                .isEqualTo("no suitable node (2 nodes not available for new tasks): n1 is paused; n2 is paused");
        web.availability("n2", Availability.ACTIVE);
        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(pendingReason(web, 1)).isEmpty();
    }

    @Test
    void aManagerWithoutAnAgentIsNotACandidate() {
        Scenario web = Scenario.nodes(0)
                .commit(Mutation.newBuilder()
                        .setPutNode(
                                PutNode.newBuilder().setId("m1").setName("m1").setAvailability(Availability.ACTIVE)))
                .create("v1", 1);
        assertThat(pendingReason(web, 1)).isEqualTo("no suitable node");
    }

    @Test
    void theReasonIsWrittenOnlyWhenItChanges() {
        Scenario web = Scenario.nodes(1).availability("n1", Availability.PAUSE).create("v1", 1);
        List<?> before = web.decisions();
        web.label("x").leaderChange().advance(60_000);
        assertThat(web.decisions()).hasSameSizeAs(before);
    }

    @Test
    void retryingOnePendingTaskDoesNotReevaluateTheOthers() {
        Scenario web = Scenario.nodes(1).availability("n1", Availability.PAUSE).create("v1", 3);
        Transaction.Builder outdated = Transaction.newBuilder();
        for (int slot = 1; slot <= 3; slot++) {
            outdated.addMutations(Mutation.newBuilder()
                    .setExplainPending(
                            ExplainPending.newBuilder().setTaskId(web.newest(slot).getId()).setError("old")));
        }
        ClusterState state = Applier.applyAhead(web.state(), outdated.build()).state();
        String second = web.newest(2).getId();
        Plan plan =
                new Scheduler(Integer.MAX_VALUE).plan(state, Changes.due(List.of(TimerKey.task(second))), web.now());
        assertThat(plan.mutations()).singleElement()
                .satisfies(mutation -> assertThat(mutation.toString()).contains(second));
    }

    /** An older manager skips that mutation, and its task must keep the same versions. */
    @Test
    void addsTheCodeToAnOlderLeadersReasonWithoutChangingVersions() {
        Scenario web = Scenario.nodes(1).availability("n1", Availability.PAUSE).create("v1", 1);
        Task pending = web.newest(1);
        assertThat(pending.getStatus().getErrorReason().getCode()).isEqualTo(ErrorReason.Code.NO_SUITABLE_NODE);

        web.commit(Mutation.newBuilder().setExplainPending(
                ExplainPending.newBuilder().setTaskId(pending.getId()).setError(pending.getStatus().getError())));

        assertThat(web.leaderChange().newest(1)).isEqualTo(pending);
    }

    @Test
    void aServiceWithoutAssignedTasksDoesNotTriggerOtherPendingTasks() {
        Scenario web = Scenario.nodes(1).availability("n1", Availability.PAUSE).create("v1", 1);
        ClusterState state = Applier.applyAhead(web.state(),
                Transaction.newBuilder()
                        .addMutations(Mutation.newBuilder()
                                .setExplainPending(ExplainPending.newBuilder()
                                        .setTaskId(web.newest(1).getId())
                                        .setError("old")))
                        .build())
                .state();
        Plan other =
                new Scheduler(Integer.MAX_VALUE).plan(state, Changes.due(List.of(TimerKey.service("other"))),
                        web.now());
        assertThat(other.mutations()).isEmpty();
        Plan own = new Scheduler(Integer.MAX_VALUE).plan(state,
                Changes.due(List.of(TimerKey.service(web.newest(1).getServiceId()))), web.now());
        assertThat(own.mutations()).hasSize(1);
    }

    /** Runs a scenario in which tasks keep running on n1 and every task on n2 fails. */
    private static Scenario failingOnSecondNode(int replicas) {
        Scenario web = Scenario.nodes(2).create("v1", replicas).settle();
        for (int second = 0; second < 300; second++) {
            web.state()
                    .tasksOnNode("n2")
                    .stream()
                    .filter(task -> TaskStates.isRunning(task) && TaskStates.isDesired(task))
                    .forEach(task -> web.observe(task, TaskState.TASK_STATE_FAILED));
            web.advance(1_000).settle();
        }
        return web;
    }

    @Test
    void avoidsANodeWhereTheServiceFailsRepeatedly() {
        Scenario web = failingOnSecondNode(4);
        assertThat(web.placement()).isEqualTo("1@n1 2@n1 3@n1 4@n1");
        assertThat(web.countRunning("v1")).isEqualTo(4);
    }

    @Test
    void avoidsANodeWhereOneSlotFailsMoreOftenThanTheHistoryLimit() {
        assertThat(failingOnSecondNode(2).placement()).isEqualTo("1@n1 2@n1");
    }
}
