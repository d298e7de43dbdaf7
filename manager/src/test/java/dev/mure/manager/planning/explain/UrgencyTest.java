package dev.mure.manager.planning.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Action;
import dev.mure.v1.Explanation;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.Origin;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the metadata of explanations: urgency, start time, root cause and suggested action. */
class UrgencyTest {

    private static List<Explanation> explainAll(Scenario cluster) {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }

    private static long wallTimeSeconds(Scenario cluster) {
        return StateTime.wallTime(cluster.state(), cluster.now()).getSeconds();
    }

    @Test
    void listsBrokenSubjectsFirstWithTheirRootCause() {
        Scenario cluster = Scenario.nodes(2).create("db", 0).update(spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"));
            return spec;
        }).scale(1).settleFor(6_000).availability("n1", Node.Availability.DRAIN);
        long drainedAt = wallTimeSeconds(cluster);
        assertThat(explainAll(cluster.advance(60_000))).extracting(Explanation::getName, Explanation::getUrgency)
                .containsExactly(tuple("web.1", Urgency.URGENCY_BROKEN), tuple("n1", Urgency.URGENCY_NOTE));

        Explanation blocked = explainAll(cluster).getFirst();
        assertThat(blocked.getSince().getSeconds()).isEqualTo(drainedAt);
        assertThat(blocked.getFollowsFromList()).extracting(Origin::getId, Origin::getWords)
                .containsExactly(tuple("n1", "n1 is drained"));
        assertThat(blocked.getAction()).isEqualTo(
                Action.newBuilder().setKind(Action.Kind.ACTIVATE_NODE).setTarget("n1").setTargetName("n1").build());
    }

    @Test
    void aPauseKeepsItsStartTime() {
        Scenario cluster = Scenario.nodes(1).create("v1", 3).settleFor(10_000)
                .updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))).update("v2").settle()
                .advance(5_000);
        long pausedAt = wallTimeSeconds(cluster);

        Explanation canary = explainAll(cluster.advance(60_000).scale(4).settle()).getFirst();
        assertThat(canary.getUrgency()).isEqualTo(Urgency.URGENCY_WAITS);
        assertThat(canary.getSince().getSeconds()).isEqualTo(pausedAt);
        assertThat(cluster.resume().rollout().hasPausedAt()).isFalse();
    }

    @Test
    void aCrashLoopDatesFromItsFirstFailure() {
        Scenario cluster = Scenario.nodes(1).create("v1", 1).settle().advance(3_000);
        long firstFailureAt = wallTimeSeconds(cluster);
        for (int i = 0; i < 3; i++) {
            cluster.advance(i == 0 ? 0 : 60_000).fail(1, TaskState.TASK_STATE_FAILED,
                    FailureKind.FAILURE_KIND_APPLICATION);
        }
        Explanation crashLoop = explainAll(cluster).getFirst();
        assertThat(crashLoop.getSummary()).contains("3 restarts in a row");
        assertThat(crashLoop.getSince().getSeconds()).isEqualTo(firstFailureAt);
        assertThat(crashLoop.getUrgency()).isEqualTo(Urgency.URGENCY_BROKEN);
    }

    @Test
    void aNodeIsDownSinceItsSessionWasLost() {
        Scenario cluster = Scenario.nodes(2).advance(7_000);
        long lostAt = wallTimeSeconds(cluster);
        assertThat(explainAll(cluster.nodeDown("n1").advance(60_000)).getFirst().getSince().getSeconds())
                .isEqualTo(lostAt);
    }

    @Test
    void aFailedUpdateSuggestsARollbackAndASlowStartIsOnlyANote() {
        Explanation failed =
                explainAll(Scenario.nodes(1).create("v1", 2).settleFor(10_000).update("crash").settle()).getFirst();
        assertThat(failed.getUrgency()).isEqualTo(Urgency.URGENCY_BROKEN);
        assertThat(failed.getAction().getKind()).isEqualTo(Action.Kind.ROLL_BACK);

        Explanation slow = explainAll(Scenario.nodes(1).create("hang", 1).settle().advance(20_000)).getFirst();
        assertThat(slow.getUrgency()).isEqualTo(Urgency.URGENCY_NOTE);
        assertThat(slow.hasAction()).isFalse();
    }
}
