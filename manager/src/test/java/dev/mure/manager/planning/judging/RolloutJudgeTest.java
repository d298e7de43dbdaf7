package dev.mure.manager.planning.judging;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.v1.Explanation;
import dev.mure.v1.Share;
import dev.mure.v1.TrafficVerdict.Outcome;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests judged rollouts from the request counts to their effects, with the real planners. */
class RolloutJudgeTest {

    private static final String COMPLETED = "completed: update completed";
    private static final String UPDATING = "updating: update in progress";
    private static final String BLAMED = "revision 2 got 10 % of the requests and gave 60 of 60 errors";

    private final Scenario web = Scenario.nodes(3);
    private final JudgedScenario traffic = new JudgedScenario(web);

    private void update(int replicas, UnaryOperator<UpdateConfig.Builder> policy) {
        web.create("v1", replicas).domain().settle().advance(5_000)
                .updatePolicy(update -> policy.apply(update.setMinHealthy(Durations.fromMillis(1))))
                .update("v2").settle().advance(1).settle();
    }

    /** Starts an update with one stage of 10 %. */
    private void updateByShare(int replicas, int waitSeconds, FailureAction action) {
        update(replicas, policy -> policy.addShares(Share.newBuilder().setPercent(10))
                .setCanaryWait(Durations.fromSeconds(waitSeconds)).setFailureAction(action));
    }

    private List<String> waits() {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitingForList();
    }

    private List<String> explanations() {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).of(web.service()).stream()
                .map(Explanation::getSummary).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void errorsRollBack(int replicas) {
        updateByShare(replicas, 600, FailureAction.ROLLBACK);

        assertThat(traffic.errorRate(2, 0.2).run(15).update()).as("two intervals").isEqualTo(UPDATING);
        assertThat(traffic.run(15).update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.countRunning("v1")).isEqualTo(replicas);
        assertThat(web.countRunning("v2")).isZero();
        assertThat(web.rollout().getVerdict().getSummary()).isEqualTo(BLAMED);
        assertThat(explanations()).containsExactly("rolled back to revision 1: " + BLAMED);
    }

    @Test
    void aRevisionThatWasJudgedBadIsNoRollbackTargetAlthoughItBecameStable() {
        updateByShare(2, 30, FailureAction.CONTINUE);
        assertThat(traffic.errorRate(2, 0.2).run(60).update()).isEqualTo(COMPLETED);
        assertThat(web.state().revision("web", 2).orElseThrow().getStable()).isTrue();

        web.update("v3");

        assertThat(new RollbackTargets(web.state(), web.service()).target().orElseThrow().getNumber()).isEqualTo(1);
    }

    @Test
    void aRollbackFromAStableRevisionThatWasJudgedBadIsNotUndone() {
        updateByShare(2, 30, FailureAction.CONTINUE);
        assertThat(traffic.errorRate(2, 0.2).run(60).update()).isEqualTo(COMPLETED);

        web.rollback().settleFor(20_000);

        assertThat(new RollbackTargets(web.state(), web.service()).manualTarget()).isEmpty();
    }

    @Test
    void aPromotionClearsTheRejection() {
        updateByShare(2, 600, FailureAction.PAUSE);
        traffic.errorRate(2, 0.2).run(30);
        assertThat(web.state().revision("web", 2).orElseThrow().getRejected()).isTrue();

        web.control(RolloutControl.promote(web.state(), web.service(), web.now())).settleFor(20_000);

        assertThat(web.state().revision("web", 2).orElseThrow().getRejected()).isFalse();
    }

    @Test
    void aStageShorterThanTheRuleNeedsLastsWhileTheScoreRises() {
        updateByShare(1, 1, FailureAction.PAUSE);

        assertThat(traffic.errorRate(2, 0.2).run(20).update()).isEqualTo("paused: update paused because " + BLAMED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "1000|0|PASSED|revision 2 got 10 % of the requests and gave no errors; it failed 0 of 500 requests",
        "1000|0.2|PASSED|revision 2 got 10 % of the requests and gave 100 of 1000 errors; it failed 100 of 500 requests",
        "1000|1|NOT_JUDGED|not judged: revision 2 failed 500 of 500 requests, against 4500 of 4500 on the old tasks",
        "200|0.1|NOT_JUDGED|not judged: revision 2 failed 10 of 100 requests, against 90 of 900 on the old tasks",
        "0|0|NOT_JUDGED|too few requests to judge: revision 2 got 0 of the 100 needed",
        "10|0|NOT_JUDGED|too few requests to judge: revision 2 got 5 of the 100 needed"})
    void aStagePassesWithoutEvidenceAgainstTheNewRevision(int requests, double errorRate, Outcome outcome,
            String summary) {
        updateByShare(1, 30, FailureAction.ROLLBACK);

        traffic.requestsPerInterval(requests).errorRate(1, errorRate).errorRate(2, errorRate).run(40);

        assertThat(web.update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getOutcome()).isEqualTo(outcome);
        assertThat(web.rollout().getVerdict().getSummary()).isEqualTo(summary);
    }

