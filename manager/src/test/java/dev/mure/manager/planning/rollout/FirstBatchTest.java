package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutTimelines;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.v1.FailureKind;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutView;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the wait in which the first batch of an update proves itself. */
class FirstBatchTest {

    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    private static Scenario running(int replicas, Order order) {
        return Scenario.nodes(3).create("v1", replicas).settleFor(5_000).updatePolicy(update -> update.setOrder(order));
    }

    private static TaskSpec.Builder v2WithHealthCheck(TaskSpec.Builder spec) {
        spec.getContainerBuilder().setImage("v2").setHealth(HealthConfig.newBuilder().addTest("CMD").addTest("true"));
        return spec;
    }

    private static RolloutView view(Scenario web) {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout());
    }

    @Test
    void aReleaseThatCrashesAfterThreeSecondsCostsOneOfFourReplicas() {
        Scenario web = Scenario.nodes(3).create("v1", 4).settleFor(5_000).update("v2").settleFor(3_000);

        web.observe(1, FAILED).settleFor(60_000);

        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # order, health check, monitor, delay, min-healthy, seconds until the second slot starts
            STOP_FIRST,  false,  5, 0, 0, 5
            STOP_FIRST,  true,   5, 0, 0, 5
            STOP_FIRST,  false,  2, 0, 0, 2
            STOP_FIRST,  false, 60, 0, 0, 5
            STOP_FIRST,  false,  5, 3, 0, 5
            STOP_FIRST,  false,  5, 8, 0, 8
            STOP_FIRST,  false,  5, 0, 1, 1
            START_FIRST, false,  5, 0, 0, 5
            START_FIRST, true,  60, 0, 0, 5
            START_FIRST, true,   5, 3, 0, 5
            START_FIRST, true,   5, 8, 0, 8
            START_FIRST, true,   5, 0, 1, 1
            AUTO,        true,   5, 0, 0, 5
            """)
    void theSecondBatchWaitsAsAnnounced(Order order, boolean healthCheck, int monitor, int delay, int minHealthy,
            long seconds) {
        Scenario web = running(2, order).updatePolicy(update -> update.setMonitor(Durations.fromSeconds(monitor))
                .setDelay(Durations.fromSeconds(delay)).setMinHealthy(Durations.fromSeconds(minHealthy)));
        (healthCheck ? web.update(FirstBatchTest::v2WithHealthCheck) : web.update("v2")).settle();
        long announced = RolloutTimelines.of(web.state(), web.service(), web.rollout(), web.now()).getSlots(0)
                .getRestUntilClockMillis();

        assertThat(web.advance(seconds * 1_000 - 1).leaderChange().settle().countRunning("v2")).isEqualTo(1);
        assertThat(web.advance(1).settle().countRunning("v2")).isEqualTo(2);
        assertThat(web.now()).isEqualTo(announced);
    }

    @Test
    void laterBatchesDoNotWait() {
        Scenario web = running(20, Order.STOP_FIRST)
                .updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))).update("v2");

        assertThat(web.settleFor(4_000).countRunning("v2")).isEqualTo(2);
        assertThat(view(web).getWaitingForList())
                .containsExactly("monitoring the first batch: 1s left until the next slot");
        assertThat(new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all()).isEmpty();
        assertThat(web.settleFor(1_000).countRunning("v2")).isEqualTo(20);
    }

    @Test
    void laterBatchesDoNotWaitIfTheHealthCheckComesFromTheImage() {
        Scenario web = running(6, Order.START_FIRST).update("v2");
        web.commit(Mutation.newBuilder().setPutRevision(web.state().currentRevision(web.service()).orElseThrow()
                .toBuilder().setImageDetails(ImageDetails.newBuilder().setHealthCheck(true))));

        assertThat(web.settleFor(4_900).countRunning("v1")).isEqualTo(6);
        assertThat(web.settleFor(100).countRunning("v1")).isZero();
    }

    @Test
    void aSingleReplicaSurvivesWithStartFirst() {
        Scenario web = running(1, Order.START_FIRST).update(FirstBatchTest::v2WithHealthCheck).settleFor(3_000);
        assertThat(view(web).getWaitingForList())
                .containsExactly("web.1 runs on n1, monitoring the first batch: 2s left");
        assertThat(new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all()).isEmpty();

        web.observe(1, FAILED).settleFor(60_000);

        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running");
    }

    @Test
    void theFinalMonitorPeriodBeginsWhenTheOldTaskStops() {
        Scenario web = running(1, Order.START_FIRST).update(FirstBatchTest::v2WithHealthCheck);

        assertThat(web.settleFor(5_000).desiredTasks()).isEqualTo("1 v2 running/running");
        assertThat(web.settleFor(4_900).update()).startsWith("updating");
        assertThat(web.settleFor(100).update()).startsWith("completed");
    }

    @Test
    void anOldTaskThatSharesWritableDataDoesNotStay() {
        Scenario web = running(2, Order.START_FIRST).update(spec -> spec.setContainer(spec.getContainerBuilder()
                .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"))));

        web.settleFor(20_000).update(FirstBatchTest::v2WithHealthCheck).settle();

        assertThat(web.desiredTasks()).isEqualTo("1 v2 running/running, 2 v1 running/running");
        assertThat(web.settleFor(4_900).countRunning("v2")).isEqualTo(1);
        assertThat(web.settleFor(100).countRunning("v2")).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # type, old source, new source, read-only, old tasks that stay
            VOLUME, data,                 data,                 false, 0
            VOLUME, data,                 data,                 true,  1
            VOLUME, data,                 other,                false, 1
            VOLUME, data-{{.Task.ID}},    data-{{.Task.ID}},    false, 1
            BIND,   /srv/db,              /srv/db/main,         false, 0
            BIND,   /srv/db,              /srv/db,              true,  1
            BIND,   /srv/one,             /srv/two,             false, 1
            BIND,   /var/run/docker.sock, /var/run/docker.sock, false, 1
            BIND,   /etc/localtime,       /etc/localtime,       false, 1
            """)
    void onlyDataThatBothTasksWriteIsShared(Mount.Type type, String oldSource, String newSource, boolean readOnly,
            int staying) {
        Mount.Builder mount = Mount.newBuilder().setType(type).setTarget("/files").setReadOnly(readOnly);
        Scenario web = running(1, Order.START_FIRST)
                .update(spec -> spec.setContainer(spec.getContainerBuilder().addMounts(mount.setSource(oldSource))))
                .settleFor(10_000);

        web.update(spec -> v2WithHealthCheck(spec)
                .setContainer(spec.getContainerBuilder().setMounts(0, mount.setSource(newSource)))).settleFor(4_900);

        assertThat(web.countRunning("v2")).isEqualTo(1);
        assertThat(web.countRunning("v1")).isEqualTo(staying);
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, 1, 5", "STOP_FIRST, 4, 10", "START_FIRST, 1, 10", "START_FIRST, 4, 10"})
    void theEstimateIncludesTheWait(Order order, int replicas, long seconds) {
        Scenario web = running(replicas, order).updatePolicy(update -> update.setMonitor(Durations.fromSeconds(5)))
                .update(FirstBatchTest::v2WithHealthCheck);

        assertThat(view(web).getEstimate()).isEqualTo(Durations.fromSeconds(seconds));
        assertThat(web.settleFor(seconds * 1_000 - 100).update()).startsWith("updating");
        assertThat(web.settleFor(100).update()).startsWith("completed");
    }

    @Test
    void aRollbackDoesNotWait() {
        Scenario web = running(4, Order.STOP_FIRST).update("v2").settleFor(20_000);

        assertThat(web.rollback().settle().countRunning("v1")).isEqualTo(4);
    }

    @Test
    void onlyRunningSlotsWait() {
        Scenario web = running(4, Order.STOP_FIRST).observe(2, FAILED).observe(3, FAILED).observe(4, FAILED);

        assertThat(web.update("v2").settle().countRunning("v2")).isEqualTo(3);
        assertThat(web.settleFor(4_900).countRunning("v1")).isEqualTo(1);
        assertThat(web.settleFor(100).countRunning("v2")).isEqualTo(4);
    }

    @Test
    void anOldTaskThatHasComeUpSinceItsSlotStartedWaitsToo() {
        Scenario web = Scenario.nodes(3).create("hang", 2).settle().update("hang2").settle();
        web.observe(1, TaskState.TASK_STATE_RUNNING).observe(web.oldest(2), TaskState.TASK_STATE_RUNNING).settle();

        assertThat(web.advance(4_999).slot(2)).isEqualTo("hang running/running, hang2 ready/ready");
        assertThat(web.advance(1).slot(2)).startsWith("hang shutdown/running");
    }

    @Test
    void aSlotWhoseNodeReturnsDoesNotEnlargeTheFirstBatch() {
        Scenario web = Scenario.nodes(2).createGlobal("v1").settleFor(5_000).maxUnavailable(2).update("v2");
        web.availability("n1", Node.Availability.PAUSE).observe(2, TaskState.TASK_STATE_READY);
        web.availability("n1", Node.Availability.ACTIVE);

        assertThat(web.settleFor(4_900).countRunning("v1")).isEqualTo(1);
        assertThat(web.settleFor(100).countRunning("v2")).isEqualTo(2);
    }

    @Test
    void theReplacementOfANewTaskWhoseNodeWasRemovedProvesItself() {
        Scenario web = running(2, Order.STOP_FIRST).update("hang").settle();
        String node = web.newest(1).getNodeId();
        web.nodeDown(node).removeNode(node).settle().observe(1, TaskState.TASK_STATE_RUNNING);

        assertThat(web.settleFor(4_900).countRunning("v1")).isEqualTo(1);
        assertThat(web.settleFor(100).countRunning("v1")).isZero();
    }

    @Test
    void theNextSlotProvesItselfAfterAToleratedFailure() {
        Scenario web = running(4, Order.STOP_FIRST).updatePolicy(update -> update.setMaxFailureRatio(0.25f));

        web.update("v2").settleFor(3_000).observe(1, FAILED).settleFor(3_000).observe(2, FAILED).settleFor(60_000);

        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void aRetriedSlotStaysInTheFirstBatch() {
        Scenario web = running(6, Order.STOP_FIRST)
                .updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))).update("v2");

        web.fail(2, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).settleFor(4_900);

        assertThat(web.countRunning("v2")).isEqualTo(2);
    }

    @Test
    void aResumeAfterAFailureWaitsAgain() {
        Scenario web = running(4, Order.STOP_FIRST).update("v2").settleFor(3_000).observe(1, FAILED).settleFor(1_000);

        assertThat(web.resume().settleFor(4_900).countRunning("v1")).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST", "START_FIRST"})
    void theWaitCountsTowardsNoDeadline(Order order) {
        Scenario web = running(2, order).updatePolicy(update -> update.setStartDeadline(Durations.fromSeconds(1))
                .setProgressDeadline(Durations.fromSeconds(1)));

        assertThat(web.update(FirstBatchTest::v2WithHealthCheck).settleFor(10_000).update()).startsWith("completed");
    }
}
