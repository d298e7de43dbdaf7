package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.TaskAccessContract;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.features.ProtoTime;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.LogDriver;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TerminalSize;
import java.io.ByteArrayOutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
@Tag("runtimes")
class DockerTaskAccessTest extends TaskAccessContract {

    private static final Instant LOG_START = Instant.parse("2020-01-01T00:00:00.000000007Z");

    private static PrivateEngine engine;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            engine.stop();
        }
    }

    @Override
    protected ContainerRuntime open(NodeScope node) {
        return new DockerRuntime(engine.address());
    }

    @Override
    protected String image() {
        return PrivateEngine.IMAGE;
    }

    @Test
    void theTerminalOfAMainProcessPassesOnCtrlPAndCtrlQ() throws Exception {
        String id = engine.docker("create", "-it", image(), "sh", "-c",
                "stty -ixon -echo; printf .; read keys; printf ${#keys}").strip();
        TaskCommand request =
                TaskCommand.newBuilder().setInput(true).setTerminal(TerminalSize.getDefaultInstance()).build();
        try (EngineConnection connection = new EngineConnection(engine.address());
                DockerExec process = DockerExec.attach(connection, engine.address(), id, request)) {
            engine.docker("start", id);
            assertThat(process.read().getData().toStringUtf8()).isEqualTo(".");
            process.write(TaskInput.newBuilder().setData(ByteString.copyFromUtf8("\020\021\n")).build());
            assertThat(process.read().getData().toStringUtf8()).isEqualTo("2");
        } finally {
            engine.docker("rm", "--force", id);
        }
    }

    /** The first lines of the log have later timestamps than all the others. */
    @Test
    void returnsAllLinesAfterTheClockWasSetBack() throws Exception {
        ContainerRef container = runToCompletion("for i in 1 2 3 4 5; do echo $i; done");
        Path file = logFile(container);
        List<String> fileLines = new ArrayList<>(Files.readAllLines(file));
        for (int i = 0; i < 2; i++) {
            fileLines.set(i, fileLines.get(i).replaceFirst("\"time\":\"\\d+", "\"time\":\"9000"));
        }
        Files.write(file, fileLines);

        List<LogLine> all = read(container, LogRange.newBuilder().setFollow(true).build());
        assertThat(texts(all)).containsExactly("1\n", "2\n", "3\n", "4\n", "5\n");
        assertThat(read(container, LogRange.newBuilder().setTail(3).build())).isEqualTo(all.subList(2, 5));
        for (int i = 0; i < all.size(); i++) {
            LogPosition position =
                    LogPosition.newBuilder().setAt(all.get(i).getAt()).setNumber(all.get(i).getNumber()).build();
            assertThat(read(container, LogPart.newBuilder().setAfter(position).build()))
                    .isEqualTo(all.subList(i + 1, all.size()));
        }
    }

    @Test
    void sendsExistingLinesInBatches() throws Exception {
        List<LogLines> batches = new ArrayList<>();
        runtime.access().readLog(runToCompletion(count(3_000)), LogPart.getDefaultInstance(), batches::add);

        assertThat(batches.stream().mapToInt(LogLines::getLinesCount).sum()).isEqualTo(3_000);
        assertThat(batches.size()).isLessThan(100);
    }

    /** Line N has the second N, except that the clock was far ahead at line 1,500. */
    @ParameterizedTest
    @CsvSource({"0,1", "1,1", "2,2", "1400,1400", "4990,1500", "6000,1500", "9001,5001"})
    void sinceMissesNoLineAfterTheClockWasSetBack(int since, int first) throws Exception {
        ContainerRef container = runToCompletion("exit 0");
        writeLog(container, IntStream.rangeClosed(1, 5_000).mapToObj(i -> entry(i + "\\n", i == 1_500 ? 9_000 : i)));

        for (boolean follow : List.of(false, true)) {
            assertThat(texts(read(container, since(since).setFollow(follow).build())))
                    .isEqualTo(numbers(first, 5_000));
        }
    }

    /** The engine would skip the compressed file, because its last line is older. */
    @Test
    void sinceFindsALineInACompressedFileAfterTheClockWasSetBack() throws Exception {
        ContainerRef container = runWithDriver("exit 0", "json-file", "max-size=1m", "max-file=2", "compress=true");
        writeLog(container, Stream.of(entry("4\\n", 4), entry("5\\n", 5)));
        ByteArrayOutputStream gzip = new ByteArrayOutputStream();
        try (Writer out = new OutputStreamWriter(new GZIPOutputStream(gzip), StandardCharsets.UTF_8)) {
            out.write(entry("1\\n", 1) + "\n" + entry("2\\n", 9_000) + "\n" + entry("3\\n", 3) + "\n");
        }
        byte[] extra = ("{\"lastTime\":\"" + LOG_START.plusSeconds(3) + "\"}").getBytes(StandardCharsets.UTF_8);
        // The JDK cannot write the extra field, which follows the ten bytes of the header and has a flag among them.
        Files.write(Path.of(logFile(container) + ".1.gz"),
                ByteBuffer.allocate(gzip.size() + 2 + extra.length).order(ByteOrder.LITTLE_ENDIAN)
                        .put(gzip.toByteArray(), 0, 10).put(3, (byte) 4).putShort((short) extra.length).put(extra)
                        .put(gzip.toByteArray(), 10, gzip.size() - 10).array());

        assertThat(texts(read(container, since(5_000).build()))).isEqualTo(numbers(2, 5));
    }

    @Test
    void sinceReportsDamageThatHidesLaterLines() throws Exception {
        ContainerRef container = runToCompletion("exit 0");
        writeLog(container, Stream.of(entry("1\\n", 1), "\0".repeat(4096) + entry("2\\n", 2), entry("3\\n", 9_000),
                entry("4\\n", 4)));

        List<LogLine> lines = new ArrayList<>();
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.access().readLog(container,
                LogPart.newBuilder().setRange(since(5_000)).build(), part -> lines.addAll(part.getLinesList())))
                .withMessageContaining("damaged");
        assertThat(texts(lines)).isEqualTo(numbers(3, 4));
    }

    /** The first window that is searched begins at, or within, the line of three chunks. */
    @ParameterizedTest
    @CsvSource({"997", "998", "999"})
    void sinceReturnsAllOfALongFirstLine(int laterLines) throws Exception {
        ContainerRef container = runToCompletion("exit 0");
        writeLog(container, Stream.concat(Stream.of(entry("old\\n", 1), entry("a", 2), entry("b", 2), entry("c\\n", 2)),
                IntStream.range(0, laterLines).mapToObj(i -> entry("new\\n", 3 + i))));

        assertThat(texts(read(container, since(2).build()))).hasSize(1 + laterLines).startsWith("abc\n");
    }

    /** With 31 or 32 chunks in the last line, the first window begins within the line before it. */
    @ParameterizedTest
    @CsvSource({"1,31", "1,32", "1,100", "1000,1"})
    void tailHasNoFragmentOfTheLongLineBeforeIt(int lines, int chunksOfTheLast) throws Exception {
        ContainerRef container = runToCompletion("exit 0");
        List<String> entries = new ArrayList<>(List.of(entry("a", 1), entry("b", 1), entry("c\\n", 1)));
        IntStream.range(1, lines).forEach(i -> entries.add(entry("new\\n", 1 + i)));
        entries.addAll(Collections.nCopies(chunksOfTheLast - 1, entry("x", 5_000)));
        entries.add(entry("last\\n", 5_000));
        writeLog(container, entries.stream());

        assertThat(texts(read(container, LogRange.newBuilder().setTail(lines).build()))).hasSize(lines);
    }

    @Test
    void tailHasAllOfALongLineThatTheOtherStreamInterrupts() throws Exception {
        ContainerRef container = runToCompletion("exit 0");
        List<String> entries = new ArrayList<>(List.of(entry("a", 1)));
        IntStream.range(0, 100).forEach(i -> entries.add(entry("error\\n", 2 + i).replace("stdout", "stderr")));
        entries.add(entry("b\\n", 1));
        writeLog(container, entries.stream());

        assertThat(texts(read(container, LogRange.newBuilder().setTail(1).build()))).containsExactly("ab\n");
    }

    @Test
    void aBusyTaskDoesNotMakeItsLogLookDamaged() throws Exception {
        ContainerRef container = startWithDriver("while :; do echo $((i+=1)); done", "json-file");
        try {
            await().until(() -> Files.size(logFile(container)) > 0);
            for (int i = 0; i < 5; i++) {
                List<Integer> numbers = texts(read(container, LogRange.newBuilder().setTail(1).build())).stream()
                        .map(text -> Integer.valueOf(text.strip())).toList();
                assertThat(numbers).isNotEmpty().isSorted().doesNotHaveDuplicates();
            }
        } finally {
            engine.docker("kill", container.id());
        }
    }

    /** A client gets such a position from a log that has no lines yet. */
    @Test
    void resumesFromAPositionWithoutANumberAfterManyLines() throws Exception {
        LogPosition before = LogPosition.newBuilder().setAt(ProtoTime.toTimestamp(Instant.now())).build();

        assertThat(texts(read(runToCompletion(count(3_000)), LogPart.newBuilder().setAfter(before).build())))
                .isEqualTo(numbers(1, 3_000));
    }

    @Test
    void resumesFromAPositionFarFromTheEnd() throws Exception {
        ContainerRef container = runToCompletion(count(5_000));
        LogLine line = read(container, LogRange.getDefaultInstance()).get(9);
        LogPosition position = LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build();

        assertThat(texts(read(container, LogPart.newBuilder().setAfter(position).build())))
                .isEqualTo(numbers(11, 5_000));
    }

    /** A power failure leaves zero bytes in the file. Not every engine returns the line that directly follows them. */
    @ParameterizedTest
    @CsvSource({"false,9,1 2 3 5 6 7 8 9", "true,9,1 2 3 5 6 7 8 9", "false,2,8 9", "true,2,8 9"})
    void readsPastACorruptPartOfTheLog(boolean follow, int tail, String expected) throws Exception {
        ContainerRef container = runToCompletion("for i in 1 2 3 4 5 6 7 8 9; do echo $i; done");
        Path file = logFile(container);
        List<String> fileLines = new ArrayList<>(Files.readAllLines(file));
        fileLines.set(3, "\0".repeat(4096) + fileLines.get(3));
        Files.write(file, fileLines);

        List<LogLine> lines = new ArrayList<>();
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.access().readLog(container,
                LogPart.newBuilder().setRange(LogRange.newBuilder().setFollow(follow).setTail(tail)).build(),
                part -> lines.addAll(part.getLinesList()))).withMessageContaining("damaged");
        assertThat(String.join("", texts(lines)).strip().replace('\n', ' ').replace(" 4 ", " ")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"json-file, 30, false", "json-file, 3000, true", "local, 30, false", "local, 3000, true"})
    void aSearchReportsARotationAtTheSizeThatTheServiceSets(String driver, int lines, boolean rotated)
            throws Exception {
        ContainerRef container = runWithDriver(count(lines), driver, "max-size=10k", "compress=false");

        assertThat(texts(read(container, LogRange.getDefaultInstance())).contains("1\n")).isEqualTo(!rotated);
        assertThat(isReportedAsRotated(container)).isEqualTo(rotated);
    }

    private ContainerRef runWithDriver(String script, String driver, String... options) throws Exception {
        ContainerRef container = startWithDriver(script, driver, options);
        runtime.await(container);
        return container;
    }

    private ContainerRef startWithDriver(String script, String driver, String... options) throws Exception {
        ContainerRequest base = request(script, ContainerSpec.newBuilder());
        LogDriver.Builder config = LogDriver.newBuilder().setName(driver);
        for (String option : options) {
            config.addOptionsBuilder().setKey(option.split("=", 2)[0]).setValue(option.split("=", 2)[1]);
        }
        TaskSpec task = base.task().toBuilder().setLogDriver(config).build();
        ContainerRef container = runtime.prepare(scope,
                new ContainerRequest(base.taskId(), base.serviceId(), base.serviceName(), 1, 1, task, Optional.empty()))
                .container();
        runtime.start(container);
        return container;
    }

    private static String count(int lines) {
        return "i=0; while [ $i -lt " + lines + " ]; do i=$((i+1)); echo $i; done";
    }

    private static List<String> numbers(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(i -> i + "\n").toList();
    }

    private static LogRange.Builder since(int second) {
        return LogRange.newBuilder().setSince(ProtoTime.toTimestamp(LOG_START.plusSeconds(second)));
    }

    /** Returns a chunk in the format of {@code json-file}. */
    private static String entry(String text, int second) {
        return "{\"log\":\"%s\",\"stream\":\"stdout\",\"time\":\"%s\"}".formatted(text, LOG_START.plusSeconds(second));
    }

    private static void writeLog(ContainerRef container, Stream<String> entries) throws Exception {
        Files.write(logFile(container), entries.toList());
    }

    private static Path logFile(ContainerRef container) throws Exception {
        return Path.of(engine.docker("inspect", "-f", "{{.LogPath}}", container.id()).strip());
    }
}
