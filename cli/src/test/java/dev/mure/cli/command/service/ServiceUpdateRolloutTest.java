package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.ExitCodeConverter;
import dev.mure.cli.testing.ManagerWatch;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.PauseCause;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.converter.ConvertWith;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code mure service update} reports its rollout, and how it treats a paused rollout. */
class ServiceUpdateRolloutTest extends ServiceUpdateFixture {
    private static ServiceProgress progress(RolloutState state, String message, int updated) {
        ServiceView service =
                SampleViews.redis().toBuilder().setRevision(2).setRollout(SampleViews.rollout(state, message)).build();
        ServiceProgress.Builder progress = ServiceProgress.newBuilder().setService(service).setIndex(100 + updated);
        for (int slot = 1; slot <= 3; slot++) {
            progress.addTasks(
                    SampleViews.running(slot, slot <= updated ? 2 : 1).toBuilder().setUpToDate(slot <= updated));
        }
        return progress.build();
    }

    @Test
    void keepsFollowingTheRolloutAfterAManagerIsKilled() throws IOException {
        stubUpdate(Effect.NEW_REVISION);
        manager.respond("WatchService",
                StubHttpManager.stream(ManagerWatch.messages(UpdateGoals.update(2),
                        progress(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress", 0),
                        progress(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress", 1)), ""))
                .respond("WatchService",
                        StubHttpManager.openStream(
                                ManagerWatch.messages(UpdateGoals.update(2),
                                        progress(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress", 2),
                                        progress(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed", 3))));

        assertThat(mure("service", "update", "--image", "redis:3.0.7", "redis")).isEqualTo(new CliRun(ExitCode.OK, """
                redis
                overall progress: 0 out of 3 tasks
                redis.1 runs on h1
                overall progress: 1 out of 3 tasks
                redis.2 runs on h2
                overall progress: 2 out of 3 tasks
                redis.3 runs on h3
                overall progress: 3 out of 3 tasks
                verify: Service redis converged
                """, ""));
    }

    @Test
    void reportsWhyAnUpdateIsPaused() {
        stubUpdate(Effect.NEW_REVISION);
        String message = "update paused due to failure or early termination of task 7ial7zep5we7g3rz413u7rmdt";
        manager.respond("WatchService",
                StubHttpManager.openStream(ManagerWatch.messages(UpdateGoals.update(2),
                        progress(RolloutState.ROLLOUT_STATE_PAUSED, message, 0))));

        CliRun run = mure("service", "update", "--image", "redis:bad", "redis");

        assertThat(run.exitCode()).isEqualTo(ExitCode.PAUSED);
        assertThat(run.err()).isEqualTo("service update paused: " + message + "\n");
        assertThat(run.out()).startsWith("redis\noverall progress: 0 out of 3 tasks\n");
    }

    @Test
    void reportsTheFailureThatCausedAPause() {
        stubUpdate(Effect.NEW_REVISION);
        ServiceProgress.Builder paused =
                progress(RolloutState.ROLLOUT_STATE_PAUSED, "update paused due to x", 0).toBuilder();
        paused.getServiceBuilder().getRolloutBuilder().setPauseCause(PauseCause.PAUSE_CAUSE_FAILURE)
                .setFailure(RolloutFailure.newBuilder().setSlot(2).setNodeName("h3").setError("task: non-zero exit (1)")
                        .addLastOutput("reading configuration").addLastOutput("bad port"));
        manager.respond("WatchService",
                StubHttpManager.openStream(ManagerWatch.messages(UpdateGoals.update(2), paused.build())));

        assertThat(mure("service", "update", "--image", "redis:bad", "redis").err()).isEqualTo("""
                service update paused: update paused due to x
                redis.2 on h3: task: non-zero exit (1)
                  | reading configuration
                  | bad port
                the whole log: mure service logs redis
                """);
    }

    @Test
    void reportsThatAnUpdateWasRolledBack() {
        stubUpdate(Effect.NEW_REVISION);
        ServiceProgress.Builder rollbackStarted = rollingBack(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED,
                "update rolled back due to failure or early termination of task 7ial", 2);
        ServiceProgress.Builder rollbackCompleted =
                rollingBack(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed", 3);
        manager.respond("WatchService",
                StubHttpManager
                        .openStream(ManagerWatch.messages(UpdateGoals.update(2),
                                progress(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress", 0),
                                rollbackStarted.build(), rollbackCompleted.build())));

        assertThat(mure("service", "update", "--image", "redis:bad", "redis"))
                .isEqualTo(new CliRun(ExitCode.ROLLED_BACK, """
                        redis
                        overall progress: 0 out of 3 tasks
                        rollback: update rolled back due to failure or early termination of task 7ial (target: revision 1)
                        redis.1 runs on h1
                        redis.2 runs on h2
                        overall progress: rolling back update: 2 out of 3 tasks
                        redis.3 runs on h3
                        overall progress: rolling back update: 3 out of 3 tasks
                        verify: Service redis converged
                        rollback: rollback completed
                        """, "service rolled back: rollback completed\nredis.1: task: non-zero exit (1)\n"));
    }

    /** Builds the progress of a rollback to revision 1 after a failure. */
    private static ServiceProgress.Builder rollingBack(RolloutState state, String message, int updated) {
        ServiceProgress.Builder progress = progress(state, message, updated).toBuilder();
        progress.getServiceBuilder().setRevision(1).getRolloutBuilder().setFromRevision(2).setToRevision(1)
                .setFailure(RolloutFailure.newBuilder().setSlot(1).setError("task: non-zero exit (1)"));
        return progress;
    }

    private CliRun updatePaused(PauseCause cause, String... flags) {
        ServiceView.Builder service = SampleViews.redis().toBuilder().setSpec(CURRENT).setRevision(2)
                .setRollout(
                        SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "paused after the canary").toBuilder()
                                .setPauseCause(cause));
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(service).setIndex(99).build());
        List<String> arguments = new ArrayList<>(List.of("service", "update"));
        arguments.addAll(List.of(flags));
        arguments.add("redis");
        return mure(arguments.toArray(new String[0]));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--image redis:3.0.6 --no-resolve-image --label-add a=1 | PAUSED",
        "--update-parallelism 1              | PAUSED",
        "--force=false                       | PAUSED",
        "--image redis:3.0.6 --no-resolve-image --detach | OK",
        "--env-rm TYPO                       | OK"})
    void leavesARolloutPausedIfTheFlagsChangeNothing(String flags,
            @ConvertWith(ExitCodeConverter.class) ExitCode exitCode) {
        CliRun run = updatePaused(PauseCause.PAUSE_CAUSE_CANARY, flags.split(" +"));

        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.out()).isEqualTo("redis\n");
        assertThat(run.err())
                .endsWith("mure: nothing was changed, and the rollout stays paused (paused after the canary):"
                        + " continue with 'mure rollout resume redis', roll back with 'mure rollout abort redis'\n");
        assertThat(manager.bodies("UpdateService")).isEmpty();
        manager.respond("PlanUpdate", PlanUpdateResponse.getDefaultInstance()).respond("GetSwarmStatus",
                GetSwarmStatusResponse.getDefaultInstance());
        assertThat(updatePaused(PauseCause.PAUSE_CAUSE_CANARY, (flags + " --plan").split(" +")).out())
                .isEqualTo("Nothing would change.\n");
    }

    /** Only the managers can determine whether the tag was pushed again. */
    @Test
    void requestsALookupOfAnUnchangedTag() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(4))
                .build());
        manager.respond("UpdateService",
                UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).setEffect(Effect.UNCHANGED)
                        .setRevision(2)
                        .addWarnings("no registry answers").build());
        CliRun run = updatePaused(PauseCause.PAUSE_CAUSE_CANARY, "--image", "redis:3.0.6");
        UpdateServiceRequest request = UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast());
        assertThat(request.getImageChoice()).isEqualTo(ImageChoice.IMAGE_CHOICE_LOOK_UP);
        assertThat(request.getKeepPaused()).isTrue();
        assertThat(run.exitCode()).isEqualTo(ExitCode.PAUSED);
        assertThat(run.err()).startsWith("mure: no registry answers\nmure: nothing was changed, and the rollout stays");
    }

    @Test
    void onlyAnUpdateWithoutSpecFlagsResumesAPausedRollout() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(2))
                .build());
        updatePaused(PauseCause.PAUSE_CAUSE_CANARY, "--detach", "--label-add", "b=2");
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getKeepPaused()).isTrue();
        updatePaused(PauseCause.PAUSE_CAUSE_CANARY, "--detach");
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getKeepPaused()).isFalse();
    }
}
