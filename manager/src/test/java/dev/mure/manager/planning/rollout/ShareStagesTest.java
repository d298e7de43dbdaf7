package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutTimelines;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.v1.CourseSlot;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutView;
import dev.mure.v1.Route;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the slots and routes of stages by share. RolloutJudgeTest covers their verdicts. */
class ShareStagesTest {

    private static final String COMPLETED = "completed: update completed";
    private static final String BOTH_RUN = "1 v1 running/running+v2 running/running";

    private static Scenario updating(int replicas, UnaryOperator<UpdateConfig.Builder> policy) {
        return withStages(replicas, policy).update("v2");
    }

    /** Creates a stable service with stages of 10 % and 50 %. */
    private static Scenario withStages(int replicas, UnaryOperator<UpdateConfig.Builder> policy) {
        return Scenario.nodes(3).create("v1", replicas).domain().settle().advance(5_000)
                .updatePolicy(update -> policy.apply(update.addShares(Share.newBuilder().setPercent(10))
                        .addShares(Share.newBuilder().setPercent(50))));
    }

    private static Scenario pausedAtFirstStage(int replicas) {
        return updating(replicas, update -> update).settleFor(10_000);
    }

    private static UpdateConfig.Builder waiting(UpdateConfig.Builder update) {
        return update.setCanaryWait(Durations.fromSeconds(60));
    }

    private static String status(Scenario web) {
        Route route = ServiceRoutes.of(web.state(), "web").orElseThrow();
        return web.countRunning("v1") + " old, " + web.countRunning("v2") + " new"
                + (route.hasShare() ? " with " + Math.round(100 * route.getShare().getFraction()) + " %" : "");
    }

