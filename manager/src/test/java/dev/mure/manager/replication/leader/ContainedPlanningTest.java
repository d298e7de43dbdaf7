package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.SkippablePlanner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainedFailure;
import dev.mure.v1.NodeState;
import dev.mure.v1.SetNodeState;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContainedPlanningTest {

    private static final long NOW = 2_000;
    private static final Changes N1_CHANGED = Changes.due(List.of(TimerKey.node("n1")));
    private static final Planner THROWING = (_, _, _) -> {
        throw new IllegalStateException("a bug");
    };

    private final ClusterState twoNodes = Scenario.nodes(2).state();

    private static ContainedPlanning planning(Planner... planners) {
        return new ContainedPlanning(new PlanningRound(List.of(planners)));
    }

    private static Planner skippable(String name, Planner planner) {
        return new SkippablePlanner(name, "", planner);
    }

    /** Returns a planner that keeps a node's mesh number at the given value. */
    private static Planner numbering(String node, int number) {
        return (state, _, _) -> {
            Plan.Builder plan = new Plan.Builder();
            if (state.node(node).orElseThrow().getMeshNumber() != number) {
                plan.setMeshNumber(node, number);
            }
            return plan.build();
        };
    }

    private static Planner throwingOnceNumbered(String node, Planner otherwise) {
        return (state, changed, now) -> (state.node(node).orElseThrow().getMeshNumber() > 0 ? THROWING : otherwise)
                .plan(state, changed, now);
    }

    private static List<String> numberedNodes(Plan plan) {
        return plan.mutations().stream().map(mutation -> mutation.getSetMeshNumber().getNodeId()).toList();
    }

    @Test
    void discardsTheEarlierPlansOfAPlannerThatFails() {
        ContainedPlanning planning = planning(skippable("buggy", throwingOnceNumbered("n2", numbering("n2", 2))),
                skippable("sound", numbering("n1", 1)));

        assertThat(numberedNodes(planning.run(twoNodes, N1_CHANGED, NOW))).containsExactly("n1");
        assertThat(planning.failures().names()).containsExactly("buggy");
    }

    @Test
    void skipsAPlannerWhoseResultMakesACorePlannerFail() {
        ContainedPlanning planning =
                planning(throwingOnceNumbered("n2", numbering("n1", 1)), skippable("buggy", numbering("n2", 2)));

        assertThat(numberedNodes(planning.run(twoNodes, N1_CHANGED, NOW))).containsExactly("n1");
        assertThat(planning.failures().names()).containsExactly("buggy");
    }

    @Test
    void skipsAPlannerThatPreventsAFixedPoint() {
        Planner restless = (_, _, _) -> {
            Plan.Builder plan = new Plan.Builder();
            plan.setNodeState(SetNodeState.newBuilder().setNodeId("n2").setState(NodeState.NODE_STATE_READY));
            return plan.build();
        };
        ContainedPlanning planning = planning(skippable("buggy", restless), skippable("sound", numbering("n1", 1)));

        assertThat(numberedNodes(planning.run(twoNodes, N1_CHANGED, NOW))).containsExactly("n1");
        assertThat(planning.failures().names()).containsExactly("buggy");
    }

    @Test
    void aCorePlannerThatFailsByItselfIsNotContained() {
        ContainedPlanning planning = planning(skippable("sound", numbering("n1", 1)), THROWING);

        assertThatThrownBy(() -> planning.run(twoNodes, N1_CHANGED, NOW)).hasRootCauseMessage("a bug");
        assertThat(planning.failures().names()).isEmpty();
    }

    @Test
    void backsOffAndIsNotClearedByChangesOfOtherObjects() {
        ContainedPlanning planning = planning(skippable("buggy", (state, changed, now) -> changed.nodes().contains("n1")
                ? THROWING.plan(state, changed, now)
                : Plan.EMPTY));
        planning.run(twoNodes, N1_CHANGED, NOW);
        List<ContainedFailure> first = planning.failures().list();

        long now = NOW;
        for (long seconds : new long[]{1, 2, 4, 8, 16, 32, 60, 60}) {
            planning.run(twoNodes, N1_CHANGED, now);
            assertThat(planning.failures().millisUntilRetry(now)).isEqualTo(seconds * 1_000);
            now += seconds * 1_000;
            planning.run(twoNodes, Changes.due(List.of(TimerKey.node("n2"))), now);
            planning.retry(twoNodes, now);
        }
        assertThat(planning.failures().list()).isEqualTo(first);
    }

    @Test
    void aSuccessfulRetrySetsTheMissedTimersAndClearsTheFailure() {
        ContainedPlanning planning = planning(skippable("buggy", (state, changed, now) -> {
            Plan.Builder plan = new Plan.Builder();
            changed.nodes().forEach(node -> plan.wakeAt(TimerKey.node(node), 9_000));
            return now == NOW ? THROWING.plan(state, changed, now) : plan.build();
        }));
        planning.run(twoNodes, N1_CHANGED, NOW);

        assertThat(planning.retry(twoNodes, NOW + 999)).isEqualTo(Plan.EMPTY);
        assertThat(planning.retry(twoNodes, NOW + 1_000).wakeups().times())
                .containsOnlyKeys(TimerKey.node("n1"), TimerKey.node("n2"));
        assertThat(planning.failures().list()).isEmpty();
    }
}