    /** Starts an update with one stage of 50 %, in which each revision gets one request per interval. */
    private void updateWithLittleTraffic(int waitSeconds, FailureAction action) {
        update(2, policy -> policy.addShares(Share.newBuilder().setPercent(50))
                .setCanaryWait(Durations.fromSeconds(waitSeconds)).setFailureAction(action));
        traffic.requestsPerInterval(2);
    }

    @ParameterizedTest
    @CsvSource({"60, 55, 11", "15, 25, 5"})
    void aStageThatFailsMostOfFewRequestsLastsUntilThatIsBeyondChance(int wait, int undecidedSeconds, int requests) {
        updateWithLittleTraffic(wait, FailureAction.ROLLBACK);

        assertThat(traffic.errorRate(2, 1).run(undecidedSeconds).rollout().hasVerdict()).isFalse();
        assertThat(traffic.run(20).update()).isEqualTo("rollback_completed: rollback completed");
        assertThat(web.rollout().getVerdict().getSummary()).isEqualTo(
                "revision 2 failed %d of %d requests, against 0 of %d on the old tasks", requests, requests, requests);
    }

    @Test
    void anExtendedStageEndsOnceMostRequestsHaveSucceeded() {
        updateWithLittleTraffic(10, FailureAction.ROLLBACK);
        traffic.errorRate(2, 1).run(15);

        assertThat(traffic.errorRate(2, 0).run(5).rollout().hasVerdict()).isFalse();
        assertThat(traffic.run(20).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getSummary())
                .isEqualTo("not judged: revision 2 failed 2 of 4 requests, against 0 of 4 on the old tasks");
    }

    @Test
    void aStageThatStaysInconclusivePausesAtTheProgressDeadline() {
        updateWithLittleTraffic(900, FailureAction.ROLLBACK);
        traffic.errorRate(2, 1).run(15);

        // The wait, the drain period and the default deadline.
        assertThat(traffic.requestsPerInterval(0).run(900 + 30 + 600 - 20).update()).isEqualTo(UPDATING);
        assertThat(traffic.run(10).update()).isEqualTo("paused: update paused because revision 2 failed 2 of 2"
                + " requests, against 0 of 2 on the old tasks, which was not conclusive by the progress deadline");
        assertThat(web.countRunning("v1")).isEqualTo(1);

        web.advance(1).resume();
        assertThat(traffic.run(930).update()).as("a resume starts over").isEqualTo(COMPLETED);
    }

    @Test
    void theActionContinueExtendsNoStage() {
        updateWithLittleTraffic(20, FailureAction.CONTINUE);
        traffic.errorRate(2, 1).run(15);

        assertThat(traffic.requestsPerInterval(0).run(20).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getSummary()).startsWith("not judged: revision 2 failed 2 of 2");
    }

    @ParameterizedTest
    @CsvSource({"3, 0, false", "3, 3, true", "0, 3, true"})
    void aStageWaitsForRequestsThatOnlyTheNewRevisionHasNotAnswered(int ofNew, int ofOld, boolean completes) {
        updateWithLittleTraffic(10, FailureAction.ROLLBACK);

        traffic.requestsPerInterval(0).pending(2, ofNew).pending(1, ofOld).run(60);

        assertThat(web.update()).isEqualTo(completes ? COMPLETED : UPDATING);
        assertThat(traffic.run(600).update()).as("they alone blame nobody").isEqualTo(COMPLETED);
    }

    @Test
    void latencyOnlyPauses() {
        updateByShare(2, 600, FailureAction.ROLLBACK);

        assertThat(traffic.latency(1, 40).latency(2, 100).run(40).update()).isEqualTo(
                "paused: update paused because revision 2 got 10 % of the requests and gave 600 of 600 slow responses");
    }

    @ParameterizedTest
    @CsvSource({"1, 20", "100, 140"})
    void toleratesFastOrSlightlySlowerResponses(int oldMillis, int newMillis) {
        updateByShare(2, 60, FailureAction.ROLLBACK);

        assertThat(traffic.latency(1, oldMillis).latency(2, newMillis).run(80).update()).isEqualTo(COMPLETED);
    }

