package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.SavedLog;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TerminalSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Contract tests for the logs, exec and resource usage of tasks, which every runtime must pass. */
@Timeout(60)
public abstract class TaskAccessContract extends RuntimeTestBase {

    @Test
    void logLinesHaveTimestamps() throws Exception {
        ContainerRef container = runToCompletion("echo one; echo two; printf three");

        List<LogLine> lines = read(container, LogRange.getDefaultInstance());

        assertThat(texts(lines)).containsExactly("one\n", "two\n", "three");
        assertThat(lines).allSatisfy(line -> assertThat(line.getNumber()).isPositive());
        assertThat(lines).extracting(line -> ProtoTime.toInstant(line.getAt())).isSorted();
    }

    /** One child process uses the CPU and another holds the memory. */
    @Test
    void usageCoversAllProcessesOfATask() throws Exception {
        ContainerRef idle = start("echo ready; exec sleep 1000");
        ContainerRef busy = start("(x=0123456789abcdef; for i in 1 2 3 4 5 6 7 8 9 10; do x=$x$x; x=$x$x; done;"
                + " echo ready; sleep 1000; echo ${#x}) & (while :; do :; done) & wait");
        awaitOutput(idle, "ready");
        awaitOutput(busy, "ready");
        UsageSample.Reading first =
                Objects.requireNonNull(runtime.sampleUsage(List.of(busy), TIMEOUT).readings().get(busy));

        await().atMost(TIMEOUT).untilAsserted(() -> {
            UsageSample sample = runtime.sampleUsage(List.of(idle, busy), TIMEOUT);
            assertThat(sample.problem()).isEmpty();
            assertThat(sample.readings()).hasEntrySatisfying(busy, reading -> {
                assertThat(reading.memoryBytes()).isBetween(16L << 20, 256L << 20);
                assertThat(reading.at()).isGreaterThan(first.at());
                assertThat(reading.cpuTime().minus(first.cpuTime()))
                        .isBetween(Duration.ofMillis(100), reading.at().minus(first.at()).multipliedBy(2));
            }).hasEntrySatisfying(idle, reading -> assertThat(reading.memoryBytes()).isBetween(1L, 15L << 20));
        });
    }

    @Test
    void usageSilentlyOmitsContainersThatAreNotRunning() throws Exception {
        ContainerRef removed = runToCompletion("exit 0");
        runtime.remove(removed);

        assertThat(runtime.sampleUsage(List.of(prepare("exit 0").container(), runToCompletion("exit 0"), removed),
                TIMEOUT))
                .isEqualTo(new UsageSample(Map.of(), ""));
    }

    @Test
    void aContainerIdentifiesItsLogWithoutAnAssignment() throws Exception {
        ContainerRef container = runToCompletion("exit 0");

        assertThat(openTracked(scope).access().identifyLog(container)).contains(SavedLog.newBuilder()
                .setTaskId(container.taskId()).setServiceId("service-1").setRevision(1).setSlot(1).build());
    }

    @Test
    void tailReturnsTheLastLines() throws Exception {
        ContainerRef container = runToCompletion("for i in 1 2 3 4 5; do echo $i; done");
        assertThat(texts(read(container, LogRange.newBuilder().setTail(2).build()))).containsExactly("4\n", "5\n");
        assertThat(read(container, LogRange.newBuilder().setTail(0).build())).isEmpty();
    }

    @Test
    void returnsAllLinesOfBothStreams() throws Exception {
        ContainerRef container =
                runToCompletion("i=0; while [ $i -lt 3000 ]; do i=$((i+1)); echo out $i; echo err $i >&2; done");
        List<String> lines = texts(read(container, LogRange.getDefaultInstance()));
        assertThat(lines).hasSize(6_000);
        for (String output : List.of("out", "err")) {
            assertThat(lines.stream().filter(line -> line.startsWith(output)))
                    .containsExactlyElementsOf(
                            IntStream.rangeClosed(1, 3_000).mapToObj(i -> output + " " + i + "\n").toList());
        }
    }

    /** Engines split long lines at 16 KB and count each chunk as a line. */
    @Test
    void reassemblesLongLines() throws Exception {
        ContainerRef container = runToCompletion("""
                x=xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx; for i in 1 2 3 4 5 6 7 8 9 10; do x=$x$x; done
                for i in 1 2 3 4; do echo $i$x; done""");
        List<String> lines = Stream.of("1", "2", "3", "4").map(i -> i + "x".repeat(40 << 10) + "\n").toList();

        List<LogLine> all = read(container, LogRange.getDefaultInstance());
        assertThat(texts(all).equals(lines)).isTrue();
        assertThat(read(container, LogRange.newBuilder().setTail(3).build()).equals(all.subList(1, 4))).isTrue();
        LogPosition position =
                LogPosition.newBuilder().setAt(all.get(1).getAt()).setNumber(all.get(1).getNumber()).build();
        assertThat(read(container, LogPart.newBuilder().setAfter(position).build()).equals(all.subList(2, 4))).isTrue();
    }

