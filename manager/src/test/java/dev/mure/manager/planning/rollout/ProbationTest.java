package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.Mutation;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutView;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateConfig.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that resuming a failed update costs no further replica. */
class ProbationTest {

    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;
    private static final long MONITOR_MILLIS = 30_000;

    /** Starts an update of eight replicas to a release with a health check. */
    private static Scenario updating(RestartPolicy.Condition restart, UnaryOperator<UpdateConfig.Builder> policy) {
        return Scenario.nodes(3).create("v1", 8, rule -> rule.setCondition(restart)).settleFor(5_000)
                .updatePolicy(update -> policy.apply(update.setMonitor(Durations.fromMillis(MONITOR_MILLIS))))
                .update(spec -> spec.setContainer(spec.getContainerBuilder().setImage("v2")
                        .setHealth(HealthConfig.newBuilder().addTest("CMD").addTest("true"))))
                .settleFor(500);
    }

    private static Scenario paused(UnaryOperator<UpdateConfig.Builder> policy) {
        return updating(RestartPolicy.Condition.ANY, policy).observe(1, FAILED).settle();
    }

    private static Scenario set(Scenario web, SetRollout.Builder changes) {
        return web.control(RolloutControl.set(web.state(), web.service(), changes.build()));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # order, parallelism, min-healthy, restart condition, old tasks that remain
            STOP_FIRST,  1, 0, ANY,  7
            STOP_FIRST,  2, 0, ANY,  6
            STOP_FIRST,  1, 1, ANY,  7
            STOP_FIRST,  1, 0, NONE, 7
            START_FIRST, 1, 0, ANY,  8
            START_FIRST, 1, 1, NONE, 8
            AUTO,        1, 0, ANY,  8
            """)
    void aFailedSlotMustRunForTheMonitorTime(Order order, int parallelism, int minHealthy,
            RestartPolicy.Condition restart, long remaining) {
        Scenario web = updating(restart, update -> update.setOrder(order)
                .setParallelism(Share.newBuilder().setCount(parallelism))
                .setMinHealthy(Durations.fromSeconds(minHealthy)));

        for (int i = 0; i < 3; i++) {
            web.observe(1, FAILED).settle().resume().leaderChange().settleFor(MONITOR_MILLIS - 100);
            assertThat(web.countRunning("v1")).isEqualTo(remaining);
        }

        assertThat(web.settleFor(100).countRunning("v1")).isLessThan(remaining);
        assertThat(web.settleFor(2 * MONITOR_MILLIS).update()).startsWith("completed");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            STOP_FIRST  | monitoring after a failure: 20s left until the next slot
            START_FIRST | web.1 runs on n1, monitoring after a failure: 20s left
            """)
    void theWaitIsAnnouncedAndIsNoProblem(Order order, String line) {
        Scenario web = paused(update -> update.setOrder(order)).resume().settleFor(10_000);

        RolloutView view = new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout());

        assertThat(view.getWaitingForList()).containsExactly(line);
        assertThat(view.getEstimate()).isEqualTo(Durations.fromMillis(20_000 + MONITOR_MILLIS));
        assertThat(new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST", "START_FIRST"})
    void theWaitCountsTowardsNoDeadline(Order order) {
        Scenario web = paused(update -> update.setOrder(order).setMinHealthy(Durations.fromSeconds(1))
                .setStartDeadline(Durations.fromSeconds(1)).setProgressDeadline(Durations.fromSeconds(1)));

        assertThat(web.resume().settleFor(3 * MONITOR_MILLIS).update()).startsWith("completed");
    }

    @Test
    void theTimeThatARestartedTaskHasRunCounts() {
        Scenario web = paused(update -> update).settleFor(2 * MONITOR_MILLIS);

        assertThat(web.resume().settleFor(5_000).countRunning("v2")).isEqualTo(8);
    }

    @Test
    void aSlotThatAScaleUpAddedMustProveItselfToo() {
        Scenario web = updating(RestartPolicy.Condition.NONE, update -> update).scale(9).settle().observe(9, FAILED);

        assertThat(web.resume().settleFor(MONITOR_MILLIS - 100).countRunning("v1")).isEqualTo(7);
        assertThat(web.settleFor(100).countRunning("v2")).isEqualTo(9);
    }

    @Test
    void nothingWaitsIfThePolicyToleratesTheFailure() {
        for (SetRollout.Builder changes : List.of(SetRollout.newBuilder().setMaxFailureRatio(0.125f),
                SetRollout.newBuilder().setFailureAction(FailureAction.CONTINUE))) {
            assertThat(set(paused(update -> update), changes).resume().settleFor(5_000).countRunning("v1")).isZero();
            assertThat(set(paused(update -> update).resume(), changes).settleFor(5_000).countRunning("v1")).isZero();
        }
    }

    @Test
    void aResumeDoesNotRenewTheToleratedFailures() {
        Scenario web = paused(update -> update.setMaxFailureRatio(0.125f)).observe(2, FAILED);

        web.resume().settleFor(1_000).observe(1, FAILED).settleFor(20_000).observe(2, FAILED);

        assertThat(web.update()).startsWith("paused");
        assertThat(web.countRunning("v1")).isEqualTo(6);
    }

    @Test
    void aFurtherFailureHoldsASwapThatBecomesDueWithIt() {
        Scenario web = paused(update -> update.setParallelism(Share.newBuilder().setCount(2)));
        set(web, SetRollout.newBuilder().setMaxFailureRatio(0.125f)).resume().observe(1, TaskState.TASK_STATE_RUNNING);

        web.advance(5_000).atOnce(() -> web.observe(2, FAILED).observe(3, TaskState.TASK_STATE_READY));

        assertThat(web.update()).startsWith("updating");
        assertThat(web.slot(3)).startsWith("v1 running/running");
    }

    @Test
    void aNewRevisionDoesNotWait() {
        Scenario web = paused(update -> update).resume().settle();

        assertThat(web.update("v3").settleFor(5_000).countRunning("v3")).isEqualTo(8);
    }

    @Test
    void aResumedRollbackDoesNotWait() {
        Scenario web = updating(RestartPolicy.Condition.ANY, update -> update).settleFor(2 * MONITOR_MILLIS)
                .rollback().observe(1, FAILED);
        assertThat(web.update()).contains("rollback paused");

        assertThat(web.resume().settle().countRunning("v1")).isEqualTo(8);
    }

    /** The leader may decide several requests before it runs the planners. */
    @ParameterizedTest
    @CsvSource({"2", "3"})
    void aRetriedSlotGetsItsTaskEvenIfThePauseReturnsFirst(int requests) {
        Scenario web = paused(update -> update);
        List<Mutation> batch = new ArrayList<>();
        for (int i = 0; i < requests; i++) {
            ClusterState pending = NextState.of(web.state(), batch, web.now());
            RolloutControl.Outcome outcome = i % 2 == 0
                    ? RolloutControl.resume(pending, web.service(), web.now())
                    : RolloutControl.pause(pending, web.service(), web.now());
            batch.addAll(((RolloutControl.Outcome.Changed) outcome).mutations());
        }

        web.control(new RolloutControl.Outcome.Changed(batch)).settle();

        assertThat(web.desiredTasks()).startsWith("1 v2 running/running");
    }
}