    @Test
    void aReleaseThatDropsAnExclusiveVolumeHasItsStages() {
        Scenario web = Scenario.nodes(3).create("v1", 0).volumePerSlot("/data").scale(1).domain().settleFor(6_000)
                .updatePolicy(update -> update.addShares(Share.newBuilder().setPercent(10)))
                .update(spec -> spec.setContainer(spec.getContainer().toBuilder().clearMounts().setImage("v2")))
                .settleFor(20_000);

        assertThat(status(web)).isEqualTo("1 old, 1 new with 10 %");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 1, 1, 1", "2, 1, 1, 1, 1", "3, 2, 1, 1, 2", "11, 9, 2, 5, 6"})
    void eachStageHasItsShareWithAnyNumberOfReplicas(int replicas, int old1, int new1, int old2, int new2) {
        Scenario web = pausedAtFirstStage(replicas);
        assertThat(status(web)).isEqualTo(old1 + " old, " + new1 + " new with 10 %");
        assertThat(web.update())
                .isEqualTo("paused: update paused at a share of 10 % of the requests: promote, resume or abort it");

        assertThat(status(web.resume().settleFor(10_000))).isEqualTo(old2 + " old, " + new2 + " new with 50 %");

        assertThat(status(web.resume().settleFor(10_000))).isEqualTo("0 old, " + replicas + " new");
        assertThat(web.update()).isEqualTo(COMPLETED);
    }

    @Test
    void theFirstNewTasksGetNoMoreThanTheirPartUntilTheStageIsReached() {
        Scenario web = updating(20, update -> update.setDelay(Durations.fromSeconds(10))).settle();

        assertThat(status(web)).isEqualTo("19 old, 1 new with 5 %");
    }

    @Test
    void aPromotionSkipsTheRemainingStages() {
        Scenario web = updating(1, ShareStagesTest::waiting).settleFor(10_000);

        web.control(RolloutControl.promote(web.state(), web.service(), web.now())).settle();

        assertThat(status(web)).isEqualTo("0 old, 1 new");
        assertThat(web.update()).isEqualTo(COMPLETED);
    }

    @Test
    void aResumeDoesNotCutAWaitShort() {
        Scenario web = updating(1, ShareStagesTest::waiting).settleFor(10_000);
        web.control(RolloutControl.pause(web.state(), web.service(), web.now())).advance(600_000);

        assertThat(status(web.resume().settle())).isEqualTo("1 old, 1 new with 10 %");
        assertThat(web.rollout().getCanaryUntilClockMillis()).isEqualTo(web.now() + 60_000);
    }

    @Test
    void aStepPassesTheStageAndPausesWithinTheNext() {
        Scenario web = pausedAtFirstStage(10);

        web.control(RolloutControl.step(web.state(), web.service(), 2, web.now())).settleFor(5_000);

        assertThat(status(web)).isEqualTo("7 old, 3 new with 30 %");
        assertThat(web.update()).startsWith("paused: update paused after the requested steps");
    }

    @ParameterizedTest
    @CsvSource({"2, 1, 1, 1", "2, 6, 5, 1", "2, 20, 18, 2", "1, 3, 2, 1", "20, 4, 3, 1", "20, 1, 1, 1"})
    void scalingKeepsAnOldTaskAndTheShare(int from, int to, int oldTasks, int newTasks) {
        String expected = oldTasks + " old, " + newTasks + " new with 10 %";

        Scenario paused = pausedAtFirstStage(from).scale(to).settleFor(20_000);
        Scenario waiting = updating(from, ShareStagesTest::waiting).settleFor(10_000).scale(to).settleFor(20_000);

        assertThat(status(paused)).isEqualTo(expected);
        assertThat(paused.update()).startsWith("paused: update paused at a share of 10 %");
        assertThat(status(waiting)).isEqualTo(expected);
        assertThat(status(paused.resume().settleFor(20_000).resume().settleFor(20_000)))
                .isEqualTo("0 old, " + to + " new");
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1", "0, 3, 2", "60, 1, 1", "60, 3, 2"})
    void theStageReturnsAfterAScaleToZero(int waitSeconds, int replicas, int oldTasks) {
        Scenario web = updating(2, update -> update.setCanaryWait(Durations.fromSeconds(waitSeconds)))
                .settleFor(10_000).scale(0).settleFor(3_600_000);
        assertThat(web.update()).startsWith("paused: update paused because the service was scaled to 0");

        web.scale(replicas).settleFor(20_000);

        assertThat(status(web)).isEqualTo(oldTasks + " old, 1 new with 10 %");
    }

    @Test
    void theLastOldTaskIsRetainedAlthoughScalingAddedNewOnes() {
        Scenario web = pausedAtFirstStage(2).reject(1).scale(6).resume().settleFor(10_000);

        assertThat(status(web)).isEqualTo("1 old, 6 new with 50 %");
    }

    @Test
    void theStageReturnsAlthoughTheRemovedTasksWereStillStopping() {
        Scenario web = pausedAtFirstStage(2).scale(0).scale(1).settleFor(20_000);

        assertThat(status(web)).isEqualTo("1 old, 1 new with 10 %");
    }

    @Test
    void anUpdateWithoutReplicasCanBePromoted() {
        Scenario web = pausedAtFirstStage(2).scale(0).settle();

        web.control(RolloutControl.promote(web.state(), web.service(), web.now())).settleFor(10_000);

        assertThat(web.update()).isEqualTo(COMPLETED);
        assertThat(status(web.scale(2).settle())).isEqualTo("0 old, 2 new");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0", "2, 1, 1", "6, 5, 1"})
    void scalingDoesNotPromoteACanary(int replicas, int oldTasks, int newTasks) {
        Scenario web = Scenario.nodes(3).create("v1", 3).domain().settleFor(5_000)
                .updatePolicy(update -> update.setCanary(Share.newBuilder().setCount(1)))
                .update("v2").settleFor(10_000);

        assertThat(status(web.scale(replicas).settleFor(10_000))).isEqualTo(oldTasks + " old, " + newTasks + " new");
    }

    private static Scenario withCanary(UnaryOperator<UpdateConfig.Builder> policy) {
        return Scenario.nodes(3).create("v1", 4).domain().settleFor(5_000)
                .updatePolicy(update -> policy.apply(update.setCanary(Share.newBuilder().setCount(1))))
                .update("v2").settleFor(10_000);
    }

    private static Explanation explain(Scenario web) {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).of(web.service()).getFirst();
    }

    @ParameterizedTest
    @CsvSource({"0, 4", "1, 4", "0, 2"})
    void theCanaryReturnsWhenTheServiceHasRoomForItAgain(int fewer, int replicas) {
        Scenario web = withCanary(update -> update).scale(fewer).settleFor(60_000);
        assertThat(web.update()).startsWith("paused: update paused with too few replicas for its canary");
        assertThat(explain(web).getSummary()).startsWith("canary: no task runs the new revision");
        assertThat(explain(web).getCommand()).isEqualTo("mure service scale web=4");
        assertThat(explain(web).hasAction()).isFalse();

        web.scale(replicas).settleFor(20_000);

        assertThat(status(web)).isEqualTo((replicas - 1) + " old, 1 new");
        assertThat(web.update()).startsWith("paused: update paused after its canary of 1 of " + replicas + " tasks");
        assertThat(explain(web).getCommand()).isEqualTo("mure rollout promote web");
    }

    @Test
    void aScaleToZeroDoesNotCutACanarysWaitShort() {
        Scenario web = withCanary(ShareStagesTest::waiting).scale(0).settleFor(3_600_000).scale(4).settleFor(20_000);

        assertThat(status(web)).isEqualTo("3 old, 1 new");
        assertThat(status(web.settleFor(120_000))).isEqualTo("0 old, 4 new");
    }

    @ParameterizedTest
    @CsvSource({"fresh, 0", "fresh, 1", "paused, 0", "paused, 1", "waiting, 0", "waiting, 1"})
    void aReleaseThatComesWithAScaleToZeroRunsEverywhereAfterwards(String before, int maxUnavailable) {
        Scenario web = withCanary(before.equals("paused") ? update -> update : ShareStagesTest::waiting);
        if (before.equals("fresh")) {
            web.settleFor(600_000);
        }
        if (maxUnavailable > 0) {
            web.maxUnavailable(maxUnavailable);
        }

        web.atOnce(() -> web.update("v3").scale(0)).settleFor(60_000);

        assertThat(web.update()).doesNotStartWith("paused");
        assertThat(web.scale(4).settleFor(20_000).countRunning("v3")).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aCanaryWithTooFewReplicasCanBeResumed(int replicas) {
        Scenario web =
                withCanary(ShareStagesTest::waiting).scale(0).settleFor(20_000).scale(replicas).settleFor(20_000);

        assertThat(web.resume().settleFor(20_000).update()).startsWith("completed");
    }

    @Test
    void aResumeWithoutReplicasPassesOnlyOneStage() {
        Scenario web = withCanary(update -> update.addPauseAfter(Share.newBuilder().setCount(2))).scale(0)
                .settleFor(20_000).resume().settleFor(20_000);

        assertThat(web.update()).startsWith("paused: update paused with too few replicas for its stage");
        assertThat(status(web.scale(4).settleFor(30_000))).isEqualTo("2 old, 2 new");
    }

    @Test
    void aLaterStageReturnsToo() {
        Scenario web = withCanary(update -> update.addPauseAfter(Share.newBuilder().setCount(2))).resume()
                .settleFor(20_000).scale(0).settleFor(20_000).scale(4).settleFor(30_000);

        assertThat(status(web)).isEqualTo("2 old, 2 new");
        assertThat(web.update()).startsWith("paused: update paused after a stage of 2 of 4 tasks");
    }

    @Test
    void aCanaryThatAUserHasPausedWaitsForThatUser() {
        Scenario web = withCanary(update -> update);
        web.control(RolloutControl.pause(web.state(), web.service(), web.now()));

        assertThat(status(web.scale(0).settleFor(20_000).scale(4).settleFor(20_000))).isEqualTo("4 old, 0 new");
        assertThat(status(web.resume().settleFor(20_000))).isEqualTo("3 old, 1 new");
    }

    @Test
    void aNewTaskThatIsLostWithItsNodeIsReplacedAndTheStageStartsOver() {
        Scenario web = withStages(1, ShareStagesTest::waiting);
        web.availability(web.oldest(1).getNodeId(), Node.Availability.PAUSE).update("v2").settleFor(10_000);

        web.nodeDown(web.newest(1).getNodeId()).settleFor(5_000);

        assertThat(web.desiredTasks()).isEqualTo(BOTH_RUN);
        assertThat(web.rollout().getShareSinceClockMillis()).isEqualTo(web.now());
    }

    @Test
    void aFailedNewTaskLeavesTheOldOneServing() {
        Scenario web = pausedAtFirstStage(1).observe(1, TaskState.TASK_STATE_FAILED).settle();
        assertThat(web.update()).startsWith("paused: update paused due to failure");
        assertThat(status(web)).isEqualTo("1 old, 0 new");

        assertThat(status(web.resume().settleFor(10_000))).isEqualTo("1 old, 1 new with 10 %");
    }

    @Test
    void retriesOfAFailingSlotExtendTheProgressDeadlineOnlyByTheTimeInTheStage() {
        Scenario web = updating(1, update -> waiting(update).setFailureAction(UpdateConfig.FailureAction.CONTINUE));
        // A stage with room for a second slot permits the retries.
        web.reject(1).scale(20);
        long deadline = web.rollout().getProgressDeadlineClockMillis();

        // The stage is in effect during the restart delay between a failure and its retry.
        for (int attempt = 0; attempt < 2; attempt++) {
            web.advance(20_000).observe(1, TaskState.TASK_STATE_REJECTED).advance(5_000);
        }

        assertThat(web.rollout().getProgressDeadlineClockMillis()).isEqualTo(deadline + 2 * 5_000);
    }

    @Test
    void anUpdateWhoseOnlyOldTaskFailsCompletesAndIsStillWatched() {
        Scenario web = updating(1, ShareStagesTest::waiting).settleFor(10_000);

        web.observe(web.oldest(1), TaskState.TASK_STATE_FAILED).settle();

        assertThat(web.update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getSummary()).startsWith("not judged yet");
        assertThat(web.rollout().hasWatch()).isTrue();
    }

    @Test
    void anUpdateBackToTheStableSpecHasNoStages() {
        Scenario web = pausedAtFirstStage(3).update("v1").settleFor(5_000);

        assertThat(status(web)).isEqualTo("3 old, 0 new");
        assertThat(web.update()).isEqualTo(COMPLETED);
    }

    @Test
    void theViewShowsTheStageAndCountsAllWaits() {
        Scenario web = updating(1, ShareStagesTest::waiting).settleFor(10_000);

        RolloutView view = new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout());

        assertThat(view.getWaitingForList()).containsExactly("stage: revision 2 gets 10 % of the requests: 55s left");
        assertThat(view.getEstimate().getSeconds()).isEqualTo(115);
        assertThat(RolloutTimelines.of(web.state(), web.service(), web.rollout(), web.now()).getSlotsList())
                .extracting(CourseSlot::getPhase).containsExactly(CourseSlot.Phase.GOOD);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 60})
    void aDryRunListsTheSharesAndAssumesTheVerdicts(int waitSeconds) {
        Scenario web = updating(3, update -> update.setCanaryWait(Durations.fromSeconds(waitSeconds)));

        Forecast forecast = Forecast.of(web.state(), "web", List.of(), web.now(), () -> true);

        assertThat(forecast.waves()).extracting(wave -> wave.moves().size(), Forecast.Wave::shares)
                .containsExactly(tuple(1, List.of(10)), tuple(1, List.of(50)), tuple(1, List.of()));
        assertThat(forecast.durationMillis().orElseThrow()).isGreaterThan(2_000L * waitSeconds);
    }
}
