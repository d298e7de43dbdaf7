package dev.mure.cli.command.service;

import static dev.mure.v1.TaskState.TASK_STATE_RUNNING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GitCommit;
import dev.mure.v1.ListRevisionsResponse;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.Release;
import dev.mure.v1.ReleaseChange;
import dev.mure.v1.RevisionView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code --message}, and how the commands of services show releases. */
class ReleaseOutputTest extends TestWithManager {
    private static final Release FIRST = Release.newBuilder().setDigest("sha256:" + "a".repeat(64)).setPushed(true)
            .setCommit(GitCommit.newBuilder().setId("1".repeat(40))).build();
    private static final Release SECOND = Release.newBuilder().setDigest("sha256:" + "b".repeat(64)).setPushed(true)
            .setCommit(GitCommit.newBuilder().setId("2".repeat(40)).setDirty(true))
            .setMessage("Show {{.Image}} and 100%s in the <footer>").build();

    private void stub(Release... newestFirst) {
        ListRevisionsResponse.Builder revisions = ListRevisionsResponse.newBuilder();
        ListTasksResponse.Builder tasks = ListTasksResponse.newBuilder();
        for (int i = 0; i < newestFirst.length; i++) {
            RevisionView.Builder view = revisions.addRevisionsBuilder().setRelease(newestFirst[i]);
            view.getRevisionBuilder().setNumber(newestFirst.length - i).getTaskBuilder().getContainerBuilder()
                    .setImage("shop_web");
            view.getRevisionBuilder().getMetaBuilder().setCreatedAt(SampleViews.secondsAgo(5));
            tasks.addTasks(SampleViews.task("t" + i, i + 1, 1, TASK_STATE_RUNNING, TASK_STATE_RUNNING, 5, "")
                    .toBuilder().setImage("shop_web").setRelease(newestFirst[i]));
        }
        manager.respond("ListRevisions", revisions.build()).respond("ListTasks", tasks.build());
    }

    @Test
    void historyTellsBuildsApart() {
        stub(SECOND, FIRST);

        assertThat(mure("service", "history", "web").out()).isEqualTo("""
                REVISION   CREATED         IMAGE      STATE     TASKS     DIGEST         COMMIT          MESSAGE
                2          5 seconds ago   shop_web             0         bbbbbbbbbbbb   2222222-dirty   \
                Show {{.Image}} and 100%s in the <footer>
                1          5 seconds ago   shop_web             0         aaaaaaaaaaaa   1111111        \s
                """);
    }

    @Test
    void psTellsBuildsApart() {
        stub(SECOND, FIRST);

        assertThat(mure("service", "ps", "web").out().lines()).satisfiesExactly(
                line -> assertThat(line).endsWith("PORTS     RELEASE"),
                line -> assertThat(line).endsWith(" bbbbbbbbbbbb git:2222222-dirty \"Show {{.Image}} and 100%s in …\""),
                line -> assertThat(line).endsWith(" aaaaaaaaaaaa git:1111111"));
        assertThat(mure("service", "ps", "--no-trunc", "web").out()).contains(SECOND.getMessage());
        assertThat(mure("service", "ps", "--format", "{{.Image}} {{.ShortDigest}} {{.Commit}} {{.Message}}", "web")
                .out()).startsWith("shop_web bbbbbbbbbbbb 2222222-dirty " + SECOND.getMessage() + "\n");
    }

    @ParameterizedTest
    @CsvSource({"sha256:a, TASKS, PORTS", "'', TASKS, PORTS", "sha256:b, DIGEST, RELEASE"})
    void showsARegistrysDigestsOnlyIfATagHasMoved(String newDigest, String lastOfHistory, String lastOfPs) {
        stub(Release.newBuilder().setDigest(newDigest).build(), Release.newBuilder().setDigest("sha256:a").build());

        assertThat(mure("service", "history", "web").out().lines()).first().asString().endsWith(lastOfHistory);
        assertThat(mure("service", "ps", "web").out().lines()).first().asString().endsWith(lastOfPs);
    }

    @Test
    void aPlanNamesBothReleases() {
        manager.respond("PlanRollout", PlanUpdateResponse.newBuilder().setEffect(Effect.NEW_REVISION).setRevision(1)
                .setRelease(ReleaseChange.newBuilder().setBefore(SECOND).setAfter(FIRST)).build());

        assertThat(mure("service", "rollback", "--plan", "web").out()).isEqualTo("""
                web would roll back to revision 1.

                Release:
                  bbbbbbbbbbbb git:2222222-dirty "Show {{.Image}} and 100%s in the <footer>" -> aaaaaaaaaaaa git:1111111
                """);
    }

    @Test
    void sendsTheMessage() throws IOException {
        manager.respond("CreateService", CreateServiceResponse.newBuilder().setId("id").build())
                .respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build())
                .respond("UpdateService", UpdateServiceResponse.newBuilder().setEffect(Effect.NEW_REVISION).build());

        assertThat(mure("service", "create", "-d", "--message", "One", "redis").err()).isEmpty();
        assertThat(mure("service", "update", "-d", "--force", "--message", "Two", "redis").err()).isEmpty();

        assertThat(CreateServiceRequest.parseFrom(manager.bodies("CreateService").getFirst()).getMessage())
                .isEqualTo("One");
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getFirst()).getMessage())
                .isEqualTo("Two");
    }

    @Test
    void aMessageAloneChangesNothing() {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build());

        assertThat(mure("service", "update", "-d", "--message", "Two", "redis")).isEqualTo(new CliRun(ExitCode.OK,
                "redis\n", "mure: the message is not recorded, because no new revision stores it\n"));
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"service create", "service update", "stack deploy"})
    void rejectsAnInvalidMessageBeforeAnyRequest(String command) {
        CliRun run = mure(Stream.concat(Stream.of(command.split(" ")), Stream.of("--message", "Subject\n\nBody", "web"))
                .toArray(String[]::new));

        assertThat(run).isEqualTo(new CliRun(ExitCode.WRONG_USAGE, "", "mure: --message: must be one line without"
                + " control characters, but has U+000A; see 'mure " + command + " --help'\n"));
        assertThat(manager.requests()).isEmpty();
    }
}
