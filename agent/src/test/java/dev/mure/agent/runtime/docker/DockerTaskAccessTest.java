package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.TaskAccessContract;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.LogDriver;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.TaskSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
@Tag("runtimes")
class DockerTaskAccessTest extends TaskAccessContract {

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
        ContainerRequest base =
                request("i=0; while [ $i -lt " + lines + " ]; do i=$((i+1)); echo $i; done",
                        ContainerSpec.newBuilder());
        TaskSpec task = base.task().toBuilder().setLogDriver(LogDriver.newBuilder().setName(driver)
                .addOptions(Label.newBuilder().setKey("max-size").setValue("10k"))
                .addOptions(Label.newBuilder().setKey("compress").setValue("false"))).build();
        ContainerRef container = runtime.prepare(scope,
                new ContainerRequest(base.taskId(), base.serviceId(), base.serviceName(), 1, 1, task, Optional.empty()))
                .container();
        runtime.start(container);
        runtime.await(container);

        assertThat(texts(read(container, LogRange.getDefaultInstance())).contains("1\n")).isEqualTo(!rotated);
        assertThat(isReportedAsRotated(container)).isEqualTo(rotated);
    }

    private static Path logFile(ContainerRef container) throws Exception {
        return Path.of(engine.docker("inspect", "-f", "{{.LogPath}}", container.id()).strip());
    }
}
