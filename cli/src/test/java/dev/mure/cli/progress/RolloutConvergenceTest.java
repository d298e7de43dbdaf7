package dev.mure.cli.progress;

import static dev.mure.cli.testing.SampleViews.progress;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.cli.testing.ExitCodeName;
import dev.mure.cli.testing.SampleViews;
import dev.mure.v1.PauseCause;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.converter.ConvertWith;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a command that follows a rollout exits, and the progress shown until then. */
class RolloutConvergenceTest {
    private static final long SECOND = 1_000_000_000L;
    private static final String HINT = "continue with 'mure rollout resume web', roll back with 'mure rollout abort web'";

    private final Convergence update = new Convergence("redis", new ConvergenceGoal.Updated(0));

    private static ProgressSnapshot picture(Convergence convergence, long nanos) {
        return requireNonNull(convergence.snapshot(nanos));
    }

    @Test
    void countsOnlyTasksOfTheWantedRevision() {
        Rollout rollout = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        update.observe(
                progress(2, rollout, SampleViews.running(1, 2), SampleViews.running(2, 1), SampleViews.running(3, 1)),
                0);

        assertThat(picture(update, 0).overall()).isEqualTo("overall progress: 1 out of 3 tasks");
        assertThat(picture(update, 0).slots()).containsExactly(new SlotLine("1/3", "running", 9, ""),
                new SlotLine("2/3", "", 0, ""),
                new SlotLine("3/3", "", 0, ""));
    }

