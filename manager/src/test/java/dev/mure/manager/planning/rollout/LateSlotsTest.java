package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that rollouts replace a primary last. Slot 1 of three is the primary at first. */
class LateSlotsTest {

    private final Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(6_000)
            .taskPolicies(task -> task.addPrimaryCommand("leads"));

    LateSlotsTest() {
        setRole(1, true);
    }

    private void setRole(int slot, boolean primary) {
        web.reportContainer(web.oldest(slot), container -> container.setPrimary(primary));
    }

    /** Lets the rollout finish, and returns the slots whose tasks of a revision were asked to stop, in that order. */
    private List<Integer> stopsOf(long revision) {
        web.settleFor(40_000);
        return web.history().stream().flatMap(transaction -> transaction.getMutationsList().stream())
                .map(Mutation::getSetDesiredState).filter(set -> set.getState() == TaskState.TASK_STATE_SHUTDOWN)
                .flatMap(set -> web.state().task(set.getTaskId()).stream())
                .filter(task -> task.getRevision() == revision).map(task -> task.getSlot()).distinct().toList();
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, 1", "STOP_FIRST, 2", "STOP_FIRST, 0", "START_FIRST, 1", "START_FIRST, 0"})
    void thePrimaryGoesLast(UpdateConfig.Order order, int parallelism) {
        web.updatePolicy(policy -> policy.setOrder(order).setParallelism(Share.newBuilder().setCount(parallelism)));

        web.update("v2");

        assertThat(stopsOf(1)).containsExactly(2, 3, 1);
        assertThat(web.update()).startsWith("completed");
    }

    @Test
    void aFreeLaneDoesNotLetThePrimaryGoBeforeTheOthersAreDone() {
        web.updatePolicy(policy -> policy.setParallelism(Share.newBuilder().setCount(3))
                .setDelay(Durations.fromSeconds(20)));

        web.update("v2").settleFor(19_000);
        assertThat(web.oldest(1).getDesired().getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        assertThat(web.countRunning("v2")).isEqualTo(2);

        assertThat(web.settleFor(2_000).countRunning("v2")).isEqualTo(3);
    }

    @Test
    void aRollbackTakesThePrimaryLast() {
        web.update("v2").settleFor(20_000);
        web.reportContainer(web.newest(2), container -> container.setPrimary(true));

        web.rollback();

        assertThat(stopsOf(2)).containsExactly(1, 3, 2);
    }

    @Test
    void noCanaryStartsOnThePrimary() {
        web.updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))).update("v2");

        assertThat(stopsOf(1)).containsExactly(2);
        assertThat(web.update()).startsWith("paused");
    }

    @Test
    void anOldTaskStopsOnlyOnceItsRoleWasCheckedAgain() {
        web.update("v2").observe(2, TaskState.TASK_STATE_READY).advance(3_000);
        assertThat(web.slot(2)).isEqualTo("v1 running/running, v2 ready/ready");
        assertThat(SwapWait.bySlot(web.state(), web.service(), web.rollout(), web.now()))
                .containsEntry(2, SwapGate.Rule.ROLE_QUERY);

        // The old primary has not stepped down yet.
        long query = RoleQueries.of(web.state(), web.oldest(2));
        web.reportContainer(web.oldest(2), container -> container.setPrimary(true).setAnsweredRoleQuery(query));

        assertThat(stopsOf(1)).containsExactly(3, 1, 2);
    }

    @Test
    void theViewSaysWhyAnOldTaskOutlivesItsHealthySuccessor() {
        web.updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST)).update("v2")
                .observe(2, TaskState.TASK_STATE_READY).observe(2, TaskState.TASK_STATE_RUNNING).advance(20_000);
        assertThat(web.slot(2)).isEqualTo("v1 running/running, v2 running/running");

        assertThat(new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitsList())
                .filteredOn(wait -> wait.getSlot() == 2).extracting(RolloutWait::getRule)
                .containsExactly(RolloutWait.Rule.RULE_ROLE_QUERY);
    }

    @Test
    void aHeldAgentIsNotAsked() {
        web.agentFeatureLevel(web.oldest(2).getNodeId(), FeatureLevel.MINIMUM - 1).update("v2").observe(2,
                TaskState.TASK_STATE_READY);

        assertThat(web.oldest(2).getDesired().getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST"})
    void aSlotWhoseTaskBecomesThePrimaryGivesItsLaneBack(UpdateConfig.Order order) {
        web.updatePolicy(policy -> policy.setOrder(order)).update("v2").runAgentSteps(1);

        setRole(1, false);
        setRole(2, true);

        assertThat(stopsOf(1)).containsExactly(1, 3, 2);
        assertThat(web.update()).startsWith("completed");
    }

    @Test
    void aSlotWhoseTaskBecomesThePrimaryWaitsForThoseInProgress() {
        setRole(1, false);
        web.updatePolicy(policy -> policy.setParallelism(Share.newBuilder().setCount(3))).update("hang")
                .advance(UpdateHolds.NO_PRIMARY_MILLIS).resume();

        setRole(1, true);

        assertThat(stopsOf(1)).containsExactly(2, 3);
        assertThat(SwapWait.bySlot(web.state(), web.service(), web.rollout(), web.now()))
                .containsEntry(1, SwapGate.Rule.PRIMARY);
    }

    @Test
    void aPrimaryOnProbationDoesNotHoldUpAResumedUpdate() {
        web.update("v2").observe(2, TaskState.TASK_STATE_REJECTED);
        assertThat(web.update()).startsWith("paused");
        setRole(2, true);
        setRole(1, false);

        web.resume();

        assertThat(stopsOf(1)).containsExactly(1, 3, 2);
    }

    @Test
    void aDrainMovesThePrimaryLast() {
        web.scale(6).settleFor(1_000).availability(web.oldest(1).getNodeId(), Node.Availability.DRAIN);

        assertThat(stopsOf(1)).hasSize(2).endsWith(1);
    }

    @Test
    void theForecastHasThePrimaryInItsLastWave() {
        web.updatePolicy(policy -> policy.setParallelism(Share.newBuilder().setCount(3))).update("v2");

        Forecast forecast = Forecast.of(web.state(), "web", List.of(), web.now(), () -> true);

        assertThat(forecast.waves()).map(wave -> wave.moves().stream().map(move -> move.slot() + " " + move.primary())
                .toList()).containsExactly(List.of("2 false", "3 false"), List.of("1 true"));
        assertThat(forecast.durationMillis()).isPresent();
    }
}
