package dev.mure.agent.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.testing.StoredSamples;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.SavedLog;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HookLogsTest implements TaskAccess {

    private static final ContainerRef TASK = new ContainerRef("task", "container");

    @TempDir
    Path state;

    @Test
    void joinsTheBytesOfEachStream() throws Exception {
        HookLogs.Writer writer = open().newWriter(TASK);
        for (byte each : "é€\n".getBytes(StandardCharsets.UTF_8)) {
            ByteString data = ByteString.copyFrom(new byte[]{each});
            writer.write(TaskOutput.newBuilder().setData(data).build());
            writer.write(TaskOutput.newBuilder().setErrorData(data).build());
        }
        writer.finish();

        assertThat(lines()).extracting(LogLine::getErrorOutput, line -> line.getText().toStringUtf8())
                .containsExactly(tuple(false, "é€\n"), tuple(true, "é€\n"));
    }

    @Test
    void theLimitCutsALineBetweenCharactersAndHoldsForLaterHooks() throws Exception {
        runHook("€".repeat(HookLogs.MAX_BYTES));
        runHook("later\n");

        assertThat(texts()).containsExactly("€".repeat(HookLogs.MAX_BYTES / 3) + "\n", HookLogs.LIMIT_NOTICE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"~cut off", "\0\0\0"})
    void theNextHookOverwritesADamagedEnd(String end) throws Exception {
        runHook("first\n");
        Files.writeString(state.resolve("hook-logs/task"), end, StandardOpenOption.APPEND);
        assertThat(texts()).containsExactly("first\n");

        runHook("second\n");

        assertThat(texts()).containsExactly("first\n", "second\n");
    }

    @Test
    void aDiskThatFailsDoesNotFailTheHookOrTheRead() throws Exception {
        Files.createFile(state.resolve("hook-logs"));

        runHook("lost\n");

        assertThat(texts()).isEmpty();
    }

    @Test
    void readsFormat1() throws Exception {
        StoredSamples.unpack("hook-logs-1.zip", state);

        assertThat(lines()).extracting(line -> line.getAt().getSeconds() + "." + line.getNumber() + " "
                + line.getErrorOutput() + " " + line.getText().toStringUtf8())
                .containsExactly("1798572000.1 false handing over\n", "1798572001.1 true no replica\n");
    }

    private HookLogs open() {
        return new HookLogs(state.resolve("hook-logs"), this);
    }

    private void runHook(String output) throws InterruptedException {
        HookLogs.Writer writer = open().newWriter(TASK);
        writer.write(TaskOutput.newBuilder().setData(ByteString.copyFromUtf8(output)).build());
        writer.finish();
    }

    private List<LogLine> lines() throws Exception {
        List<LogLine> lines = new ArrayList<>();
        open().readLog(TASK, LogPart.getDefaultInstance(), batch -> lines.addAll(batch.getLinesList()));
        return lines;
    }

    private List<String> texts() throws Exception {
        return lines().stream().map(line -> line.getText().toStringUtf8()).toList();
    }

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink) throws IOException, InterruptedException {
        sink.accept(LogLines.newBuilder().setCaughtUp(LogPosition.getDefaultInstance()).build());
    }

    @Override
    public Optional<SavedLog> identifyLog(ContainerRef container) {
        return Optional.empty();
    }

    @Override
    public PreparedCommand prepare(ContainerRef container, TaskCommand command, boolean privileged) {
        throw new UnsupportedOperationException();
    }
}
