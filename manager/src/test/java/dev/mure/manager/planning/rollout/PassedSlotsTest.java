package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.PassedSlotText;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests rollouts of a service that runs once on each of three nodes, and may have a replica too many. */
class PassedSlotsTest {

    private static Scenario oncePerNode(int replicas) {
        return Scenario.nodes(3).create("v1", 0).update(spec -> {
            spec.getPlacementBuilder().setMaxReplicas(1);
            return spec;
        }).scale(replicas).settleFor(6_000);
    }

    private static boolean isStable(Scenario web) {
        return web.state().currentRevision(web.service()).orElseThrow().getStable();
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, 1, false", "STOP_FIRST, 1, true", "STOP_FIRST, 0, false", "AUTO, 1, true",
        "AUTO, 2, false"})
    void anUpdateAndItsRollbackPassTheSlot(UpdateConfig.Order order, int parallelism, boolean nodeDied) {
        Scenario web = nodeDied ? oncePerNode(3).nodeDown("n1") : oncePerNode(4);
        int empty = nodeDied ? 1 : 4;
        web.updatePolicy(policy -> policy.setOrder(order).setParallelism(Share.newBuilder().setCount(parallelism)));

        assertThat(web.update("v2").settleFor(30_000).update()).isEqualTo("completed: update completed");
        assertThat(PassedSlotText.of(web.state(), web.rollout())).isEqualTo("no node has room for web." + empty);
        assertThat(web.newest(empty).getRevision()).isEqualTo(web.service().getRevision());
        assertThat(isStable(web)).isTrue();

        assertThat(web.rollback().settleFor(30_000).update()).startsWith("rollback_completed");
        assertThat(web.rollout().getPassedSlotsList()).containsExactly(empty);
        assertThat(web.nodeUp("n1").settleFor(1_000).countRunning("v1")).isEqualTo(3);
    }

    @Test
    void aNodeThatReturnsBypassesNoCanary() {
        Scenario web =
                oncePerNode(3).nodeDown("n1").updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1)))
                        .update("v2").settleFor(30_000).nodeUp("n1").settleFor(30_000);

        assertThat(web.update()).contains("canary of 1 of 2 tasks");
        assertThat(web.countRunning("v2")).isEqualTo(1);
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void aReleaseThatMakesRoomFillsTheSlotFirst() {
        Scenario web = oncePerNode(4).update(spec -> spec.clearPlacement());

        assertThat(web.rollout().getSlotsList()).extracting(SlotProgress::getSlot).containsExactly(4);
        assertThat(web.settleFor(30_000).rollout().getPassedSlotsList()).isEmpty();
    }

    @Test
    void aReleaseThatFitsNowhereFailsWhileTheOldTasksServe() {
        Scenario web = oncePerNode(4).constrain("v2", "node.labels.typo==x").settleFor(400_000);

        assertThat(web.update()).startsWith("paused");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @Test
    void noSlotIsPassedIfAllWouldBe() {
        Scenario web = Scenario.nodes(1).create("v1", 0).constrain("v1", "node.labels.typo==x").scale(2).update("v2")
                .settleFor(400_000);

        assertThat(web.update()).startsWith("paused");
        assertThat(isStable(web)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlotThatLosesItsNodeInItsTurnFailsAndIsPassedByWhatFollows(boolean rollsBack) {
        Scenario web = oncePerNode(3).update("v2").runAgentSteps(2).nodeDown("n1").settleFor(400_000);
        assertThat(web.update()).startsWith("paused: update paused due to failure");

        assertThat((rollsBack ? web.rollback() : web.resume()).settleFor(30_000).update()).endsWith(" completed");
        assertThat(web.rollout().getPassedSlotsList()).containsExactly(1);
    }

    @Test
    void anExplicitBudgetStillCountsTheSlot() {
        Scenario web = oncePerNode(4).maxUnavailable(1).update("v2");
        assertThat(Forecast.of(web.state(), "web", List.of(), web.now(), () -> true).blockers())
                .contains("max-unavailable allows no task to stop while web.4 has none: raise the limit");

        assertThat(web.settleFor(700_000).update()).endsWith("while slot 4 has none: raise the limit");
        assertThat(web.maxUnavailable(2).resume().settleFor(30_000).update()).startsWith("completed");
    }

    @Test
    void aPlanNamesTheSlotAndHasNoBlocker() {
        Scenario web = oncePerNode(4).update("v2");

        assertThat(Forecast.of(web.state(), "web", List.of(), web.now(), () -> true))
                .returns(List.of(), Forecast::blockers)
                .returns("no node has room for web.4", Forecast::passedSlots).returns(true, Forecast::completes);
    }

    @Test
    void aDrainedSlotThatFitsNowhereDoesNotKeepItsLane() {
        Scenario web = oncePerNode(3).availability("n1", Node.Availability.DRAIN).settle();
        web.commit(Mutation.newBuilder().setRestartSlot(web.oldest(2).getId())).settleFor(1_000);

        assertThat(web.stops()).containsExactly("n2 restart");
    }

    @Test
    void aGlobalReleaseBecomesStableWhileANodeIsDown() {
        Scenario web =
                Scenario.nodes(3).createGlobal("v1").settleFor(6_000).nodeDown("n3").update("v2").settleFor(30_000)
                        .update("crash").settleFor(10_000).rollback();

        assertThat(web.service().getRevision()).isEqualTo(2);
    }

    @Test
    void startFirstWithoutRoomIsAdvisedToUseTheOrderAuto() {
        Scenario web = oncePerNode(3).updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST))
                .update("v2").settleFor(30_000);

        assertThat(web.problems()).containsExactly("max-replicas-reached: mure service update --update-order auto web");
        assertThat(web.settleFor(400_000).problems())
                .containsExactly("update-failed: mure service update --update-order auto web");
    }
}
