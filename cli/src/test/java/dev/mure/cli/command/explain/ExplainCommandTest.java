package dev.mure.cli.command.explain;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Duration;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.Urgency;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ExplainCommandTest extends TestWithManager {

    private static final Explanation CRASH = Explanation.newBuilder()
            .setSubject(Explanation.Subject.TASK)
            .setId("t1")
            .setName("web.1")
            .addOthers("web.2")
            .setCause("program-ended")
            .setSummary("task: non-zero exit (1); crash loop: 3 restarts in a row")
            .addDetails("tried on n1 (3 times)")
            .addLastOutput("no such option")
            .setNextTry(Duration.newBuilder().setSeconds(34).setNanos(500_000_000))
            .setStep("go back to revision 1, which worked")
            .setCommand("mure service rollback web")
            .build();

    /** A certificate that was valid in January 2020. */
    private static final String EXPIRED = """
            -----BEGIN CERTIFICATE-----
            MIIBOzCB4qADAgECAgkAxU2+SGRZIWEwCgYIKoZIzj0EAwMwEjEQMA4GA1UEAxMH
            ZXhwaXJlZDAeFw0yMDAxMDEwOTEzMDBaFw0yMDAxMzEwOTEzMDBaMBIxEDAOBgNV
            BAMTB2V4cGlyZWQwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATNuhs8katVUM6V
            YjP3f/+zI0wsSPOHyk5slSGB7Z6MSPAwWWuikIWPIf4FJMyjTO8jlXV66Tg/qPIx
            JHXuBFYQoyEwHzAdBgNVHQ4EFgQUFGFrj56Rc1Rktyc5MvPyd5550C8wCgYIKoZI
            zj0EAwMDSAAwRQIhAOOy7rIx0Cy/PWOkEuew8S3KVgqnXlA9j6kZsB3pvjVOAiBf
            CaDIc/cnAzjCg0M3oimCT5Su0pxt0XP3lQx2E0QkkA==
            -----END CERTIFICATE-----
            """;
    private static final String KEY = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

    private void stubExplanations(List<Explanation> explanations, int omitted) {
        manager.respond("Explain",
                ExplainResponse.newBuilder().addAllExplanations(explanations).setLeftOut(omitted).build());
    }

    @Test
    void printsAllDetailsOfAProblemAndTheNextStep() throws IOException {
        stubExplanations(List.of(CRASH), 0);
        assertThat(mure("explain", "web")).isEqualTo(new CliRun(ExitCode.OK, """
                web.1, web.2: task: non-zero exit (1); crash loop: 3 restarts in a row
                  tried on n1 (3 times)
                  | no such option
                  next retry in 35s
                  next step: go back to revision 1, which worked
                    mure service rollback web
                """, ""));
        assertThat(ExplainRequest.parseFrom(manager.bodies("Explain").getLast()).getSubjectsList())
                .containsExactly("web");
    }

    @Test
    void fitsOnOneScreen() {
        stubExplanations(Collections.nCopies(12, CRASH), 5);
        CliRun run = mure("explain");
        assertThat(run.out().lines()).hasSizeLessThan(30);
        assertThat(run.out()).doesNotContain("| no such option")
                .endsWith("and 9 more\nSee 'mure explain NAME' for details.\n");
    }

    @Test
    void printsOneLineIfThereIsNoProblem() {
        stubExplanations(List.of(), 0);
        assertThat(mure("explain")).isEqualTo(new CliRun(ExitCode.OK, "no problems found\n", ""));
        assertThat(mure("explain", "web", "n1").out()).isEqualTo("web, n1: no problems found\n");
        assertThat(mure("explain", "--format", "json").out()).isEqualTo("[]\n");
    }

    @Test
    void supportsJsonAndTemplateFormats() {
        stubExplanations(List.of(CRASH), 0);
        assertThat(mure("explain", "--format", "json").out())
                .startsWith("[{\"Subject\":\"task\",\"ID\":\"t1\",\"Name\":\"web.1\",")
                .contains("\"LastOutput\":[\"no such option\"]", "\"Command\":\"mure service rollback web\"");
        assertThat(mure("explain", "--format", "{{.Name}} {{.Cause}}").out()).isEqualTo("web.1 program-ended\n");
    }

    @Test
    void reportsNotFoundAndUnreachableLikeOtherCommands() {
        manager.reject("Explain", 404, "not_found", "no such service, node or task: wob");
        assertThat(mure("explain", "wob"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: no such service, node or task: wob\n"));
        Map<String, String> unreachable = Map.of("MURE_HOST", "unix://" + directory.resolve("none.sock"));
        CliRun explained = CliRun.of(unreachable, new FakeTime(), "explain");
        assertThat(explained.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(explained).isEqualTo(CliRun.of(unreachable, new FakeTime(), "node", "ls"));
    }

    @Test
    void reportsAnExpiredCertificateBeforeSendingARequest() throws IOException {
        Path certificate = Files.writeString(directory.resolve("ann.pem"), KEY + EXPIRED + EXPIRED);
        try (StubHttpManager other = StubHttpManager.onTcp()) {
            CliRun run = CliRun.of(
                    Map.of("MURE_HOST", other.address().replace("http", "tcp"), "MURE_CERT", certificate.toString()),
                    new FakeTime(), "explain");
            assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
            assertThat(run.err())
                    .startsWith("mure: the client certificate of " + certificate + " expired on 2020-01-")
                    .endsWith(": create a new one with 'mure swarm client-certificate' on a manager\n");
        }
    }

    @Test
    void aCheckFailsForAProblemInEveryFormat() {
        stubExplanations(List.of(CRASH), 0);
        assertThat(mure("explain", "--check")).isEqualTo(
                new CliRun(ExitCode.FAILURE, mure("explain").out(), "mure: the check failed: program-ended\n"));
        assertThat(mure("explain", "--check", "--format", "json").exitCode()).isEqualTo(ExitCode.FAILURE);
    }

    @Test
    void aCheckPassesWithNotesAndPiledReplicas() {
        stubExplanations(List.of(CRASH.toBuilder().setUrgency(Urgency.URGENCY_NOTE).build(),
                CRASH.toBuilder().setUrgency(Urgency.URGENCY_WAITS).setCause("replicas-not-spread").build()), 0);
        assertThat(mure("explain", "--check")).isEqualTo(mure("explain"));
    }

    @Test
    void onlyACheckFailsWithoutALeader() {
        manager.respond("Explain", ExplainResponse.newBuilder().setStale(true).addExplanations(CRASH).build());
        assertThat(mure("explain", "--check").exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(mure("explain").exitCode()).isEqualTo(ExitCode.OK);
    }

    @Test
    void aCheckOutlastsAnElection() {
        manager.respond("Explain", ExplainResponse.newBuilder().setStale(true).build());
        stubExplanations(List.of(CRASH.toBuilder().setCause("manager-silent").build()), 0);
        stubExplanations(List.of(), 0);
        assertThat(mure("explain", "--check")).isEqualTo(new CliRun(ExitCode.OK, "no problems found\n", ""));
    }
}
