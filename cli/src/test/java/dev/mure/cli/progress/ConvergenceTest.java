package dev.mure.cli.progress;

import static dev.mure.cli.testing.SampleViews.progress;
import static dev.mure.v1.TaskState.TASK_STATE_COMPLETE;
import static dev.mure.v1.TaskState.TASK_STATE_FAILED;
import static dev.mure.v1.TaskState.TASK_STATE_PREPARING;
import static dev.mure.v1.TaskState.TASK_STATE_READY;
import static dev.mure.v1.TaskState.TASK_STATE_REMOVE;
import static dev.mure.v1.TaskState.TASK_STATE_RUNNING;
import static dev.mure.v1.TaskState.TASK_STATE_SHUTDOWN;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ProgressSnapshot.Phase;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.cli.testing.SampleViews;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Restart;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests when a service counts as converged, and the progress shown until then. */
class ConvergenceTest {
    private static final long SECOND = 1_000_000_000L;

    private final WatchedConvergence convergence = new WatchedConvergence("redis", UpdateGoals.stable());

    private static ProgressSnapshot snapshot(WatchedConvergence convergence, long nanos) {
        return requireNonNull(convergence.snapshot(nanos));
    }

    @Test
    void hasNoSnapshotInitially() {
        assertThat(convergence.snapshot(0)).isNull();
        assertThat(convergence.evaluate(0)).isEqualTo(new ConvergenceResult.Pending());
    }

    @Test
    void showsASlotPerReplica() {
        convergence.observe(
                progress(1, SampleViews.running(1, 1),
                        SampleViews.task("b", 2, 1, TASK_STATE_RUNNING, TASK_STATE_PREPARING, 1, "")),
                0);

        assertThat(snapshot(convergence, 0)).isEqualTo(new ProgressSnapshot("", "overall progress: 1 out of 3 tasks",
                List.of(new SlotLine("1/3", "running", 9, ""), new SlotLine("2/3", "preparing", 6, ""),
                        new SlotLine("3/3", "", 0, "")),
                List.of(new Phase(1, "redis.1 runs on h1", "redis.1 runs on h1")),
                List.of(), List.of(), Optional.empty(), new ProgressSnapshot.NotStarted()));
    }

