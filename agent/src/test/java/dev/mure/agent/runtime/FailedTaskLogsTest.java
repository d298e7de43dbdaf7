package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits and the reading of retained logs. */
class FailedTaskLogsTest implements TaskAccess {

    @TempDir
    Path state;

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private List<String> output = List.of("a", "b", "c");
    private boolean damaged;
    private FailedTaskLogs logs;

    /** Line {@code i} is written at second {@code i + 1}. */
    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink) throws IOException, InterruptedException {
        for (int i = 0; i < output.size(); i++) {
            sink.accept(LogLines.newBuilder().addLines(LogLine.newBuilder().setAt(second(i + 1)).setNumber(1)
                    .setText(ByteString.copyFromUtf8(output.get(i)))).build());
        }
        if (damaged) {
            throw new IOException("damaged");
        }
    }

    @Override
    public RunningCommand exec(ContainerRef container, TaskCommand command) {
        throw new UnsupportedOperationException();
    }

    private static Timestamp second(int second) {
        return Timestamp.newBuilder().setSeconds(second).build();
    }

    @BeforeEach
    void open() {
        logs = FailedTaskLogs.open(state.resolve("logs"), this, () -> now);
    }

    @AfterEach
    void close() {
        logs.close();
    }

    private void save(String service, String task) throws InterruptedException {
        now = now.plusSeconds(1);
        logs.save(service, new ContainerRef(task, "container"));
    }

    private List<String> read(LogPart.Builder part) throws IOException, InterruptedException {
        List<String> lines = new ArrayList<>();
        logs.read("t", part.build(),
                batch -> batch.getLinesList().forEach(line -> lines.add(line.getText().toStringUtf8())));
        return lines;
    }

    private static LogPart.Builder range(LogRange.Builder range) {
        return LogPart.newBuilder().setRange(range);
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
    void deletesALogAfterAWeek() throws Exception {
        save("web", "old");
        now = now.plus(FailedTaskLogs.RETENTION).minusSeconds(2);
        save("web", "t");
        assertThat(logs.has("old")).isTrue();
        now = now.plusSeconds(2);
        close();
        open();
        assertThat(state.resolve("logs").toFile().list()).containsExactly("web.t");
    }

    @Test
    void retainsTheEndOfALongLogAndACrashLoopDisplacesOnlyItsOwnLogs() throws Exception {
        save("db", "other");
        String line = "x".repeat(250_000);
        output = List.of("first", line, line, line, line, line, "last");
        for (int i = 0; i < 20; i++) {
            save("web", "t" + i);
        }
        save("web", "t");
        assertThat(Files.size(state.resolve("logs/web.t"))).isLessThanOrEqualTo(FailedTaskLogs.MAX_TASK_BYTES);
        assertThat(read(LogPart.newBuilder())).hasSize(5).endsWith("last");
        assertThat(state.resolve("logs").toFile().list()).hasSize(17).contains("db.other", "web.t5")
                .doesNotContain("web.t4");
    }

    @Test
    void limitsTheNodesTotal() throws Exception {
        Files.createDirectories(state.resolve("logs"));
        for (int i = 0; i < 300; i++) {
            try (RandomAccessFile sparse =
                    new RandomAccessFile(state.resolve("logs/s" + i + ".t" + i).toFile(), "rw")) {
                sparse.setLength(FailedTaskLogs.MAX_TASK_BYTES);
            }
        }
        now = Instant.now();
        open();
        assertThat(state.resolve("logs").toFile().list()).hasSize(256);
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
