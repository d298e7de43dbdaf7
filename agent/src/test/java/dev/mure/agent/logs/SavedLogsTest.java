package dev.mure.agent.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.features.ProtoTime;
import dev.mure.features.SavedLogLimits;
import dev.mure.node.Directories;
import dev.mure.v1.Assignment;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.LogContext;
import dev.mure.v1.LogGap;
import dev.mure.v1.LogLimits;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.SavedLog;
import dev.mure.v1.SavedLogsListed;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits and the searching of saved logs. */
class SavedLogsTest implements TaskAccess {

    @TempDir
    Path state;

    private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private List<String> output = List.of("a", "b", "c");
    private boolean damaged;
    private boolean rotated;
    private SavedLogs logs;

    /** Line {@code i} is written at second {@code i + 1}. */
    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink) throws IOException, InterruptedException {
        for (int i = 0; i < output.size(); i++) {
            sink.accept(LogLines.newBuilder().addLines(LogLine.newBuilder().setAt(second(i + 1)).setNumber(1)
                    .setText(ByteString.copyFromUtf8(output.get(i)))).build());
        }
        if (rotated && part.getSearch()) {
            sink.accept(LogLines.newBuilder().setCaughtUp(LogPosition.getDefaultInstance()).setRotatedAt(second(1))
                    .build());
        }
        if (damaged) {
            throw new IOException("damaged");
        }
    }

    @Override
    public Optional<SavedLog> identifyLog(ContainerRef container) {
        throw new UnsupportedOperationException();
    }

    @Override
    public PreparedCommand prepare(ContainerRef container, TaskCommand command, boolean privileged) {
        throw new UnsupportedOperationException();
    }

    private static Timestamp second(int second) {
        return Timestamp.newBuilder().setSeconds(second).build();
    }

    @BeforeEach
    void open() {
        logs = SavedLogs.open(state, this, () -> now);
    }

    @AfterEach
    void close() {
        logs.close();
    }

    private void save(String service, String task) throws InterruptedException {
        save(service, task, SavedLogs.Attempt.BEFORE_REMOVAL);
    }

    private boolean save(String service, String task, SavedLogs.Attempt attempt) throws InterruptedException {
        now = now.plusSeconds(1);
        return logs.save(Assignment.newBuilder().setServiceId(service).setTaskId(task).setRevision(7).build(),
                new ContainerRef(task, "container"), false, attempt);
    }

    private List<String> read(LogPart.Builder part) throws Exception {
        List<String> lines = new ArrayList<>();
        logs.read("t", part.build(),
                batch -> batch.getLinesList().forEach(line -> lines.add(line.getText().toStringUtf8())));
        return lines;
    }

    private static LogPart.Builder range(LogRange.Builder range) {
        return LogPart.newBuilder().setRange(range);
    }

    @Test
    void remembersTheRunOfAJob() throws Exception {
        save("web", "t");
        logs.save(Assignment.newBuilder().setServiceId("job").setTaskId("j").setScheduledRun(0).build(),
                new ContainerRef("j", "container"), false, SavedLogs.Attempt.EARLY);
        close();
        open();

        assertThat(logs.list(ListSavedLogs.newBuilder().addServiceIds("web").addServiceIds("job").build())
                .getLogsList()).hasSize(2).filteredOn(SavedLog::hasScheduledRun).map(SavedLog::getTaskId)
                .containsExactly("j");
    }

    @Test
    void onlyTheContextOfALineLeavesTheNode() throws Exception {
        output = List.of("a", "b", "c", "d", "e", "f");
        save("web", "t");
        LogPart part = LogPart.newBuilder().setSearch(true).setContext(LogContext.newBuilder().setBefore(2).setAfter(1)
                .setPosition(LogPosition.newBuilder().setAt(second(4)).setNumber(1))).build();
        List<LogLine> sent = new ArrayList<>();

        logs.read("t", part, ContextFilter.of(part, batch -> sent.addAll(batch.getLinesList())));

        assertThat(sent).map(line -> line.getText().toStringUtf8()).containsExactly("b", "c", "d", "e");
    }

    @Test
    void servesRangesAndResumesAfterARestart() throws Exception {
        save("web", "t");
        close();
        open();
        assertThat(read(LogPart.newBuilder())).containsExactly("a", "b", "c");
        assertThat(read(range(LogRange.newBuilder().setTail(1)))).containsExactly("c");
        assertThat(read(range(LogRange.newBuilder().setTail(0)))).isEmpty();
        assertThat(read(range(LogRange.newBuilder().setSince(second(2))))).containsExactly("b", "c");
        assertThat(read(range(LogRange.newBuilder().setTail(0))
                .setAfter(LogPosition.newBuilder().setAt(second(1)).setNumber(1)))).containsExactly("b", "c");
        assertThat(read(LogPart.newBuilder().setAfter(LogPosition.newBuilder().setAt(second(3))))).containsExactly("c");
    }

    @Test
    void aSearchFindsALiteralTextInAPeriodAndTailCountsTheMatches() throws Exception {
        output = List.of("a.ü", "x".repeat(100_000), "axü", "ü a.ü", "a.ü!", "end");
        save("web", "t");

        assertThat(read(range(LogRange.newBuilder().setGrep("a.ü")))).containsExactly("a.ü", "ü a.ü", "a.ü!");
        assertThat(read(range(LogRange.newBuilder().setGrep("a.ü").setUntil(second(4)).setTail(1))))
                .containsExactly("ü a.ü");
        assertThat(read(range(LogRange.newBuilder().setGrep("a.ü").setTail(1))
                .setAfter(LogPosition.newBuilder().setAt(second(1)).setNumber(1)))).containsExactly("ü a.ü", "a.ü!");
    }

    @ParameterizedTest
    @CsvSource({"Timeout, timeout, false, false", "Timeout, timeout, true, true", "ÜBER ΟΔΟΣ, über οδος, true, true",
        "axb, A.B, true, false", "^[1;31mERROR^[m^[K Payment, ERROR Payment, false, true",
        "^[31mERROR^[0m Payment, error payment, true, true", "^[32mINFO^[0m, 32, false, false",
        "^[31mERROR, ^[31m, false, true", "^[32mINFO, ^[31m, false, false",
        // In the file, this line follows its length, which is the code of the escape character.
        "[INFO] twenty-seven bytes.., [INFO], false, true"})
    void aSearchIgnoresColoursAndOnRequestCase(String line, String text, boolean ignoreCase, boolean found)
            throws Exception {
        output = List.of(line.replace('^', '\033'));
        save("web", "t");

        assertThat(read(range(LogRange.newBuilder().setGrep(text.replace('^', '\033')).setIgnoreCase(ignoreCase))))
                .isEqualTo(found ? output : List.of());
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptedCopyIsRepeated(SavedLogs.Attempt attempt) throws Exception {
        output = List.of("starting");
        damaged = true;
        assertThat(save("web", "t", attempt)).isFalse();
        assertThat(logs.has("t")).isEqualTo(attempt == SavedLogs.Attempt.BEFORE_REMOVAL);
        assertThat(logs.hasWhole("t")).isFalse();

        output = List.of("starting", "crash");
        damaged = false;
        save("web", "t");

        assertThat(logs.hasWhole("t")).isTrue();
        assertThat(read(LogPart.newBuilder())).isEqualTo(output);
        assertThat(list(query -> query).getGapsList()).hasSize(attempt == SavedLogs.Attempt.EARLY ? 0 : 1);
    }

    /** The second directory has those that another release has moved without converting them. */
    @ParameterizedTest
    @ValueSource(strings = {"failed-task-logs", "task-logs"})
    void aLogOfFormat1IsConvertedOnce(String directory) throws Exception {
        Path old = Files.createDirectories(state.resolve(directory));
        LogLines end = LogLines.newBuilder()
                .addLines(LogLine.newBuilder().setAt(second(3)).setText(ByteString.copyFromUtf8("c"))).build();
        FileTime savedAt = FileTime.from(now.minusSeconds(60));
        Files.setLastModifiedTime(Files.write(old.resolve("web.t"), end.toByteArray()), savedAt);
        Files.writeString(old.resolve("web.damaged"), "\n\177");

        close();
        open();
        assertThat(logs.hasWhole("t")).isFalse();
        close();
        open();

        Path converted = state.resolve("task-logs/web.t.gz");
        assertThat(Directories.list(state.resolve("task-logs"))).containsExactly(converted);
        assertThat(Files.getLastModifiedTime(converted)).isEqualTo(savedAt);
        assertThat(read(LogPart.newBuilder())).containsExactly("c");
        assertThat(list(query -> query).getLogsList()).containsExactly(SavedLog.newBuilder().setServiceId("web")
                .setTaskId("t").setFailed(true).setFirstLineAt(second(3)).build());
    }

    @Test
    void readsTheFailureMarkOfTheStoredSample() throws Exception {
        SavedLogFile sample = SavedLogFile.open(Path.of("src/test/resources/stored/web.failed.gz")).orElseThrow();

        assertThat(sample.header().getFailed()).isTrue();
    }

    @Test
    void aLogOutsideThePeriodIsNotRead() throws Exception {
        save("web", "t");
        Files.writeString(state.resolve("task-logs/web.t.gz"), "reading this would fail");

        assertThat(read(range(LogRange.newBuilder().setSince(ProtoTime.toTimestamp(now.plusSeconds(1)))))).isEmpty();
        assertThat(read(range(LogRange.newBuilder().setUntil(second(0))))).isEmpty();
    }

    private SavedLogsListed list(UnaryOperator<ListSavedLogs.Builder> query) {
        return logs.list(query.apply(ListSavedLogs.newBuilder().addServiceIds("web")).build());
    }

    @Test
    void listsOnlyTheLogsOfTheServiceRevisionAndPeriod() throws Exception {
        save("web", "t");
        save("db", "other");

        assertThat(list(query -> query.setRevision(7)).getLogsList()).extracting(SavedLog::getTaskId)
                .containsExactly("t");
        assertThat(list(query -> query.setRevision(8)).getLogsList()).isEmpty();
        assertThat(list(query -> query.setRange(LogRange.newBuilder().setUntil(second(0)))).getLogsList()).isEmpty();
        assertThat(list(query -> query.setRange(LogRange.newBuilder().setSince(ProtoTime.toTimestamp(now))))
                .getLogsList()).isEmpty();
    }

    @Test
    void anExpiredLogLeavesAGapButOnlyOnceTheLimitsAreKnown() throws Exception {
        save("web", "old");
        Timestamp savedAt = ProtoTime.toTimestamp(now);
        now = now.plus(Duration.ofDays(8));
        save("web", "t");
        assertThat(logs.has("old")).isTrue();

        logs.setLimits(LogLimits.getDefaultInstance());
        save("web", "next");
        close();
        open();

        assertThat(list(query -> query).getLogsList()).extracting(SavedLog::getTaskId).containsOnly("t", "next");
        assertThat(list(query -> query).getGapsList()).extracting(LogGap::getBefore).containsExactly(savedAt);
        assertThat(list(query -> query.setRange(LogRange.newBuilder().setSince(savedAt))).getGapsList()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void aRotationIsReportedIfThePeriodBeginsBeforeTheLog(int since, boolean reported) throws Exception {
        rotated = true;
        LogRange.Builder range = LogRange.newBuilder().setSince(second(since));
        List<LogLines> batches = new ArrayList<>();

        LogSearch.ofContainer((part, sink) -> readLog(new ContainerRef("t", "container"), part, sink),
                range(range).setSearch(true).build(), batches::add);
        save("web", "t");

        assertThat(batches.stream().anyMatch(LogLines::hasRotatedAt)).isEqualTo(reported);
        assertThat(list(query -> query.setRange(range)).getGapsList()).hasSize(reported ? 1 : 0);
    }

    @Test
    void logsExpireEvenIfNothingElseHappens() throws Exception {
        close();
        logs = SavedLogs.open(state, this, () -> now, Duration.ofMillis(10));
        logs.setLimits(LogLimits.getDefaultInstance());

        for (String task : List.of("first", "second", "third")) {
            save("web", task);
            assertThat(logs.has(task)).isTrue();
            now = now.plus(Duration.ofDays(8));
            await("the log of " + task + " has expired").until(() -> !logs.has(task));
        }
    }

    @Test
    void turningItOffOrRemovingAServiceDeletesTheLogs() throws Exception {
        save("web", "t");
        save("db", "other");

        logs.deleteServices(List.of("db"));
        await().until(logs::serviceIds, Set.of("web")::equals);
        logs.setLimits(LogLimits.newBuilder().setMaxBytes(0).build());
        save("web", "next");

        assertThat(state.resolve("task-logs").toFile().list()).containsExactly("web-gap");
    }

    @ParameterizedTest
    @CsvSource({"10240, 100000, ''", "3500, 100000, 'noisy1 noisy2'", "10240, 3720, 'noisy1 noisy2'",
        "10240, 0, 'noisy1 noisy2 noisy3 noisy4 noisy5 noisy6 quiet0'"})
    void theNoisiestServiceGivesWayFirst(long limitMegabytes, long freeMegabytes, String evicted) {
        List<SavedLogFile> files = new ArrayList<>();
        for (int i = 0; i <= 6; i++) {
            SavedLog header = SavedLog.newBuilder().setServiceId(i == 0 ? "quiet" : "noisy").build();
            files.add(new SavedLogFile(Path.of(header.getServiceId() + i), header, (i == 0 ? 70L : 700L) << 20,
                    now.plusSeconds(i)));
        }

        assertThat(LogEviction
                .select(files, new SavedLogLimits(Duration.ofDays(7), limitMegabytes << 20), 1L << 40,
                        freeMegabytes << 20, now)
                .stream().map(file -> file.path().toString()).collect(Collectors.joining(" "))).isEqualTo(evicted);
    }

    @ParameterizedTest
    @CsvSource({"1024, '0 2 3'", "40, '0 1 2 3'"})
    void aFullDiskSparesTheNewestFailuresAndThenTheNewestLogs(long limitMegabytes, String evicted) {
        List<SavedLogFile> files = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            SavedLog header = SavedLog.newBuilder().setServiceId("web").setFailed(i == 1).build();
            files.add(new SavedLogFile(Path.of(Integer.toString(i)), header, 20L << 20, now.plusSeconds(i)));
        }

        assertThat(LogEviction.select(files, new SavedLogLimits(Duration.ofDays(7), limitMegabytes << 20), 80L << 30, 0,
                now))
                .map(file -> file.path().toString()).containsExactly(evicted.split(" "));
    }

    @Test
    void aTruncatedFileIsReportedAsDamaged() throws Exception {
        output = IntStream.range(0, 5_000).mapToObj(Integer::toString).toList();
        save("web", "t");
        Path file = state.resolve("task-logs/web.t.gz");
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) / 2));

        assertThatThrownBy(() -> read(LogPart.newBuilder())).hasMessageContaining("is damaged");
    }

    @Test
    void retainsTheReadablePartOfADamagedLogAndNothingOfAnUnreadableOne() throws Exception {
        damaged = true;
        save("web", "t");
        assertThat(read(LogPart.newBuilder())).hasSize(3);
        output = List.of();
        save("web", "unreadable");
        assertThat(logs.has("unreadable")).isFalse();
    }

    @Test
    void leavesNothingBehind() throws Exception {
        assertThat(state).isEmptyDirectory();
        save("web", "t");
        logs.deleteAll();
        assertThat(state).isEmptyDirectory();
    }
}