    @Test
    void aStageDoesNotPassWhileNoNodeResponds() {
        updateByShare(1, 30, FailureAction.PAUSE);

        assertThat(traffic.responding(false).run(900).update()).isEqualTo(UPDATING);
        assertThat(waits()).containsExactly("stage: revision 2 gets 10 % of the requests, and waits for its verdict");
        assertThat(traffic.responding(true).run(10).update()).isEqualTo(COMPLETED);
    }

    @Test
    void aNewLeaderRepeatsTheWaitAndIgnoresEarlierRequests() {
        updateByShare(1, 30, FailureAction.PAUSE);
        traffic.run(15);
        traffic.errorRate(2, 1).run(10);

        assertThat(traffic.leaderChange().errorRate(2, 0).run(25).update()).isEqualTo(UPDATING);
        assertThat(traffic.run(5).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getAllErrors()).isZero();
    }

    @Test
    void aResumeRepeatsTheStageAndAPromotionOverrulesTheVerdict() {
        updateByShare(2, 0, FailureAction.PAUSE);
        assertThat(traffic.run(30).update()).startsWith("paused: update paused at a share of 10 %");
        assertThat(web.rollout().getVerdict().getOutcome()).isEqualTo(Outcome.PASSED);

        traffic.errorRate(2, 0.2).run(15);
        assertThat(explanations()).containsExactly(
                "paused: " + BLAMED + ": roll back, resume to judge it again, or promote to overrule the verdict");

        web.advance(1).resume();
        assertThat(traffic.run(15).rollout().hasVerdict()).as("a fresh score").isFalse();
        assertThat(traffic.shares()).containsEntry(2L, 0.1);
        assertThat(traffic.run(5).update()).isEqualTo("paused: update paused because " + BLAMED);

        web.control(RolloutControl.promote(web.state(), web.service(), web.now()));
        assertThat(traffic.run(20).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getSummary()).isEqualTo("not judged: promoted although " + BLAMED);
        assertThat(web.service().getUpdate().getNoJudge()).as("the next update is judged again").isFalse();
    }

    @Test
    void theActionContinueOnlyRecordsTheVerdict() {
        updateByShare(1, 60, FailureAction.CONTINUE);

        assertThat(traffic.errorRate(2, 0.2).run(55).update()).isEqualTo(UPDATING);
        assertThat(traffic.run(5).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getSummary()).isEqualTo(BLAMED);
    }

    @Test
    void anOrdinaryUpdateIsJudgedByItsActualShare() {
        update(4, policy -> policy.setDelay(Durations.fromSeconds(60)));

        assertThat(traffic.errorRate(2, 0.2).run(20).update()).isEqualTo(
                "paused: update paused because revision 2 got 25 % of the requests and gave 150 of 150 errors");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "0|10|not judged yet: revision 2 got no requests; watching for up to 10 minutes",
        "30|65|revision 2 got 50 % of the requests and gave no errors; it failed 0 of 1500 requests"})
    void anOrdinaryUpdateDoesNotWaitForItsVerdict(int delaySeconds, int seconds, String summary) {
        update(2, policy -> policy.setDelay(Durations.fromSeconds(delaySeconds)));

        assertThat(traffic.run(seconds).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().getVerdict().getSummary()).isEqualTo(summary);
    }

    @Test
    void noJudgeEndsStagesOnTimeAlone() {
        update(1, policy -> policy.addShares(Share.newBuilder().setPercent(10)).setNoJudge(true)
                .setCanaryWait(Durations.fromSeconds(30)));

        assertThat(RolloutJudge.watchedRollouts(web.state())).isEmpty();
        assertThat(traffic.errorRate(2, 1).run(30).update()).isEqualTo(COMPLETED);
        assertThat(web.rollout().hasVerdict()).isFalse();
    }

    @Test
    void aRollbackWithdrawsTheRequestsAndIsNotJudged() {
        updateByShare(4, 600, FailureAction.PAUSE);

        web.control(RolloutControl.abort(web.state(), web.service(), web.now()));

        assertThat(traffic.shares()).isEqualTo(Map.of(1L, 1.0, 2L, 0.0));
        assertThat(RolloutJudge.watchedRollouts(web.state())).isEmpty();
    }

    @Test
    void aRulingDoesNotApplyToAnotherStageOrRollout() {
        updateByShare(1, 0, FailureAction.PAUSE);
        Ruling ruling = new RolloutJudge.DueVerdict(web.rollout(), Verdicts.assumed(web.rollout()));
        assertThat(ruling.mutations(web.state())).hasSize(1);

        assertThat(ruling.mutations(web.advance(5_000).resume().state())).isEmpty();
        assertThat(ruling.mutations(web.settle().update("v3").settle().state())).isEmpty();
    }
}
