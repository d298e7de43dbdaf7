package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.rollout.LaneWait.Rule;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests why the next slot gets no lane. FirstBatchTest and ProbationTest cover the waits for those rules. */
class LanesTest {

    private final Scenario web = Scenario.nodes(3).create("v1", 3).settleFor(6_000);

    private Scenario policy(int parallelism, int delaySeconds) {
        return web.updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(parallelism))
                .setDelay(Durations.fromSeconds(delaySeconds)));
    }

    private Optional<Rule> rule() {
        return LaneWait.of(web.state(), web.service(), web.rollout(), web.now()).map(LaneWait::rule);
    }

    private List<String> lines() {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitingForList();
    }

    @Test
    void aSlotKeepsItsLaneWhileInProgressAndForTheDelay() {
        policy(1, 20).update("v2");
        assertThat(rule()).contains(Rule.OTHER_SLOTS);

        web.settleFor(12_000);
        assertThat(lines()).containsExactly("delay: 8s left until the next slot");
        assertThat(web.advance(7_999).settle().countRunning("v2")).isEqualTo(1);
        assertThat(web.advance(1).settle().countRunning("v2")).isEqualTo(2);
    }

    @Test
    void nothingWaitsOnceEverySlotHasALane() {
        policy(3, 0).update("v2");

        assertThat(rule()).isEmpty();
    }

    @Test
    void aStageLeavesLanesUnused() {
        policy(2, 0).updatePolicy(update -> update.setCanary(Share.newBuilder().setCount(1))).update("v2");

        assertThat(rule()).contains(Rule.STAGE);
    }

    @Test
    void aPrimaryWaitsForTheDelayDespiteAFreeLane() {
        policy(3, 20).taskPolicies(task -> task.addPrimaryCommand("leads"))
                .reportContainer(web.oldest(1), container -> container.setPrimary(true));

        web.update("v2").settleFor(12_000);

        assertThat(lines()).containsExactly("delay: 8s left until the next slot");
    }

    @Test
    void noDelayIsAnnouncedWhileAFailingCheckHoldsTheNextSlot() {
        policy(1, 20).update("v2").settleFor(1_000);

        web.reportContainer(web.newest(1), container -> container.setProvisionalHealth(ProvisionalHealth.FAILING));

        assertThat(rule()).contains(Rule.HEALTH_CHECK);
        assertThat(lines()).noneMatch(line -> line.contains("until the next slot"));
    }

    @Test
    void theBudgetHoldsTheStopAndNotTheLane() {
        web.maxUnavailable(1).observe(3, TaskState.TASK_STATE_FAILED).update("v2");

        assertThat(web.rollout().getSlotsList()).anyMatch(slot -> slot.getStartedClockMillis() > 0);
    }
}
