package dev.mure.cli.command.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.Label;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogSource;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.TaskLogLines;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code mure service logs}. The expected layout is that of the golden transcript. */
class ServiceLogsTest extends TestWithManager {
    private static final ReadLogsResponse FIRST = source("8yq7klgoqff1aaaaaaaaaaaaa", 5);
    private static final ReadLogsResponse SECOND = source("4bmazjgp2zlfaaaaaaaaaaaaa", 12);

    private static ReadLogsResponse source(String id, int slot) {
        return ReadLogsResponse.newBuilder()
                .setSource(LogSource.newBuilder()
                        .setTaskId(id)
                        .setServiceId("9mil5ulekirtd17q4sfn2puzz")
                        .setServiceName("redis")
                        .setSlot(slot)
                        .setSlots(12)
                        .setNodeId("vyl6v0x5ghxny0ph13pztydz2")
                        .setNodeName("h1"))
                .build();
    }

    private static ReadLogsResponse line(ReadLogsResponse source, int second, String text) {
        return ReadLogsResponse.newBuilder()
                .setLog(TaskLogLines.newBuilder()
                        .setTaskId(source.getSource().getTaskId())
                        .setLog(LogLines.newBuilder()
                                .addLines(LogLine.newBuilder()
                                        .setAt(Timestamp.newBuilder().setSeconds(second).setNanos(5))
                                        .setNumber(1)
                                        .addDetails(Label.newBuilder().setKey("a").setValue("b"))
                                        .setText(ByteString.copyFromUtf8(text)))))
                .build();
    }

    @Test
    void prefixesLinesWithTheTaskName() {
        manager.respond("ReadLogs", StubHttpManager.stream(
                List.of(FIRST, SECOND, line(FIRST, 1, "one\n"), line(SECOND, 2, "two\n")), "{}"));

        assertThat(mure("service", "logs", "redis")).isEqualTo(new CliRun(ExitCode.OK, """
                redis.5.8yq7klgoqff1@h1     | one
                redis.12.4bmazjgp2zlf@h1    | two
                """, ""));
        assertThat(mure("service", "logs", "--raw", "redis").out()).isEqualTo("one\ntwo\n");
        assertThat(mure("service", "logs", "-t", "--details", "--no-task-ids", "redis").out()).isEqualTo("""
                1970-01-01T00:00:01.000000005Z redis.5@h1     | a=b one
                1970-01-01T00:00:02.000000005Z redis.12@h1    | a=b two
                """);
        assertThat(mure("service", "logs", "--no-resolve", "--no-trunc", "redis").out()).startsWith(
                "9mil5ulekirtd17q4sfn2puzz.5.8yq7klgoqff1aaaaaaaaaaaaa@vyl6v0x5ghxny0ph13pztydz2     | one\n");
    }

    @Test
    void onlyAFailedReadExitsWithOne() {
        ReadLogsResponse warning = ReadLogsResponse.newBuilder().setTrouble("something is missing").build();
        ReadLogsResponse failed = ReadLogsResponse.newBuilder().setFailed(true).build();
        manager.respond("ReadLogs", StubHttpManager.stream(List.of(FIRST, warning, line(FIRST, 1, "one\n")), "{}"));
        manager.respond("ReadLogs",
                StubHttpManager.stream(List.of(FIRST, warning, failed, line(FIRST, 1, "one\n")), "{}"));

        assertThat(mure("service", "logs", "--raw", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "one\n", "mure: something is missing\n"));
        assertThat(mure("service", "logs", "--raw", "redis"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "one\n", "mure: something is missing\n"));
    }

    @Test
    void joinsChunksOfOneLine() {
        manager.respond("ReadLogs", StubHttpManager.stream(List.of(FIRST, SECOND, line(FIRST, 1, "a long "),
                line(FIRST, 1, "line\n"), line(FIRST, 2, "cut"), line(SECOND, 2, "off\n")), "{}"));
        assertThat(mure("service", "logs", "--no-task-ids", "redis").out()).isEqualTo("""
                redis.5@h1     | a long line
                redis.5@h1     | cut
                redis.12@h1    | off
                """);
        assertThat(mure("service", "logs", "--raw", "redis").out()).isEqualTo("a long line\ncut\noff\n");
    }

    @Test
    void keepsTheOrderOfBothStreamsWithinAResponse() {
        ReadLogsResponse.Builder lines = ReadLogsResponse.newBuilder();
        for (String text : List.of("error 1\n", "output 2\n", "error 3\n", "output 4", "error 5", "output 6\n")) {
            lines.getLogBuilder().setTaskId(FIRST.getSource().getTaskId()).getLogBuilder().addLinesBuilder()
                    .setText(ByteString.copyFromUtf8(text)).setErrorOutput(text.startsWith("error"));
        }
        manager.respond("ReadLogs", StubHttpManager.stream(List.of(FIRST, lines.build()), "{}"));

        assertThat(CliRun.combinedOutput(manager, "service", "logs", "--no-task-ids", "redis")).isEqualTo("""
                redis.5@h1     | error 1
                redis.5@h1     | output 2
                redis.5@h1     | error 3
                redis.5@h1     | output 4
                redis.5@h1     | error 5
                redis.5@h1     | output 6
                """);
    }

    @Test
    void resumesABrokenStream() throws Exception {
        ReadLogsResponse line = line(FIRST, 7, "one\n");
        StubHttpManager.Response first =
                StubHttpManager.stream(List.of(FIRST, line), "{\"error\":{\"code\":\"unavailable\"}}");
        StubHttpManager.Response rest = StubHttpManager.stream(List.of(), "{}");
        AtomicBoolean called = new AtomicBoolean();
        manager.respond("ReadLogs", (out, in) -> (called.getAndSet(true) ? rest : first).send(out, in));

        assertThat(mure("service", "logs", "-f", "--raw", "redis")).isEqualTo(new CliRun(ExitCode.OK, "one\n", ""));

        byte[] body = manager.bodies("ReadLogs").get(1);
        LogPosition position = ReadLogsRequest.parseFrom(Arrays.copyOfRange(body, 5, body.length)).getReceived(0)
                .getPosition();
        assertThat(position).isEqualTo(
                LogPosition.newBuilder().setAt(line.getLog().getLog().getLines(0).getAt()).setNumber(1).build());
    }

    @Test
    void warnsOfUnavailableLogs() {
        manager.respond("ReadLogs", StubHttpManager.stream(List.of(FIRST,
                ReadLogsResponse.newBuilder().setTrouble("node h2 can't be reached").build(),
                line(FIRST, 1, "one\n")), "{}"));
        assertThat(mure("service", "logs", "--raw", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "one\n", "mure: node h2 can't be reached\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--tail many redis|invalid value \"many\" for --tail: expected a whole number, 0 or more",
        "--since recently redis|invalid value \"recently\" for --since: expected a time such as",
        "-i redis|--ignore-case needs --grep TEXT",
        "-f|missing argument: SERVICE"})
    void rejectsInvalidInput(String arguments, String message) {
        CliRun run = mure(("service logs " + arguments).split(" "));
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).startsWith("mure: " + message);
    }
}
