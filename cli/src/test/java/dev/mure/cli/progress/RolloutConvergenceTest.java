package dev.mure.cli.progress;

import static dev.mure.cli.testing.SampleViews.progress;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.cli.testing.ExitCodeConverter;
import dev.mure.cli.testing.SampleViews;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.PauseCause;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateGoal;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.converter.ConvertWith;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a command that follows a rollout exits, and the progress shown until then. */
class RolloutConvergenceTest {
    private static final long SECOND = 1_000_000_000L;
    private static final String RESUME_HINT =
            "continue with 'mure rollout resume web', roll back with 'mure rollout abort web'";

    private final WatchedConvergence convergence = new WatchedConvergence("redis", UpdateGoals.update(0));

    private static ProgressSnapshot snapshot(WatchedConvergence convergence, long nanos) {
        return requireNonNull(convergence.snapshot(nanos));
    }

    @Test
    void countsOnlyTasksOfTheTargetRevision() {
        Rollout rollout = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        convergence.observe(
                progress(2, rollout, SampleViews.running(1, 2), SampleViews.running(2, 1), SampleViews.running(3, 1)),
                0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 1 out of 3 tasks");
        assertThat(snapshot(convergence, 0).slots()).containsExactly(new SlotLine("1/3", "running", 9, ""),
                new SlotLine("2/3", "", 0, ""),
                new SlotLine("3/3", "", 0, ""));
    }

    @Test
    void finishesWithTheRolloutWithoutMonitoringAgain() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()
                .setWatchUntilClockMillis(1_004_200)
                .build();
        TaskView[] tasks = {SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)};
        convergence.observe(progress(2, updating, tasks), 0);

        assertThat(snapshot(convergence, 0).verification()).isEqualTo(new ProgressSnapshot.Waiting(5));
        assertThat(snapshot(convergence, SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(4));
        assertThat(snapshot(convergence, 60 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(1));
        assertThat(convergence.evaluate(60 * SECOND)).isEqualTo(new ConvergenceResult.Pending());

        convergence.observe(
                progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed"), tasks),
                61 * SECOND);
        assertThat(convergence.evaluate(61 * SECOND)).isEqualTo(new ConvergenceResult.Done());
        assertThat(snapshot(convergence, 61 * SECOND).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", ""));
    }

    @Test
    void warnsInsteadOfSayingConvergedAfterToleratedFailures() {
        ServiceProgress.Builder progress = progress(2,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed"),
                SampleViews.running(1, 2)).toBuilder();
        progress.getRolloutBuilder().setFailed(2);
        convergence.observe(progress.build(), 0);

        assertThat(convergence.evaluate(0)).isEqualTo(new ConvergenceResult.Done());
        assertThat(snapshot(convergence, 0).verification()).isEqualTo(new ProgressSnapshot.NotStarted());
        assertThat(convergence.degradedWarning(0))
                .contains("service updated, but 2 out of 3 new tasks are not stable: see 'mure explain redis'");
    }

    @Test
    void takesTheManagersOutcomeAndTreatsAnUnknownOneAsAFailure() {
        ServiceProgress.Builder progress =
                progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed")).toBuilder();
        progress.getServiceBuilder().getOutcomeBuilder().setResultValue(99).setReason("why");
        convergence.observe(progress.build(), 0);

        assertThat(convergence.evaluate(0))
                .isEqualTo(new ConvergenceResult.Stopped(ExitCode.FAILURE, "why", List.of()));
    }

    @Test
    void waitsForTheRolloutToStart() {
        Rollout old = SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "an older one");
        convergence.observe(
                progress(3, old, SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)), 0);

        assertThat(convergence.evaluate(99 * SECOND)).isEqualTo(new ConvergenceResult.Pending());
    }

