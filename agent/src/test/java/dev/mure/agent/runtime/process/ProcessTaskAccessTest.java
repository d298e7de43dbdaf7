package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.TmpfsDisk;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.LogRetention;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.TaskAccessContract;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Tag("runtimes")
class ProcessTaskAccessTest extends TaskAccessContract {

    @TempDir
    Path directory;

    @BeforeEach
    void createImage() throws IOException {
        Path image = Files.createDirectories(directory.resolve("images/box/1"));
        Files.writeString(image.resolve("image.json"), "{}");
    }

    @Override
    protected ContainerRuntime open(NodeScope node) throws IOException {
        return new ProcessRuntime(directory.resolve("images"), directory.resolve("tasks-" + node.nodeId()), "1.2.3");
    }

    @Override
    protected String image() {
        return "box:1";
    }

    /** Otherwise a follower would receive lines twice after an agent restart. */
    @Test
    void timestampsAreStableWhenALogIsReopened() throws IOException {
        OutputLog output = new OutputLog(directory.resolve("output.log"));
        TaskLog log = TaskLog.open(output);
        for (int i = 0; i < 3; i++) {
            write(output, i + "\n" + i + "\nhalf");
            log.poll();
        }
        List<LogLine> before = readAll(log);
        assertThat(before).extracting(line -> line.getText().toStringUtf8())
                .containsExactly("0\n", "0\n", "half1\n", "1\n", "half2\n", "2\n");

        assertThat(readAll(TaskLog.open(output))).isEqualTo(before);
    }

    /**
     * A task that writes only occasionally has a separate timestamp for each line, and a reader loads the timestamps in
     * batches.
     */
    @Test
    void eachLineMayHaveItsOwnTimestamp() throws IOException {
        OutputLog output = new OutputLog(directory.resolve("output.log"));
        TaskLog log = TaskLog.open(output);
        TaskLog.Reader reader = log.new Reader();
        List<String> written = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            written.add(i + "\n");
            write(output, i + "\n");
            log.poll();
        }
        List<LogLine> lines = readAll(reader);
        assertThat(texts(lines)).isEqualTo(written);
        assertThat(lines).extracting(LogLine::getAt).doesNotHaveDuplicates();
        write(output, "more\n");
        log.poll();
        assertThat(texts(readAll(reader))).containsExactly("more\n");
    }

    /** The file has the format of the first version that recorded timestamps. */
    @Test
    void readsTimestampsInTheOriginalFormat() throws IOException {
        OutputLog output = new OutputLog(directory.resolve("output.log"));
        write(output, "one\ntwo\nthree\n");
        Files.writeString(directory.resolve("output.times"), "0\n4 1797842834750309\n14 1797842835750309\n");
        assertThat(readAll(TaskLog.open(output)))
                .extracting(line -> ProtoTime.toInstant(line.getAt()) + " " + line.getText().toStringUtf8().strip())
                .containsExactly("2026-12-21T08:47:14.750309Z one", "2026-12-21T08:47:15.750309Z two",
                        "2026-12-21T08:47:15.750309Z three");
    }

    @Test
    void aLogIsReadableAfterItsDiskWasFull() throws Exception {
        assumeTrue(TmpfsDisk.isSupported(), "needs root");
        OutputLog output = new OutputLog(directory.resolve("output.log"));
        try (TmpfsDisk disk = TmpfsDisk.mount(directory)) {
            TaskLog log = TaskLog.open(output);
            write(output, "one\n");
            disk.fill();
            assertThatExceptionOfType(IOException.class).isThrownBy(log::poll);
            disk.free();
            log.poll();
            assertThat(texts(readAll(log))).containsExactly("one\n");
            assertThat(readAll(TaskLog.open(output))).isEqualTo(readAll(log));
        }
    }

    @Test
    void aReaderContinuesAcrossALogRotation() throws IOException {
        OutputLog output = new OutputLog(directory.resolve("output.log"));
        TaskLog log = TaskLog.open(output);
        TaskLog.Reader reader = log.new Reader();
        String line = "x".repeat(1023) + "\n";
        int count = (int) (LogRetention.MAX_FILE_BYTES / line.length()) + 10;
        List<String> lines = new ArrayList<>(Collections.nCopies(count, line));
        lines.add("after\n");
        write(output, line.repeat(count));
        log.poll();
        List<String> received = new ArrayList<>(texts(reader.next(1)));

        log.rotate();
        write(output, "after\n");
        log.poll();

        received.addAll(texts(readAll(reader)));
        assertThat(received.equals(lines)).isTrue();
        assertThat(texts(readAll(TaskLog.open(output))).equals(lines.subList(10, lines.size()))).isTrue();
    }

    @Test
    void aSearchReportsOnlyARotationThatHasHappened() throws Exception {
        assertThat(isReportedAsRotated(runToCompletion("seq 300000"))).isFalse();

        ContainerRef container = runToCompletion(
                "yes " + "x".repeat(1000) + " | head -c " + (LogRetention.MAX_FILE_BYTES + 1));
        ((ProcessRuntime) runtime).log(container).rotate();

        assertThat(isReportedAsRotated(container)).isTrue();
    }

    private static void write(OutputLog output, String text) throws IOException {
        Files.writeString(output.file(), text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private static List<LogLine> readAll(TaskLog log) throws IOException {
        return readAll(log.new Reader());
    }

    private static List<LogLine> readAll(TaskLog.Reader reader) throws IOException {
        List<LogLine> all = new ArrayList<>();
        for (List<LogLine> batch = reader.next(1 << 16); !batch.isEmpty(); batch = reader.next(1 << 16)) {
            all.addAll(batch);
        }
        return all;
    }
}
