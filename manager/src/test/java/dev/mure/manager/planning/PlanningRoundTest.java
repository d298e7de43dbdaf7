package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NodeState;
import dev.mure.v1.SetNodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests running several planners to a fixed point. */
class PlanningRoundTest {

    private static final Changes N1_CHANGED =
            new Changes(new TreeSet<>(List.of("n1")), new TreeSet<>(), new TreeSet<>());

    private static ClusterState twoNodes() {
        return Scenario.nodes(2).state();
    }

    @Test
    void runsNoPlannerWithoutChanges() {
        Planner never = (state, changed, now) -> {
            throw new AssertionError("asked");
        };
        assertThat(new PlanningRound(List.of(never)).run(twoNodes(), Changes.NONE, 2_000)).isEqualTo(Plan.EMPTY);
    }

    @Test
    void eachPlannerSeesTheOthersChangesUntilAFixedPoint() {
        List<String> invocations = new ArrayList<>();
        Planner first = (state, changed, now) -> {
            invocations.add("first " + changed.nodes());
            return Plan.EMPTY;
        };
        Planner second = (state, changed, now) -> {
            invocations.add("second " + changed.nodes());
            Plan.Builder plan = new Plan.Builder();
            if (changed.nodes().contains("n1")) {
                plan.setNodeState(SetNodeState.newBuilder().setNodeId("n2").setState(NodeState.NODE_STATE_DOWN));
            }
            return plan.build();
        };
        Plan plan = new PlanningRound(List.of(first, second)).run(twoNodes(), N1_CHANGED, 2_000);
        assertThat(plan.mutations()).hasSize(1);
        assertThat(invocations).containsExactly("first [n1]", "second [n1]", "first [n2]", "second [n2]");
    }

    @Test
    void aPlannerThatYieldsRunsAgainInTheNextRound() {
        List<String> reconciled = new ArrayList<>();
        Planner yielding = (state, changed, now) -> {
            reconciled.addAll(changed.nodes());
            Plan.Builder plan = new Plan.Builder();
            plan.setNodeState(SetNodeState.newBuilder().setNodeId("n2").setState(NodeState.NODE_STATE_DOWN));
            plan.yieldRound(TimerKey.node("n1"));
            return plan.build();
        };
        Plan plan = new PlanningRound(List.of(yielding)).run(twoNodes(), N1_CHANGED, 2_000);
        assertThat(reconciled).containsExactly("n1");
        assertThat(plan.wakeups().times()).containsOnly(Map.entry(TimerKey.node("n1"), 2_000L));
    }

    @Test
    void theEarliestWakeUpWins() {
        Planner late = (state, changed, now) -> wakeupPlan(9_000);
        Planner early = (state, changed, now) -> wakeupPlan(8_000);
        Plan plan = new PlanningRound(List.of(late, early)).run(twoNodes(), N1_CHANGED, 2_000);
        assertThat(plan.wakeups().times()).containsOnly(Map.entry(TimerKey.node("n1"), 8_000L));
    }

    @Test
    void failsIfThePlannersReachNoFixedPoint() {
        Planner neverConverging = (state, changed, now) -> nodeStatePlan(NodeState.NODE_STATE_READY);
        assertThatThrownBy(() -> new PlanningRound(List.of(neverConverging)).run(twoNodes(), N1_CHANGED, 2_000))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no fixed point");
    }

    private static Plan wakeupPlan(long at) {
        Plan.Builder plan = new Plan.Builder();
        plan.wakeAt(TimerKey.node("n1"), at);
        return plan.build();
    }

    private static Plan nodeStatePlan(NodeState state) {
        Plan.Builder plan = new Plan.Builder();
        plan.setNodeState(SetNodeState.newBuilder().setNodeId("n1").setState(state));
        return plan.build();
    }
}