    @Test
    void finishesWithoutARolloutForZeroReplicas() {
        ServiceProgress noTasks = progress(2);
        ServiceView.Builder service = noTasks.getService().toBuilder();
        service.getSpecBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(0));
        convergence.observe(noTasks.toBuilder().setService(service).build(), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 0 out of 0 tasks");
        assertThat(convergence.evaluate(5 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void appliesNoTimeoutOfItsOwnToARollout() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        convergence.observe(progress(2, updating, SampleViews.running(1, 1)), 0);

        assertThat(convergence.evaluate(100_000 * SECOND)).isEqualTo(new ConvergenceResult.Pending());
    }

    @Test
    void showsWaitReasonsAndRemainingTime() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        ServiceProgress.Builder blocked = progress(2, updating, SampleViews.running(1, 1)).toBuilder();
        blocked.getRolloutBuilder().setEstimate(SampleViews.seconds(30));
        List.of("a\nb", "c", "d", "e", "f", "g", "h")
                .forEach(words -> blocked.getRolloutBuilder().addWaitsBuilder().setWords(words));
        convergence.observe(blocked.build(), 0);

        assertThat(snapshot(convergence, 3 * SECOND - 1).waitingFor()).isEmpty();
        assertThat(snapshot(convergence, 3 * SECOND).waitingFor()).map(Wait::line).containsExactly("a b", "c", "d", "e",
                "f",
                "and 2 more");
        assertThat(snapshot(convergence, 10 * SECOND).remaining()).contains(Duration.ofSeconds(20));
        assertThat(snapshot(convergence, 40 * SECOND).remaining()).contains(Duration.ofSeconds(1));

        blocked.getServiceBuilder().getRolloutBuilder().setState(RolloutState.ROLLOUT_STATE_PAUSED);
        convergence.observe(blocked.build(), 0);
        assertThat(snapshot(convergence, 0).waitingFor()).isEmpty();
        assertThat(snapshot(convergence, 0).remaining()).isEmpty();
    }

    @Test
    void showsOnlyWaitsThatPersistAndCountsDown() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        ServiceProgress.Builder progress = progress(2, updating).toBuilder().setClockMillis(1_000);
        progress.getRolloutBuilder().addWaitsBuilder().setSlot(1).setWords("redis.1 is starting on h1");
        progress.getRolloutBuilder().addWaitsBuilder().setWords("delay").setUntilClockMillis(11_000)
                .setSuffix(" until the next slot");
        convergence.observe(progress.build(), 0);
        progress.getRolloutBuilder().getWaitsBuilder(0).setSlot(2).setWords("redis.2 is starting on h1");
        convergence.observe(progress.setClockMillis(2_000).build(), SECOND);

        assertThat(snapshot(convergence, 3 * SECOND).waitingFor()).map(Wait::line)
                .containsExactly("delay: 7s left until the next slot");
        assertThat(snapshot(convergence, 4 * SECOND).waitingFor()).map(Wait::line)
                .containsExactly("redis.2 is starting on h1", "delay: 6s left until the next slot");
    }

    @Test
    void showsTheMonitorPeriodOnlyOnce() {
        Rollout.Builder updating =
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()
                        .setWatchUntilClockMillis(1_004_000);
        TaskView[] tasks = {SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)};
        ServiceProgress.Builder progress = progress(2, updating.build(), tasks).toBuilder();
        progress.getRolloutBuilder().addWaitsBuilder().setWords("monitor").setUntilClockMillis(1_004_000);
        convergence.observe(progress.build(), 0);

        assertThat(snapshot(convergence, 2 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(2));
        assertThat(snapshot(convergence, 3 * SECOND).waitingFor()).isEmpty();
    }