    @Test
    void resumesFromAnyPositionWithoutGapsOrDuplicates() throws Exception {
        ContainerRef container = runToCompletion("for i in 1 2 3 4 5; do echo $i; done");
        List<LogLine> all = read(container, LogRange.getDefaultInstance());
        for (int i = 0; i < all.size(); i++) {
            LogPosition position =
                    LogPosition.newBuilder().setAt(all.get(i).getAt()).setNumber(all.get(i).getNumber()).build();
            assertThat(read(container, LogPart.newBuilder().setAfter(position).build()))
                    .isEqualTo(all.subList(i + 1, all.size()));
        }
    }

    @Test
    void aFollowerReceivesAllLinesUntilTheContainerExits() throws Exception {
        ContainerRef container =
                start("trap 'echo after; exit 0' TERM; echo before; while true; do sleep 0.05 2>/dev/null; done");
        awaitOutput(container, "before");
        List<LogLine> received = new CopyOnWriteArrayList<>();
        Thread follower = Thread.ofVirtual().start(() -> {
            try {
                runtime.access().readLog(container,
                        LogPart.newBuilder().setRange(LogRange.newBuilder().setFollow(true)).build(),
                        part -> received.addAll(part.getLinesList()));
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        await().atMost(TIMEOUT).until(() -> texts(received).equals(List.of("before\n")));
        stop(container);
        assertThat(follower.join(TIMEOUT)).isTrue();
        // The shell may print a message about its terminated sleep.
        assertThat(texts(received)).startsWith("before\n").endsWith("after\n");
    }

    @Test
    void aCommandHasStandardStreamsAndAnExitCode() throws Exception {
        ContainerRef container = start("sleep 1000");
        try (RunningCommand command =
                runtime.access().exec(container, command(true, "read x; echo got $x; echo no >&2; exit 7"))) {
            command.write(input("word\n"));
            Result result = collect(command);
            assertThat(result.output).isEqualTo("got word\n");
            assertThat(result.errors).isEqualTo("no\n");
            assertThat(result.exitCode).isEqualTo(7);
        }
    }

    @Test
    void aCommandReceivesEndOfInput() throws Exception {
        ContainerRef container = start("sleep 1000");
        try (RunningCommand command =
                runtime.access().exec(container, command(true, "while read x; do n=$((n+1)); done; echo $n"))) {
            command.write(input("a\nb\nc\n"));
            command.write(TaskInput.newBuilder().setEnd(true).build());
            assertThat(collect(command).output).isEqualTo("3\n");
        }
    }

    @Test
    void aCommandGetsTheTaskEnvironmentAndItsOwnVariables() throws Exception {
        ContainerRef container = start("export LATER=1; sleep 1000");
        TaskCommand request = command(false, "echo $OWN $PATH").toBuilder().addEnv("OWN=x").build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            assertThat(collect(command).output).startsWith("x /");
        }
    }

    @Test
    void allocatesATerminalOnRequest() throws Exception {
        ContainerRef container = start("sleep 1000");
        TaskCommand request = command(true, "[ -t 0 ] && [ -t 1 ] && echo terminal").toBuilder()
                .setTerminal(TerminalSize.newBuilder().setRows(40).setColumns(100))
                .build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            assertThat(collect(command).output).isEqualTo("terminal\r\n");
        }
    }

    /** By default, an engine holds back Ctrl-P, and detaches if Ctrl-Q follows. */
    @Test
    void aTerminalPassesOnCtrlPAndCtrlQ() throws Exception {
        ContainerRef container = start("sleep 1000");
        TaskCommand request = command(true, "stty -ixon -echo; printf .; read keys; echo \"got $keys\"").toBuilder()
                .setTerminal(TerminalSize.newBuilder().setRows(40).setColumns(100))
                .build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            assertThat(command.read().getData().toStringUtf8()).isEqualTo(".");
            command.write(input("\020"));
            command.write(input("\021\n"));
            assertThat(collect(command)).isEqualTo(new Result("got \020\021\r\n", "", 0));
        }
    }

