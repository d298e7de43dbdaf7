package dev.mure.manager.planning.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.CourseGate;
import dev.mure.v1.CourseSlot;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutCourse;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Compares the predicted timeline of a rollout with the planners' actual behaviour. Slots become healthy after 10 s,
 * and each lane has a delay of 20 s.
 */
class RolloutTimelinesTest {

    private static Scenario updated(int replicas, UnaryOperator<UpdateConfig.Builder> policy) {
        return Scenario.nodes(2).create("v1", replicas).settleFor(10_000)
                .policy(usual -> policy.apply(usual.setParallelism(count(2))
                        .setMinHealthy(Durations.fromSeconds(10)).setDelay(Durations.fromSeconds(20))))
                .update("v2")
                .settle();
    }

    private static Share count(int slots) {
        return Share.newBuilder().setCount(slots).build();
    }

    private static RolloutCourse course(Scenario web) {
        return RolloutTimelines.of(web.state(), web.service(), web.rollout(), web.now());
    }

    private static List<RolloutWait> waits(Scenario web) {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitsList();
    }

    /** Formats each slot like {@code 3 AHEAD lane 1, 30-40}, with times in seconds since the update started. */
    private static List<String> slots(Scenario web) {
        long begun = web.rollout().getStartedClockMillis();
        return course(web).getSlotsList().stream()
                .map(slot -> slot.getSlot() + " " + slot.getPhase() + (slot.getLane() == 0
                        ? ""
                        : " lane " + slot.getLane() + ", " + (slot.getBeginClockMillis() - begun) / 1_000 + '-'
                                + (slot.getEndClockMillis() - begun) / 1_000))
                .toList();
    }

    @Test
    void whatIsAheadComesAsItWasDrawn() {
        Scenario web = updated(5, policy -> policy).settleFor(4_000);
        List<String> drawn = slots(web);
        assertThat(drawn).containsExactly("1 IN_WORK lane 1, 0-10", "2 IN_WORK lane 2, 0-10", "3 AHEAD lane 1, 30-40",
                "4 AHEAD lane 2, 30-40", "5 AHEAD lane 1, 60-70");
        assertThat(course(web).getSlots(0).getGoodClockMillis()).isEqualTo(web.now() + 6_000);

        assertThat(slots(web.settleFor(70_000)))
                .isEqualTo(drawn.stream().map(slot -> slot.replaceAll("IN_WORK|AHEAD", "GOOD")).toList());
    }

    @Test
    void saysUntilWhenItWaits() {
        Scenario web = updated(3, policy -> policy).settleFor(4_000);
        assertThat(waits(web)).extracting(RolloutWait::getGate, RolloutWait::getSlot, RolloutWait::getUntilClockMillis)
                .containsExactly(tuple(Gate.MIN_HEALTHY, 1, web.now() + 6_000),
                        tuple(Gate.MIN_HEALTHY, 2, web.now() + 6_000));

        assertThat(waits(web.settleFor(7_000))).containsExactly(RolloutWait.newBuilder().setGate(Gate.DELAY)
                .setWords("delay").setUntilClockMillis(web.now() + 19_000).build());
    }

    @Test
    void gatesAreAheadWaitAndArePassed() {
        Scenario web = updated(4, policy -> policy.setCanary(count(1)).addPauseAfter(count(3)));
        assertThat(gates(web)).containsExactly("1 AHEAD", "3 AHEAD");
        assertThat(slots(web)).containsExactly("1 IN_WORK lane 1, 0-10", "2 AHEAD", "3 AHEAD", "4 AHEAD");

        assertThat(gates(web.settleFor(20_000))).containsExactly("1 WAITS", "3 AHEAD");
        assertThat(waits(web)).extracting(RolloutWait::getGate).containsExactly(Gate.PAUSE);

        assertThat(gates(web.resume())).containsExactly("1 PASSED", "3 AHEAD");
    }

    private static List<String> gates(Scenario web) {
        return course(web).getGatesList().stream().map(gate -> gate.getAfterSlots() + " " + gate.getState()).toList();
    }

    @Test
    void aCanaryThatIsPromotedByItselfHasItsTime() {
        Scenario web = updated(2, policy -> policy.setCanary(count(1)).setCanaryWait(Durations.fromSeconds(30)));
        assertThat(slots(web).getLast()).isEqualTo("2 AHEAD lane 2, 40-50");

        CourseGate gate = course(web.settleFor(20_000)).getGates(0);
        assertThat(gate.getState()).isEqualTo(CourseGate.State.WAITS);
        assertThat(gate.getUntilClockMillis()).isEqualTo(web.now() + 20_000);
        assertThat(slots(web.settleFor(31_000)).getLast()).isEqualTo("2 GOOD lane 2, 40-50");
    }

    @Test
    void slotsThatMustLeaveTheirNodeComeFirstAsInThePlanner() {
        Scenario web = updated(6, policy -> policy.setParallelism(count(1)));
        web.availability(web.newest(6).getNodeId(), Node.Availability.DRAIN);
        List<Integer> drawn = course(web).getSlotsList().stream().map(CourseSlot::getSlot).toList();
        assertThat(drawn).isNotEqualTo(List.of(1, 2, 3, 4, 5, 6));

        assertThat(course(web.settleFor(200_000)).getSlotsList()).extracting(CourseSlot::getSlot).isEqualTo(drawn);
    }

    @Test
    void ofManySlotsOnlyThoseAroundTheWork() {
        Scenario web = updated(130, policy -> policy.setParallelism(count(40))).pass(30_000);
        RolloutCourse course = course(web);
        assertThat(List.of(course.getSlotsBefore(), course.getSlotsCount(), course.getSlotsAfter()))
                .containsExactly(15, 100, 15);
    }
}