    @Test
    void showsTheLastTasksWaitReasonBeforeMonitoringStarts() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        ServiceProgress.Builder progress =
                progress(2, updating, SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2))
                        .toBuilder();
        progress.getRolloutBuilder().addWaitsBuilder().setSlot(3).setWords("redis.3 runs on h1, min-healthy")
                .setUntilClockMillis(progress.getClockMillis() + 30_000);
        convergence.observe(progress.build(), 0);

        assertThat(snapshot(convergence, 3 * SECOND).verification()).isEqualTo(new ProgressSnapshot.NotStarted());
        assertThat(snapshot(convergence, 3 * SECOND).waitingFor()).map(Wait::line)
                .containsExactly("redis.3 runs on h1, min-healthy: 27s left");
    }

    @Test
    void reportsWhyAnUpdateIsPaused() {
        convergence
                .observe(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "update paused due to x"),
                        SampleViews.running(1, 1)), 0);

        assertThat(convergence.evaluate(0)).isEqualTo(
                new ConvergenceResult.Stopped(ExitCode.PAUSED, "service update paused: update paused due to x",
                        List.of()));
    }

    private static ConvergenceResult evaluate(UpdateGoal goal, int currentRevision, Rollout.Builder rollout) {
        WatchedConvergence convergence = new WatchedConvergence("web", goal);
        convergence.observe(progress(currentRevision, rollout.setToRevision(currentRevision).build()), 0);
        return convergence.evaluate(0);
    }

    private static Rollout.Builder paused(RolloutState state, PauseCause cause) {
        return SampleViews.rollout(state, "why").toBuilder().setPauseCause(cause);
    }

    @ParameterizedTest
    @CsvSource({
        "PAUSED,FAILURE,PAUSED,service update paused: why,false",
        "PAUSED,NO_PROGRESS,TIMED_OUT,service update paused: why,false",
        "PAUSED,REQUEST,PAUSED,service update paused: why,true",
        "PAUSED,CANARY,PAUSED,service update paused: why,true",
        "PAUSED,STAGE,PAUSED,service update paused: why,true",
        "PAUSED,STEP,PAUSED,service update paused: why,true",
        "ROLLBACK_PAUSED,FAILURE,ROLLBACK_FAILED,service rollback paused: why,false",
        "ROLLBACK_PAUSED,NO_PROGRESS,ROLLBACK_FAILED,service rollback paused: why,false",
        "ROLLBACK_PAUSED,REQUEST,PAUSED,service rollback paused: why,true"
    })
    void stopsWhenTheRolloutPauses(String state, String cause, @ConvertWith(ExitCodeConverter.class) ExitCode exitCode,
            String message, boolean expectHint) {
        Rollout.Builder rollout =
                paused(RolloutState.valueOf("ROLLOUT_STATE_" + state), PauseCause.valueOf("PAUSE_CAUSE_" + cause));

        assertThat(evaluate(UpdateGoals.update(2), 2, rollout))
                .isEqualTo(new ConvergenceResult.Stopped(exitCode, message,
                        expectHint ? List.of(RESUME_HINT) : List.of()));
    }

    @Test
    void doesNotAttributeAPlannedPauseToAToleratedFailure() {
        Rollout.Builder rollout = paused(RolloutState.ROLLOUT_STATE_PAUSED, PauseCause.PAUSE_CAUSE_CANARY)
                .setFailure(RolloutFailure.newBuilder().setSlot(1).setError("x"));

        assertThat(evaluate(UpdateGoals.update(2), 2, rollout))
                .isEqualTo(new ConvergenceResult.Stopped(ExitCode.PAUSED, "service update paused: why",
                        List.of(RESUME_HINT)));
    }

    @Test
    void resultOfACompletedRollbackDependsOnTheGoal() {
        Rollout.Builder rollback =
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed")
                        .toBuilder().setFromRevision(2);
        ConvergenceResult rolledBack =
                new ConvergenceResult.Stopped(ExitCode.ROLLED_BACK, "service rolled back: rollback completed",
                        List.of());

        assertThat(evaluate(UpdateGoals.rollback(1), 1, rollback)).isEqualTo(new ConvergenceResult.Done());
        assertThat(evaluate(UpdateGoals.update(2), 1, rollback)).isEqualTo(rolledBack);
        assertThat(evaluate(UpdateGoals.latestRollout(), 1, rollback))
                .isEqualTo(new ConvergenceResult.Done());
        assertThat(evaluate(UpdateGoals.latestRollout(), 1,
                rollback.setFailure(RolloutFailure.newBuilder().setSlot(2).setError("task: non-zero exit (1)"))))
                .isEqualTo(
                        new ConvergenceResult.Stopped(ExitCode.ROLLED_BACK, "service rolled back: rollback completed",
                                List.of("redis.2: task: non-zero exit (1)")));
    }

    @Test
    void reportsAFailingVerdictWithoutNamingATask() {
        String summary = "revision 2 got 10 % of the requests and gave 8 of 9 errors";
        RolloutFailure failure = RolloutFailure.newBuilder().setError(summary).build();

        assertThat(evaluate(UpdateGoals.update(2), 1,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed").toBuilder()
                        .setFailure(failure)))
                .isEqualTo(new ConvergenceResult.Stopped(ExitCode.ROLLED_BACK, "service rolled back: " + summary,
                        List.of()));
        assertThat(evaluate(UpdateGoals.update(2), 2,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "update paused because " + summary).toBuilder()
                        .setPauseCause(PauseCause.PAUSE_CAUSE_FAILURE).setFailure(failure)))
                .isInstanceOfSatisfying(ConvergenceResult.Stopped.class, stopped -> {
                    assertThat(stopped.exitCode()).isEqualTo(ExitCode.PAUSED);
                    assertThat(stopped.details()).singleElement().asString()
                            .contains("overrule with 'mure rollout promote ");
                });
    }

    @Test
    void notesTheVerdictOfACompletedUpdate() {
        convergence.observe(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed")
                .toBuilder()
                .setVerdict(TrafficVerdict.newBuilder().setOutcome(TrafficVerdict.Outcome.NOT_JUDGED)
                        .setSummary("not judged: too quick"))
                .build()), 0);

        assertThat(snapshot(convergence, 0).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", "verdict: not judged: too quick"));
    }

    @Test
    void detectsThatAWatchedUpdateWasRolledBack() {
        WatchedConvergence watch = new WatchedConvergence("redis", UpdateGoals.latestRollout());
        watch.observe(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress")), 0);
        Rollout.Builder rollback =
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED, "manually requested rollback")
                        .toBuilder().setFromRevision(2).setToRevision(1);
        watch.observe(progress(1, rollback.build()), 0);

        assertThat(snapshot(watch, 0).rollbackReason()).isEqualTo("manually requested rollback (target: revision 1)");
        assertThat(snapshot(watch, 0).overall()).isEqualTo("overall progress: rolling back update: 0 out of 3 tasks");
        assertThat(watch.evaluate(0)).isEqualTo(new ConvergenceResult.Pending());

        watch.observe(progress(1, rollback.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED)
                .setMessage("rollback completed").build()), 0);
        assertThat(watch.evaluate(0)).isInstanceOfSatisfying(ConvergenceResult.Stopped.class,
                stopped -> assertThat(stopped.exitCode()).isEqualTo(ExitCode.ROLLED_BACK));
        assertThat(snapshot(watch, 0).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", "rollback: rollback completed"));
    }

    @Test
    void stopsWhenAnotherUpdateSupersedesIt() {
        assertThat(evaluate(UpdateGoals.update(2), 3,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()))
                .isEqualTo(new ConvergenceResult.Stopped(ExitCode.FAILURE,
                        "service update replaced: revision 3 was requested in the meantime", List.of()));
        assertThat(evaluate(UpdateGoals.latestRollout(), 3,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()))
                .isEqualTo(new ConvergenceResult.Pending());
    }
}