    @Test
    void waitsForTheMonitorPeriodWithoutARollout() {
        convergence.observe(
                progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), SampleViews.running(3, 1)),
                7 * SECOND);

        assertThat(snapshot(convergence, 7 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(5));
        assertThat(snapshot(convergence, 9 * SECOND + 1).verification()).isEqualTo(new ProgressSnapshot.Waiting(3));
        assertThat(convergence.evaluate(12 * SECOND - 1)).isEqualTo(new ConvergenceResult.Pending());
        assertThat(convergence.evaluate(12 * SECOND)).isEqualTo(new ConvergenceResult.Done());
        assertThat(snapshot(convergence, 12 * SECOND).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", ""));
    }

    @Test
    void onlyTheCommandThatFollowedAnUpdateSaysWhereItLostTime() {
        ServiceProgress.Builder progress = progress(2,
                Rollout.newBuilder().setToRevision(2).setState(RolloutState.ROLLOUT_STATE_COMPLETED).build(),
                SampleViews.running(1, 2)).toBuilder();
        WatchedConvergence update = new WatchedConvergence("redis", UpdateGoals.update(2));
        update.observe(progress.build(), 0);
        assertThat(update.lostTime()).isEmpty();

        progress.getRolloutBuilder().getLostTimeBuilder().setStopGraceMillis(10_000).setHealthCheckWaitMillis(30_000);
        WatchedConvergence scale = new WatchedConvergence("redis", UpdateGoals.stable());
        update.observe(progress.build(), 0);
        scale.observe(progress.build(), 0);

        assertThat(update.lostTime()).contains("old tasks of redis (10s each) were killed after their grace period:"
                + " raise --stop-grace-period if they need longer; if they ignore their stop signal, set --init or"
                + " --stop-signal; time was lost because new tasks of redis"
                + " (30s each) waited for their health check's interval: shorten --health-interval");
        assertThat(scale.lostTime()).isEmpty();

        progress.getRolloutBuilder().getLostTimeBuilder().setLongStartInterval(true);
        update.observe(progress.build(), 0);
        assertThat(update.lostTime().orElseThrow()).endsWith("--health-interval and --health-start-interval");

        progress.getRolloutBuilder().clearLostTime().getLostTimeBuilder().getFailedHookBuilder().setNumber(1)
                .setOutcome("exit code 2");
        update.observe(progress.build(), 0);
        assertThat(update.lostTime()).contains("an old task of redis was stopped after pre_stop hook 1: exit code 2");
    }

    @Test
    void anUpdateThatFailsItsRequestsIsNoSuccess() {
        ServiceProgress.Builder progress = progress(2,
                Rollout.newBuilder().setToRevision(2).setState(RolloutState.ROLLOUT_STATE_COMPLETED).build(),
                SampleViews.running(1, 2)).toBuilder();
        progress.getRolloutBuilder().setFailedRequests("revision 2 failed 9 of 9 requests");
        WatchedConvergence update = new WatchedConvergence("redis", UpdateGoals.update(2));

        update.observe(progress.build(), 0);

        assertThat(update.evaluate(0)).isEqualTo(new ConvergenceResult.Stopped(ExitCode.FAILURE,
                "service updated, but it fails its requests: revision 2 failed 9 of 9 requests",
                List.of("see 'mure explain redis'")));
    }

    @Test
    void followsAJobToCompletionWithoutATimeout() {
        TaskView done = SampleViews.task("a", 1, 1, TASK_STATE_SHUTDOWN, TASK_STATE_COMPLETE, 1, "");
        convergence.observe(jobOfTwo(done, SampleViews.running(2, 1)), 0);
        assertThat(snapshot(convergence, 0).overall()).isEqualTo("job progress: 1 out of 2 complete");
        assertThat(convergence.evaluate(100_000 * SECOND)).isEqualTo(new ConvergenceResult.Pending());

        convergence.observe(
                jobOfTwo(done, SampleViews.task("b", 2, 1, TASK_STATE_SHUTDOWN, TASK_STATE_COMPLETE, 1, "")),
                0);
        assertThat(convergence.evaluate(0)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void warnsOnceOfProbesThatGetARedirect() {
        ServiceProgress.Builder progress =
                progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1)).toBuilder();
        progress.getTasksBuilderList().forEach(
                view -> view.getTaskBuilder().getStatusBuilder().getContainerBuilder().setProbeWarning("status 301"));

        convergence.observe(progress.build(), 0);

        assertThat(convergence.warnings()).containsExactly("status 301");
    }

    @Test
    void stopsFollowingAJobThatHasTimedOut() {
        ServiceProgress.Builder job = jobOfTwo().toBuilder();
        job.getServiceBuilder().setTimeoutError("timed out after 5s");

        convergence.observe(job.build(), 0);

        assertThat(convergence.evaluate(0)).isInstanceOfSatisfying(ConvergenceResult.Stopped.class,
                stopped -> assertThat(stopped.message()).isEqualTo("job failed: timed out after 5s"));
    }

    @Test
    void doesNotWaitForTheNextRunOfAScheduledJob() {
        ServiceProgress.Builder job = jobOfTwo().toBuilder();
        job.getServiceBuilder().getScheduleStatusBuilder().getNextDueBuilder().setSeconds(1_800_000_000);

        convergence.observe(job.build(), 0);

        assertThat(convergence.evaluate(0)).isEqualTo(new ConvergenceResult.Done());
        assertThat(snapshot(convergence, 0).overall()).isEqualTo("job: next run 2027-01-15 08:00 UTC");
    }

    @Test
    void followsAForcedRunToItsOwnResult() {
        WatchedConvergence forced = new WatchedConvergence("redis", UpdateGoals.run(4));
        ServiceProgress.Builder job = jobOfTwo(SampleViews.running(1, 1)).toBuilder();
        ScheduleStatus.Builder status = job.getServiceBuilder().getScheduleStatusBuilder();
        ScheduledRun.Builder run = status.addRunsBuilder().setNumber(4).setState(ScheduledRun.State.RUNNING);
        forced.observe(job.build(), 0);
        assertThat(forced.evaluate(0)).isEqualTo(new ConvergenceResult.Pending());

        run.setState(ScheduledRun.State.FAILED).setError("task: non-zero exit (1) on n1");
        status.addRunsBuilder().setNumber(5).setState(ScheduledRun.State.RUNNING);
        forced.observe(job.build(), 0);

        assertThat(forced.evaluate(0)).isEqualTo(new ConvergenceResult.Stopped(ExitCode.TIMED_OUT,
                "job failed: task: non-zero exit (1) on n1", List.of("see 'mure service logs redis'")));
    }

    private static ServiceProgress jobOfTwo(TaskView... tasks) {
        ServiceProgress.Builder progress = progress(1, tasks).toBuilder();
        progress.getServiceBuilder().setRunningTasks(1).getSpecBuilder().clearUpdate()
                .setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(2).setMaxConcurrent(2))
                .getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
        return progress.build();
    }

    @Test
    void reportsAnUnreachablePortAlthoughAllTasksRun() {
        ServiceProgress.Builder progress =
                progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), SampleViews.running(3, 1))
                        .toBuilder();
        String portProblem = "port 8080 does not answer on n2: python3 (process 4711) has it";
        progress.getServiceBuilder().setTrouble(portProblem);
        convergence.observe(progress.build(), 0);
        assertThat(snapshot(convergence, 6 * SECOND).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", portProblem));
    }

    @Test
    void restartsTheMonitorPeriodWhenATaskFails() {
        TaskView failed =
                SampleViews.task("c", 3, 1, TASK_STATE_SHUTDOWN, TASK_STATE_FAILED, 0, "task: non-zero exit (1)");
        convergence.observe(
                progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), SampleViews.running(3, 1)), 0);
        convergence.observe(progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), failed), SECOND);

        assertThat(snapshot(convergence, SECOND).verification()).isEqualTo(new ProgressSnapshot.FailureDetected());
        assertThat(snapshot(convergence, SECOND).slots().getLast())
                .isEqualTo(new SlotLine("3/3", "", 0, "task: non-zero exit (1)"));
        assertThat(convergence.evaluate(10 * SECOND)).isEqualTo(new ConvergenceResult.Pending());

        convergence.observe(
                progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), SampleViews.running(3, 1)),
                10 * SECOND);
        assertThat(snapshot(convergence, 10 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Waiting(5));
        assertThat(convergence.evaluate(15 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void countsUpToDateTasksOfAnOlderRevision() {
        ServiceProgress rolledBack =
                progress(4, SampleViews.running(1, 4), SampleViews.running(2, 2), SampleViews.running(3, 2));
        ServiceProgress.Builder upToDate = rolledBack.toBuilder();
        upToDate.getTasksBuilderList().forEach(view -> view.setUpToDate(true));
        convergence.observe(upToDate.build(), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 3 out of 3 tasks");
        assertThat(convergence.evaluate(6 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void completedRolloutDoesNotImplyThatScalingIsDone() {
        Rollout completed = SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed");
        convergence.observe(progress(2, completed, SampleViews.running(1, 2), SampleViews.running(2, 2)), 0);
        assertThat(convergence.evaluate(99 * SECOND)).isEqualTo(new ConvergenceResult.Pending());

        convergence.observe(
                progress(2, completed, SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)),
                100 * SECOND);
        assertThat(convergence.evaluate(105 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void omitsSlotsBeingRemoved() {
        TaskView removed = SampleViews.task("d", 4, 1, TASK_STATE_REMOVE, TASK_STATE_RUNNING, 9, "");
        convergence.observe(
                progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), removed, SampleViews.running(5, 1)),
                0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 3 out of 3 tasks");
        assertThat(snapshot(convergence, 0).slots()).extracting(SlotLine::id).containsExactly("1/3", "2/3", "3/3");
    }

    @Test
    void doesNotTruncateErrors() {
        String error = "no suitable\nnode " + "x".repeat(100);
        convergence.observe(
                progress(1, SampleViews.task("a", 1, 1, TASK_STATE_RUNNING, TASK_STATE_PREPARING, 0, error)), 0);

        assertThat(snapshot(convergence, 0).slots().getFirst().error())
                .isEqualTo("no suitable node " + "x".repeat(100));
    }

    @Test
    void showsOnlyTheTotalForManyTasks() {
        ServiceProgress initial = progress(1, SampleViews.running(1, 1));
        ServiceView.Builder service = initial.getService().toBuilder();
        service.getSpecBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(21));
        convergence.observe(initial.toBuilder().setService(service).build(), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 1 out of 21 tasks");
        assertThat(snapshot(convergence, 0).slots()).isEmpty();
    }

    @Test
    void timesOutWithoutProgressWhenThereIsNoRollout() {
        convergence.observe(progress(1, SampleViews.running(1, 1)), 0);
        convergence.observe(progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1)), 500 * SECOND);
        convergence.observe(progress(1, SampleViews.running(1, 1)), 510 * SECOND);

        assertThat(convergence.evaluate(1100 * SECOND)).isEqualTo(new ConvergenceResult.Pending());
        assertThat(convergence.evaluate(1101 * SECOND)).isEqualTo(new ConvergenceResult.Stopped(ExitCode.TIMED_OUT,
                "service not stable: 1 out of 3 tasks run, without progress for 10m0s",
                List.of("see 'mure explain redis'")));
    }

    @Test
    void labelsGlobalTasksByNode() {
        ServiceProgress.Builder global = progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1)).toBuilder();
        global.getServiceBuilder().setDesiredTasks(3).getSpecBuilder().setGlobal(GlobalMode.getDefaultInstance());
        global.getTasksBuilder(1).getTaskBuilder().setOnlyNodeId("pcobtxghrhld6p5uq2s6jhyb3");
        convergence.observe(global.build(), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 2 out of 3 tasks");
        assertThat(snapshot(convergence, 0).slots()).containsExactly(new SlotLine("vyl6v0x5ghxn", "running", 9, ""),
                new SlotLine("pcobtxghrhld", "running", 9, ""));
    }

    @Test
    void doesNotWaitForAGlobalTaskOnADownNode() {
        ServiceProgress.Builder global = progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1)).toBuilder();
        global.getServiceBuilder().setDesiredTasks(2).getSpecBuilder().setGlobal(GlobalMode.getDefaultInstance());
        global.getTasksBuilder(1).setLost(true);
        convergence.observe(global.build(), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 1 out of 1 tasks");
        assertThat(convergence.evaluate(5 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void taskOnADownNodeDoesNotCountAsRunning() {
        TaskView lost = SampleViews.running(3, 1).toBuilder().setLost(true).setTrouble("its node is down").build();
        convergence.observe(progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), lost), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 2 out of 3 tasks");
        assertThat(snapshot(convergence, 0).slots()).contains(new SlotLine("3/3", "", 0, "its node is down"));
        assertThat(convergence.evaluate(5 * SECOND)).isEqualTo(new ConvergenceResult.Pending());
    }

    @Test
    void reportsWhyAGlobalServiceHasNoTasks() {
        ServiceProgress.Builder global = progress(1).toBuilder();
        global.getServiceBuilder()
                .setDesiredTasks(0)
                .setTrouble("no node meets the constraint node.labels.disk==sdd")
                .getSpecBuilder()
                .setGlobal(GlobalMode.getDefaultInstance());
        convergence.observe(global.build(), 0);

        assertThat(snapshot(convergence, 5 * SECOND).verification()).isEqualTo(new ProgressSnapshot.Converged("redis",
                "no task: no node meets the constraint node.labels.disk==sdd"));
    }

    @Test
    void reportsACrashLoop() {
        TaskView.Builder waiting = SampleViews.task("a", 1, 1, TASK_STATE_READY, TASK_STATE_READY, 0, "").toBuilder();
        waiting.getTaskBuilder().setRestart(Restart.newBuilder().setInARow(3));
        convergence.observe(progress(1, waiting.build()), 0);

        assertThat(snapshot(convergence, 0).slots().getFirst())
                .isEqualTo(new SlotLine("1/3", "", 0, "crash loop: 3 restarts in a row"));
    }

    @Test
    void scalingReportsTheRollbackOfAnUpdateInProgress() {
        convergence.observe(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress")),
                0);
        convergence
                .observe(
                        progress(1,
                                SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed")
                                        .toBuilder().setToRevision(1).setFailure(RolloutFailure.getDefaultInstance())
                                        .build()),
                        0);

        assertThat(convergence.evaluate(0)).isEqualTo(
                new ConvergenceResult.Stopped(ExitCode.ROLLED_BACK, "service rolled back: rollback completed",
                        List.of()));
    }

    @Test
    void listsTaskProblemsOnTimeout() {
        TaskView waiting = SampleViews.task("a", 2, 1, TASK_STATE_RUNNING, TASK_STATE_PREPARING, 0, "no suitable node");
        convergence.observe(progress(1, SampleViews.running(1, 1), waiting), 0);

        assertThat(convergence.evaluate(601 * SECOND)).isInstanceOfSatisfying(ConvergenceResult.Stopped.class,
                stopped -> assertThat(stopped.details()).containsExactly("redis.2: no suitable node",
                        "see 'mure explain redis'"));
    }

    /** Returns the progress of a service whose tasks are not restarted after they exit. */
    private static ServiceProgress job(TaskView... tasks) {
        ServiceProgress.Builder job = progress(1, tasks).toBuilder();
        job.getServiceBuilder().getSpecBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(tasks.length))
                .getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
        return job.build();
    }

    @Test
    void completedTaskCountsAsSuccessHoweverBrieflyItRan() {
        convergence.observe(job(SampleViews.task("a", 1, 1, TASK_STATE_SHUTDOWN, TASK_STATE_COMPLETE, 0, "")), 0);

        assertThat(convergence.evaluate(0)).isEqualTo(new ConvergenceResult.Done());
        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 1 out of 1 tasks");
        assertThat(snapshot(convergence, 0).slots()).containsExactly(new SlotLine("1/1", "complete", 9, ""));
        assertThat(snapshot(convergence, 0).verification()).isEqualTo(new ProgressSnapshot.Converged("redis",
                "complete: its tasks have finished; 'mure service update --force redis' runs them again"));
    }

    @Test
    void monitorsRunningTasksAlongsideCompletedOnes() {
        convergence.observe(job(SampleViews.task("a", 1, 1, TASK_STATE_SHUTDOWN, TASK_STATE_COMPLETE, 0, ""),
                SampleViews.running(2, 1)), 0);

        assertThat(convergence.evaluate(5 * SECOND - 1)).isEqualTo(new ConvergenceResult.Pending());
        assertThat(convergence.evaluate(5 * SECOND)).isEqualTo(new ConvergenceResult.Done());
    }

    @Test
    void failsImmediatelyIfAFailedTaskWillNotBeRestarted() {
        TaskView failed =
                SampleViews.task("a", 1, 1, TASK_STATE_SHUTDOWN, TASK_STATE_FAILED, 0, "task: non-zero exit (1)");
        convergence.observe(job(failed, SampleViews.running(2, 1)), 0);

        assertThat(convergence.evaluate(0)).isEqualTo(new ConvergenceResult.Stopped(ExitCode.TIMED_OUT,
                "service not stable: 1 out of 2 tasks run, the others will not be restarted",
                List.of("redis.1: task: non-zero exit (1)", "see 'mure explain redis'")));
    }

    @Test
    void scalingDoesNotReportAnEarlierRollback() {
        Rollout ended = SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed");
        convergence.observe(
                progress(2, ended, SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2)), 0);

        assertThat(snapshot(convergence, 0).overall()).isEqualTo("overall progress: 3 out of 3 tasks");
        assertThat(convergence.evaluate(5 * SECOND)).isEqualTo(new ConvergenceResult.Done());
        assertThat(snapshot(convergence, 5 * SECOND).verification())
                .isEqualTo(new ProgressSnapshot.Converged("redis", ""));
    }
}