    /** Editors read the terminal size only once. */
    @RepeatedTest(8)
    void aTerminalHasItsSizeFromTheStart() throws Exception {
        ContainerRef container = start("sleep 1000");
        TaskCommand request = TaskCommand.newBuilder()
                .addCommand("stty")
                .addCommand("size")
                .setInput(true)
                .setTerminal(TerminalSize.newBuilder().setRows(50).setColumns(132))
                .build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            assertThat(collect(command)).isEqualTo(new Result("50 132\r\n", "", 0));
        }
    }

    @Test
    void killsAllProcessesOfAnAbandonedCommand() throws Exception {
        ContainerRef container = start("sleep 1000");
        CommandProcesses processes = CommandProcesses.of("node-" + container.taskId(), "1");
        TaskCommand request = command(false, "trap '' TERM; sleep 1000 & echo $!; wait").toBuilder()
                .addEnv(processes.variable())
                .build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            assertThat(command.read().getData().toStringUtf8()).isNotBlank();
            // A process in the middle of an exec shows no environment, so poll.
            await().atMost(TIMEOUT).until(() -> processes.count() == 2);
        }
        CommandProcesses.ofNode("node-" + container.taskId()).terminate();
        await().atMost(TIMEOUT).until(() -> processes.count() == 0);
        assertThat(stateOf(container)).isInstanceOf(ContainerState.Running.class);
    }

    /** The exit codes match those of `docker exec`. */
    @ParameterizedTest
    @CsvSource({"no-such-program,127", "/no/such/program,127", "/bin,126"})
    void aCommandThatCannotStartReportsTheReason(String program, int exitCode) throws Exception {
        ContainerRef container = start("sleep 1000");
        TaskCommand request = TaskCommand.newBuilder().addCommand(program).build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            Result result = collect(command);
            assertThat(result.output + result.errors).contains(program).endsWith("\n");
            assertThat(result.exitCode).isEqualTo(exitCode);
        }
    }

    @Test
    void aCommandTerminatesWithItsTask() throws Exception {
        ContainerRef container = start("sleep 1000");
        CommandProcesses processes = CommandProcesses.of("node-" + container.taskId(), "1");
        TaskCommand request = command(false, "trap '' TERM; sleep 1000 & echo started; wait").toBuilder()
                .addEnv(processes.variable())
                .build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            assertThat(command.read().getData().toStringUtf8()).isEqualTo("started\n");
            runtime.kill(container);
            assertThat(collect(command).exitCode).isEqualTo(137);
            await().atMost(TIMEOUT).until(() -> processes.count() == 0);
        }
    }

    @Test
    void rejectsACommandInAnExitedTask() throws Exception {
        ContainerRef container = runToCompletion("exit 0");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.access().exec(container, command(false, "echo")))
                .withMessageContaining("not running");
    }

    protected ContainerRef runToCompletion(String script) throws Exception {
        ContainerRef container = start(script);
        runtime.await(container);
        return container;
    }

    protected List<LogLine> read(ContainerRef container, LogRange range) throws Exception {
        return read(container, LogPart.newBuilder().setRange(range).build());
    }

    protected List<LogLine> read(ContainerRef container, LogPart part) throws Exception {
        List<LogLine> lines = new ArrayList<>();
        List<LogLines> parts = new ArrayList<>();
        runtime.access().readLog(container, part, batch -> {
            parts.add(batch);
            lines.addAll(batch.getLinesList());
        });
        assertThat(parts.getLast().hasCaughtUp()).isTrue();
        return lines;
    }

    /** Returns true if a search reports that the log's start may be missing. */
    protected boolean isReportedAsRotated(ContainerRef container) throws Exception {
        List<LogLines> parts = new ArrayList<>();
        runtime.access().readLog(container, LogPart.newBuilder().setSearch(true).build(), parts::add);
        if (parts.getLast().hasRotatedAt()) {
            assertThat(parts.getLast().getRotatedAt()).isEqualTo(parts.getFirst().getLines(0).getAt());
        }
        return parts.getLast().hasRotatedAt();
    }

    protected static List<String> texts(List<LogLine> lines) {
        return lines.stream().map(line -> line.getText().toStringUtf8()).toList();
    }

    private static TaskCommand command(boolean input, String script) {
        return TaskCommand.newBuilder().addAllCommand(List.of("/bin/sh", "-c", script)).setInput(input).build();
    }

    private static TaskInput input(String text) {
        return TaskInput.newBuilder().setData(ByteString.copyFromUtf8(text)).build();
    }

    private record Result(String output, String errors, int exitCode) {}

    /** Runs a shell script with additional variables in a task, and returns its output. */
    public static String outputOf(ContainerRuntime runtime, ContainerRef container, String script, String... env)
            throws Exception {
        try (RunningCommand command =
                runtime.access().exec(container, command(false, script).toBuilder().addAllEnv(List.of(env)).build())) {
            Result result = collect(command);
            assertThat(result.exitCode).as(result.errors).isZero();
            return result.output;
        }
    }

    private static Result collect(RunningCommand command) throws Exception {
        StringBuilder output = new StringBuilder();
        StringBuilder errors = new StringBuilder();
        TaskOutput next = command.read();
        for (; !next.hasExitCode(); next = command.read()) {
            output.append(next.getData().toStringUtf8());
            errors.append(next.getErrorData().toStringUtf8());
        }
        return new Result(output.toString(), errors.toString(), next.getExitCode());
    }
}
