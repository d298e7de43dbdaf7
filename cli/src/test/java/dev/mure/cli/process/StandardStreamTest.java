package dev.mure.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.cli.Mure;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.TaskLogLines;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StandardStreamTest extends TestWithManager {

    private final ByteArrayOutputStream errors = new ByteArrayOutputStream();

    @ParameterizedTest
    @ValueSource(strings = {"pipe:[4711]", "socket:[4711]", "/dev/pts/3"})
    void followExitsCleanlyWhenTheReaderIsGone(String reader) throws IOException {
        manager.respond("ReadLogs", StubHttpManager.openStream(List.of(ReadLogsResponse.newBuilder()
                .setLog(TaskLogLines.newBuilder().setLog(
                        LogLines.newBuilder().addLines(LogLine.newBuilder().setText(ByteString.copyFromUtf8("one\n")))))
                .build())));

        assertThat(run(reader, "service", "logs", "--follow", "web")).isEqualTo(ExitCode.OK);
        assertThat(errors.toString(StandardCharsets.UTF_8)).isEmpty();
    }

    @Test
    void failureExitCodeIsKeptWithoutAReader() throws IOException {
        manager.reject("ReadLogs", 404, "not_found", "no such service: web");
        assertThat(run("pipe:[4711]", "service", "logs", "web")).isEqualTo(ExitCode.FAILURE);
    }

    @Test
    void failsWhenTheDiskIsFull() throws IOException {
        assertThat(run("/full/disk", "service", "--help")).isEqualTo(ExitCode.FAILURE);
        assertThat(errors.toString(StandardCharsets.UTF_8))
                .isEqualTo("mure: the output can't be written: No space left on device\n");
    }

    /** Runs a command whose standard output fails on every write. */
    private ExitCode run(String target, String... arguments) throws IOException {
        Path descriptor = Files.createSymbolicLink(directory.resolve("descriptor"), Path.of(target));
        OutputStream broken = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException("No space left on device");
            }
        };
        return new Mure(
                new CliEnvironment(InputStream.nullInputStream(), StandardStream.wrap(broken, descriptor, true, 8192),
                        new PrintStream(errors, true, StandardCharsets.UTF_8), Map.of("MURE_HOST", manager.address()),
                        TimeSource.SYSTEM, () -> "request", Screen.NONE, InterruptHooks.NONE))
                .run(arguments);
    }
}
