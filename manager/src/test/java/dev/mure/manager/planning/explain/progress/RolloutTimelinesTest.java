package dev.mure.manager.planning.explain.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.CourseGate;
import dev.mure.v1.CourseSlot;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutCourse;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the predicted timeline of a rollout with the planners' actual behaviour. Slots become healthy after 10 s,
 * and each lane has a delay of 20 s.
 */
class RolloutTimelinesTest {

    private static Scenario startUpdate(int replicas, UnaryOperator<UpdateConfig.Builder> policy) {
        return Scenario.nodes(2).create("v1", replicas).settleFor(10_000)
                .updatePolicy(base -> policy.apply(base.setParallelism(count(2))
                        .setMinHealthy(Durations.fromSeconds(10)).setDelay(Durations.fromSeconds(20))))
                .update("v2")
                .settle();
    }

    private static Share count(int slots) {
        return Share.newBuilder().setCount(slots).build();
    }

    private static RolloutCourse timeline(Scenario web) {
        return RolloutTimelines.of(web.state(), web.service(), web.rollout(), web.now());
    }

    private static List<RolloutWait> waits(Scenario web) {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitsList();
    }

    /** Formats each slot like {@code 3 AHEAD lane 1, 30-40}, with times in seconds since the update started. */
    private static List<String> slots(Scenario web) {
        long startMillis = web.rollout().getStartedClockMillis();
        return timeline(web).getSlotsList().stream()
                .map(slot -> slot.getSlot() + " " + slot.getPhase() + (slot.getLane() == 0
                        ? ""
                        : " lane " + slot.getLane() + ", " + (slot.getBeginClockMillis() - startMillis) / 1_000 + '-'
                                + (slot.getEndClockMillis() - startMillis) / 1_000))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # order, replicas, delay, stage
            STOP_FIRST,  1,  0, none
            STOP_FIRST,  5,  0, none
            STOP_FIRST,  5, 20, none
            START_FIRST, 5, 20, none
            STOP_FIRST,  5, 20, canary
            START_FIRST, 5,  0, canary
            START_FIRST, 1,  0, shares
            START_FIRST, 2,  0, shares
            START_FIRST, 6,  0, shares
            """)
    void theEstimateIsRightAtEverySecond(UpdateConfig.Order order, int replicas, int delay, String stage) {
        UpdateConfig.Builder policy = UpdateConfig.newBuilder().setOrder(order).setParallelism(count(2))
                .setMinHealthy(Durations.fromSeconds(10)).setDelay(Durations.fromSeconds(delay))
                .setMonitor(Durations.fromSeconds(5)).setCanaryWait(Durations.fromSeconds(30)).setNoJudge(true);
        Scenario web = Scenario.nodes(2).create("v1", replicas);
        if (stage.equals("canary")) {
            policy.setCanary(count(1));
        } else if (stage.equals("shares")) {
            web.domain();
            policy.addShares(Share.newBuilder().setPercent(10)).addShares(Share.newBuilder().setPercent(50));
        }
        web.settleFor(10_000).updatePolicy(_ -> policy).update("v2").settle();

        Set<Long> predictedEnds = new LinkedHashSet<>();
        for (int second = 0; second < 300 && web.update().startsWith("updating"); second++) {
            RolloutView view = new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout());
            predictedEnds.add(web.now() + Durations.toMillis(view.getEstimate()));
            web.settleFor(1_000);
        }

        assertThat(predictedEnds).containsExactly(web.now());
    }

    @Test
    void upcomingSlotsRunAsPredicted() {
        Scenario web = startUpdate(5, policy -> policy).settleFor(4_000);
        List<String> predicted = slots(web);
        assertThat(predicted).containsExactly("1 IN_WORK lane 1, 0-10", "2 IN_WORK lane 2, 0-10",
                "3 AHEAD lane 1, 30-40",
                "4 AHEAD lane 2, 30-40", "5 AHEAD lane 1, 60-70");
        assertThat(timeline(web).getSlots(0).getGoodClockMillis()).isEqualTo(web.now() + 6_000);

        assertThat(slots(web.settleFor(70_000)))
                .isEqualTo(predicted.stream().map(slot -> slot.replaceAll("IN_WORK|AHEAD", "GOOD")).toList());
    }

    @Test
    void reportsWhenEachWaitEnds() {
        Scenario web = startUpdate(3, policy -> policy).settleFor(4_000);
        assertThat(waits(web)).extracting(RolloutWait::getGate, RolloutWait::getSlot, RolloutWait::getUntilClockMillis)
                .containsExactly(tuple(Gate.MIN_HEALTHY, 1, web.now() + 6_000),
                        tuple(Gate.MIN_HEALTHY, 2, web.now() + 6_000));

        assertThat(waits(web.settleFor(7_000))).containsExactly(RolloutWait.newBuilder().setGate(Gate.DELAY)
                .setWords("delay").setUntilClockMillis(web.now() + 19_000).setSuffix(" until the next slot").build());
    }

    @Test
    void gatesGoFromAheadToWaitingToPassed() {
        Scenario web = startUpdate(4, policy -> policy.setCanary(count(1)).addPauseAfter(count(3)));
        assertThat(gates(web)).containsExactly("1 AHEAD", "3 AHEAD");
        assertThat(slots(web)).containsExactly("1 IN_WORK lane 1, 0-10", "2 AHEAD", "3 AHEAD", "4 AHEAD");

        assertThat(gates(web.settleFor(20_000))).containsExactly("1 WAITS", "3 AHEAD");
        assertThat(waits(web)).extracting(RolloutWait::getGate).containsExactly(Gate.PAUSE);

        assertThat(gates(web.resume())).containsExactly("1 PASSED", "3 AHEAD");
    }

    private static List<String> gates(Scenario web) {
        return timeline(web).getGatesList().stream().map(gate -> gate.getAfterSlots() + " " + gate.getState()).toList();
    }

    @Test
    void anAutoPromotedCanaryHasAPredictedPromotionTime() {
        Scenario web = startUpdate(2, policy -> policy.setCanary(count(1)).setCanaryWait(Durations.fromSeconds(30)));
        assertThat(slots(web).getLast()).isEqualTo("2 AHEAD lane 2, 40-50");

        CourseGate gate = timeline(web.settleFor(20_000)).getGates(0);
        assertThat(gate.getState()).isEqualTo(CourseGate.State.WAITS);
        assertThat(gate.getUntilClockMillis()).isEqualTo(web.now() + 20_000);
        assertThat(slots(web.settleFor(31_000)).getLast()).isEqualTo("2 GOOD lane 2, 40-50");
    }

    @Test
    void slotsOnADrainedNodeComeFirstAsInThePlanner() {
        Scenario web = startUpdate(6, policy -> policy.setParallelism(count(1)));
        web.availability(web.newest(6).getNodeId(), Node.Availability.DRAIN);
        List<Integer> predicted = timeline(web).getSlotsList().stream().map(CourseSlot::getSlot).toList();
        assertThat(predicted).isNotEqualTo(List.of(1, 2, 3, 4, 5, 6));

        assertThat(timeline(web.settleFor(200_000)).getSlotsList()).extracting(CourseSlot::getSlot)
                .isEqualTo(predicted);
    }

    @Test
    void limitsALargeTimelineToAWindowAroundTheActiveSlots() {
        Scenario web = startUpdate(130, policy -> policy.setParallelism(count(40))).advance(30_000);
        RolloutCourse timeline = timeline(web);
        assertThat(List.of(timeline.getSlotsBefore(), timeline.getSlotsCount(), timeline.getSlotsAfter()))
                .containsExactly(15, 100, 15);
    }
}
