package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.ManagerWatch;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListRevisionsResponse;
import dev.mure.v1.Meta;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RequestId;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionView;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskSpec;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ServiceHistoryTest extends TestWithManager {

    private static RevisionView.Builder revision(long number, String image, boolean stable) {
        return RevisionView.newBuilder().setRevision(Revision.newBuilder().setNumber(number).setStable(stable)
                .setImageDigest("sha256:" + number)
                .setMeta(Meta.newBuilder().setCreatedAt(SampleViews.secondsAgo(100 - (int) number)))
                .setTask(TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage(image))));
    }

    private void stubRevisions() {
        manager.respond("ListRevisions", ListRevisionsResponse.newBuilder()
                .addRevisions(revision(3, "redis:3.0.8@sha256:x", false).setCurrent(true).setRunningTasks(1))
                .addRevisions(revision(2, "redis:3.0.7", true).setRollbackTarget(true).setRunningTasks(2))
                .addRevisions(revision(1, "redis:3.0.6", true)).build());
    }

    @Test
    void listsTheRevisions() throws IOException {
        stubRevisions();

        assertThat(mure("service", "history", "redis")).isEqualTo(new CliRun(ExitCode.OK, """
                REVISION   CREATED              IMAGE         STATE                     TASKS
                3          about a minute ago   redis:3.0.8   current                   1
                2          about a minute ago   redis:3.0.7   stable, rollback target   2
                1          about a minute ago   redis:3.0.6   stable                    0
                """, ""));
        assertThat(ListRevisionsRequest.parseFrom(manager.bodies("ListRevisions").getFirst()).getService())
                .isEqualTo("redis");
        assertThat(mure("service", "history", "-q", "redis").out()).isEqualTo("3\n2\n1\n");
        assertThat(mure("service", "history", "--format", "{{.Revision}} {{.Digest}} {{.CreatedAt}}", "redis").out())
                .startsWith("3 sha256:3 2026-11-23T02:47:43Z\n");
    }

    @Test
    void reportsAnUnknownService() {
        manager.reject("ListRevisions", 404, "not_found", "service nosuch not found");

        assertThat(mure("service", "history", "nosuch"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: service nosuch not found\n"));
    }

    private static ServiceProgress rollbackProgress(RolloutState state, String message, int done, PauseCause cause) {
        ServiceView.Builder service =
                SampleViews.redis().toBuilder().setRollout(SampleViews.rollout(state, message).toBuilder()
                        .setFromRevision(2).setToRevision(1).setPauseCause(cause));
        ServiceProgress.Builder progress = ServiceProgress.newBuilder().setService(service).setIndex(100 + done);
        for (int slot = 1; slot <= 3; slot++) {
            progress.addTasks(SampleViews.running(slot, slot <= done ? 1 : 2).toBuilder().setUpToDate(slot <= done));
        }
        return progress.build();
    }

    private CliRun rollBack(ServiceProgress... progress) {
        manager.respond("RollbackService",
                RollbackServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).setRevision(1).setIndex(5).build())
                .respond("WatchService",
                        StubHttpManager.openStream(ManagerWatch.messages(UpdateGoals.rollback(1), progress)));
        return mure("service", "rollback", "--to", "1", "redis");
    }

    @Test
    void rollsBackWithDockerMessages() throws IOException {
        assertThat(rollBack(
                rollbackProgress(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED, "manually requested rollback", 0,
                        PauseCause.PAUSE_CAUSE_UNSPECIFIED),
                rollbackProgress(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed", 3,
                        PauseCause.PAUSE_CAUSE_UNSPECIFIED)))
                .isEqualTo(new CliRun(ExitCode.OK, """
                        redis
                        rolling back to revision 1
                        rollback: manually requested rollback
                        overall progress: rolling back update: 0 out of 3 tasks
                        redis.1 runs on h1
                        redis.2 runs on h2
                        redis.3 runs on h3
                        overall progress: rolling back update: 3 out of 3 tasks
                        verify: Service redis converged
                        rollback: rollback completed
                        """, ""));
        assertThat(RollbackServiceRequest.parseFrom(manager.bodies("RollbackService").getFirst()))
                .isEqualTo(RollbackServiceRequest.newBuilder().setService("redis").setToRevision(1)
                        .setRequest(RequestId.newBuilder().setId("request-1")).build());
    }

    @Test
    void saysEvenWhenQuietThatARollbackUndoesThePreviousOne() {
        manager.respond("RollbackService", RollbackServiceResponse.newBuilder().setRevision(2)
                .setImage("redis:3.0.7@sha256:x").setUndoesRollback(true).build());

        assertThat(mure("service", "rollback", "-d", "-q", "redis").out())
                .isEqualTo("redis\nrolling back to revision 2 (redis:3.0.7), which undoes the previous rollback\n");
    }

    @Test
    void marksRejectedRevisions() {
        RevisionView.Builder rejected = revision(2, "redis:3.0.7", true);
        rejected.getRevisionBuilder().setRejected(true);
        manager.respond("ListRevisions", ListRevisionsResponse.newBuilder().addRevisions(rejected).build());

        assertThat(mure("service", "history", "--format", "{{.State}}", "redis").out()).isEqualTo("stable, rejected\n");
        assertThat(mure("service", "history", "redis").out()).contains("rejected").doesNotContain("stable");
    }

    @Test
    void failsWhenARollbackFails() {
        CliRun run =
                rollBack(rollbackProgress(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED, "rollback paused due to x", 1,
                        PauseCause.PAUSE_CAUSE_FAILURE));

        assertThat(run.exitCode()).isEqualTo(ExitCode.ROLLBACK_FAILED);
        assertThat(run.err()).isEqualTo("service rollback paused: rollback paused due to x\n");
    }

    @Test
    void distinguishesAManuallyPausedRollbackFromAFailedOne() {
        assertThat(rollBack(rollbackProgress(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED, "paused", 1,
                PauseCause.PAUSE_CAUSE_REQUEST)).exitCode()).isEqualTo(ExitCode.PAUSED);
    }

    @Test
    void reportsThatTheRevisionAlreadyRuns() {
        manager.respond("RollbackService",
                RollbackServiceResponse.newBuilder().setRevision(1).setUnchanged(true).build());

        assertThat(mure("service", "rollback", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "redis\nrevision 1 is already running, nothing was changed\n", ""));
    }

    @Test
    void printsTheManagersRejection() {
        manager.reject("RollbackService", 400, "failed_precondition", "service redis has no other stable revision");

        assertThat(mure("service", "rollback", "redis"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: service redis has no other stable revision\n"));
        assertThat(mure("service", "rollback", "--to", "0", "redis").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    }
}