    @Test
    void endsWithTheRolloutWhichWatchedItself() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()
                .setWatchUntilClockMillis(1_004_200)
                .build();
        TaskView[] tasks = {SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)};
        update.observe(progress(2, updating, tasks), 0);

        assertThat(picture(update, 0).verification()).isEqualTo(new ProgressSnapshot.Waiting(5));
        assertThat(picture(update, SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(4));
        assertThat(picture(update, 60 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(1));
        assertThat(update.evaluate(60 * SECOND)).isEqualTo(new ConvergenceResult.Pending());

        update.observe(
                progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed"), tasks),
                61 * SECOND);
        assertThat(update.evaluate(61 * SECOND)).isEqualTo(new ConvergenceResult.Done());
        assertThat(picture(update, 61 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Converged("redis", ""));
    }

    @Test
    void waitsForTheRolloutToBegin() {
        Rollout old = SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "an older one");
        update.observe(
                progress(3, old, SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)), 0);

        assertThat(update.evaluate(99 * SECOND)).isEqualTo(new ConvergenceResult.Pending());
    }

    @Test
    void endsWithoutARolloutWhenThereIsNothingToRoll() {
        ServiceProgress nothing = progress(2);
        ServiceView.Builder service = nothing.getService().toBuilder();
        service.getSpecBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(0));
        update.observe(nothing.toBuilder().setService(service).build(), 0);

        assertThat(picture(update, 0).overall()).isEqualTo("overall progress: 0 out of 0 tasks");
        assertThat(update.evaluate(5 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void leavesTheTimeOfARolloutToItsOwnDeadlines() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        update.observe(progress(2, updating, SampleViews.running(1, 1)), 0);

        assertThat(update.evaluate(100_000 * SECOND)).isEqualTo(new ConvergenceResult.Pending());
    }

    @Test
    void showsWhatBlocksAndHowLongItTakes() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        ServiceProgress.Builder blocked = progress(2, updating, SampleViews.running(1, 1)).toBuilder();
        blocked.getRolloutBuilder().setEstimate(SampleViews.seconds(30))
                .addAllWaitingFor(List.of("a\nb", "c", "d", "e", "f", "g", "h"));
        update.observe(blocked.build(), 0);

        assertThat(picture(update, 2 * SECOND - 1).waitingFor()).isEmpty();
        assertThat(picture(update, 2 * SECOND).waitingFor()).containsExactly("a b", "c", "d", "e", "f", "and 2 more");
        assertThat(picture(update, 10 * SECOND).remaining()).contains(Duration.ofSeconds(20));
        assertThat(picture(update, 40 * SECOND).remaining()).contains(Duration.ofSeconds(1));

        blocked.getServiceBuilder().getRolloutBuilder().setState(RolloutState.ROLLOUT_STATE_PAUSED);
        update.observe(blocked.build(), 0);
        assertThat(picture(update, 0).waitingFor()).isEmpty();
        assertThat(picture(update, 0).remaining()).isEmpty();
    }

    @Test
    void tellsOnlyWhatKeepsARolloutWaitingForAWhile() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        ServiceProgress.Builder progress = progress(2, updating).toBuilder();
        progress.getRolloutBuilder().addWaitingFor("redis.1 is starting on h1")
                .addWaitingFor("delay: 10s left until the next slot");
        update.observe(progress.build(), 0);
        progress.getRolloutBuilder().clearWaitingFor().addWaitingFor("redis.2 is starting on h1")
                .addWaitingFor("delay: 9s left until the next slot");
        update.observe(progress.build(), SECOND);

        assertThat(picture(update, 2 * SECOND).waitingFor()).containsExactly("delay: 8s left until the next slot");
        assertThat(picture(update, 4 * SECOND).waitingFor()).containsExactly("redis.2 is starting on h1",
                "delay: 6s left until the next slot");
    }

    @Test
    void saysOnceThatTasksAreWatched() {
        Rollout.Builder updating =
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()
                        .setWatchUntilClockMillis(1_004_000);
        TaskView[] tasks = {SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)};
        ServiceProgress.Builder progress = progress(2, updating.build(), tasks).toBuilder();
        progress.getRolloutBuilder().addWaitingFor("monitor: 4s left");
        update.observe(progress.build(), 0);

        assertThat(picture(update, 2 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(2));
        assertThat(picture(update, 2 * SECOND).waitingFor()).isEmpty();
    }

    @Test
    void tellsWhatTheLastTaskWaitsForWhileNothingIsWatched() {
        Rollout updating = SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress");
        ServiceProgress.Builder progress =
                progress(2, updating, SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2))
                        .toBuilder();
        progress.getRolloutBuilder().addWaitingFor("redis.3 runs on h1, min-healthy: 30s left");
        update.observe(progress.build(), 0);

        assertThat(picture(update, 3 * SECOND).verification()).isEqualTo(new ProgressSnapshot.NotStarted());
        assertThat(picture(update, 3 * SECOND).waitingFor())
                .containsExactly("redis.3 runs on h1, min-healthy: 27s left");
    }

    @Test
    void tellsWhyAnUpdateIsPaused() {
        update.observe(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "update paused due to x"),
                SampleViews.running(1, 1)), 0);

        assertThat(update.evaluate(0)).isEqualTo(
                new ConvergenceResult.Stopped(ExitCode.PAUSED, "service update paused: update paused due to x",
                        List.of()));
    }

    private static ConvergenceResult verdict(ConvergenceGoal goal, int currentRevision, Rollout.Builder rollout) {
        Convergence convergence = new Convergence("web", goal);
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
    void endsWhenTheRolloutPauses(String state, String cause, @ConvertWith(ExitCodeName.class) ExitCode exitCode,
            String message, boolean hint) {
        Rollout.Builder rollout =
                paused(RolloutState.valueOf("ROLLOUT_STATE_" + state), PauseCause.valueOf("PAUSE_CAUSE_" + cause));

        assertThat(verdict(new ConvergenceGoal.Updated(2), 2, rollout))
                .isEqualTo(new ConvergenceResult.Stopped(exitCode, message, hint ? List.of(HINT) : List.of()));
    }

    @Test
    void blamesAToleratedFailureForNoPlannedPause() {
        Rollout.Builder rollout = paused(RolloutState.ROLLOUT_STATE_PAUSED, PauseCause.PAUSE_CAUSE_CANARY)
                .setFailure(RolloutFailure.newBuilder().setSlot(1).setError("x"));

        assertThat(verdict(new ConvergenceGoal.Updated(2), 2, rollout))
                .isEqualTo(new ConvergenceResult.Stopped(ExitCode.PAUSED, "service update paused: why", List.of(HINT)));
    }

    @Test
    void takesTheEndOfARollbackForWhatWasAskedFor() {
        Rollout.Builder back = SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed")
                .toBuilder().setFromRevision(2);
        ConvergenceResult rolledBack =
                new ConvergenceResult.Stopped(ExitCode.ROLLED_BACK, "service rolled back: rollback completed",
                        List.of());

        assertThat(verdict(new ConvergenceGoal.RolledBack(1), 1, back)).isEqualTo(new ConvergenceResult.Done());
        assertThat(verdict(new ConvergenceGoal.Updated(2), 1, back)).isEqualTo(rolledBack);
        assertThat(verdict(new ConvergenceGoal.RolloutFinished(), 1, back)).isEqualTo(new ConvergenceResult.Done());
        assertThat(verdict(new ConvergenceGoal.RolloutFinished(), 1,
                back.setFailure(RolloutFailure.newBuilder().setSlot(2).setError("task: non-zero exit (1)"))))
                .isEqualTo(
                        new ConvergenceResult.Stopped(ExitCode.ROLLED_BACK, "service rolled back: rollback completed",
                                List.of("redis.2: task: non-zero exit (1)")));
    }

    @Test
    void seesThatAWatchedUpdateWasRolledBack() {
        Convergence watch = new Convergence("redis", new ConvergenceGoal.RolloutFinished());
        watch.observe(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress")), 0);
        Rollout.Builder back =
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED, "manually requested rollback")
                        .toBuilder().setFromRevision(2).setToRevision(1);
        watch.observe(progress(1, back.build()), 0);

        assertThat(picture(watch, 0).rollbackReason()).isEqualTo("manually requested rollback");
        assertThat(picture(watch, 0).overall()).isEqualTo("overall progress: rolling back update: 0 out of 3 tasks");
        assertThat(watch.evaluate(0)).isEqualTo(new ConvergenceResult.Pending());

        watch.observe(progress(1, back.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED)
                .setMessage("rollback completed").build()), 0);
        assertThat(watch.evaluate(0)).isInstanceOfSatisfying(ConvergenceResult.Stopped.class,
                stopped -> assertThat(stopped.exitCode()).isEqualTo(ExitCode.ROLLED_BACK));
        assertThat(picture(watch, 0).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", "rollback: rollback completed"));
    }

    @Test
    void endsWhenAnotherUpdateTakesThePlace() {
        assertThat(verdict(new ConvergenceGoal.Updated(2), 3,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()))
                .isEqualTo(new ConvergenceResult.Stopped(ExitCode.FAILURE,
                        "service update replaced: revision 3 was requested in the meantime", List.of()));
        assertThat(verdict(new ConvergenceGoal.RolloutFinished(), 3,
                SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress").toBuilder()))
                .isEqualTo(new ConvergenceResult.Pending());
    }
}
