package dev.mure.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.cli.testing.FakeTime;
import dev.mure.v1.RolloutWait;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProgressDisplayTest {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, false, StandardCharsets.UTF_8);

    private static ProgressSnapshot snapshot(int running, ProgressSnapshot.Verification verification,
            SlotLine... slots) {
        return new ProgressSnapshot("", "overall progress: " + running + " out of 2 tasks", List.of(slots), List.of(),
                List.of(), List.of(), Optional.empty(), verification);
    }

    private static SlotLine running(String id) {
        return new SlotLine(id, "running", 9, "");
    }

    private String takeOutput() {
        out.flush();
        String text = bytes.toString(StandardCharsets.UTF_8);
        bytes.reset();
        return text;
    }

    @Test
    void redrawsOnATerminal() {
        TerminalDisplay display = new TerminalDisplay(out, 120);

        display.show(snapshot(1, new ProgressSnapshot.NotStarted(), running("1/2"), new SlotLine("2/2", "new", 1, "")));
        assertThat(takeOutput()).isEqualTo("""
                \r\033[2Koverall progress: 1 out of 2 tasks
                \r\033[2K1/2: running   [==================================================>]
                \r\033[2K2/2: new       [=====>                                             ]
                """);
        display.show(snapshot(1, new ProgressSnapshot.NotStarted(), running("1/2"), new SlotLine("2/2", "new", 1, "")));
        assertThat(takeOutput()).isEmpty();
        display.show(snapshot(2, new ProgressSnapshot.Waiting(5), running("1/2"), running("2/2")));
        assertThat(takeOutput()).isEqualTo("""
                \033[3A\r\033[2Koverall progress: 2 out of 2 tasks
                \r\033[2K1/2: running   [==================================================>]
                \r\033[2K2/2: running   [==================================================>]
                \r\033[2Kverify: Waiting 5 seconds to verify that tasks are stable...
                """);
        display.show(snapshot(2, new ProgressSnapshot.NotStarted()));
        assertThat(takeOutput()).isEqualTo(
                "\033[4A\r\033[2Koverall progress: 2 out of 2 tasks\n\r\033[2K\n\r\033[2K\n\r\033[2K\n\033[3A");
    }

    @Test
    void fitsTheTerminalWidth() {
        TerminalDisplay narrow = new TerminalDisplay(out, 40);
        narrow.show(snapshot(1, new ProgressSnapshot.Waiting(5), running("1/2"),
                new SlotLine("2/2", "", 0, "e".repeat(75))));
        assertThat(takeOutput().lines()).allMatch(line -> line.replaceAll("\r|\033\\[[0-9]*[AK]", "").length() <= 39)
                .anyMatch(line -> line.endsWith("1/2: running   [=====================>]"));

        TerminalDisplay tiny = new TerminalDisplay(out, 20);
        tiny.show(snapshot(1, new ProgressSnapshot.NotStarted(), running("1/2")));
        assertThat(takeOutput()).isEqualTo("\r\033[2Koverall progress: …\n\r\033[2K1/2: running  \n");
    }

    private static Wait delay(int seconds) {
        return Wait.of(RolloutWait.newBuilder().setWords("delay").setUntilClockMillis(seconds * 1000L)
                .setSuffix(" until the next slot").build(), 0);
    }

    private static ProgressSnapshot waiting(int secondsLeft, Wait... waits) {
        return new ProgressSnapshot("", "overall progress: 1 out of 2 tasks", List.of(), List.of(), List.of(),
                List.of(waits), Optional.of(Duration.ofSeconds(secondsLeft)),
                new ProgressSnapshot.NotStarted());
    }

    @Test
    void writesWaitReasonsAndTheEstimateOnlyWhenTheyChange() {
        LineDisplay display = new LineDisplay(out, new FakeTime());

        display.show(waiting(80, delay(8), Wait.of("web.2 waits for a node")));
        assertThat(takeOutput()).isEqualTo("""
                overall progress: 1 out of 2 tasks
                waiting: delay: 8s left until the next slot
                waiting: web.2 waits for a node
                estimate: about 1m20s left
                """);
        display.show(waiting(79, delay(7), Wait.of("web.2 waits for a node")));
        display.show(waiting(84, delay(6)));
        assertThat(takeOutput()).isEmpty();
        display.show(waiting(200, Wait.of("web.2 waits for a node")));
        assertThat(takeOutput()).isEqualTo("waiting: web.2 waits for a node\nestimate: about 3m20s left\n");
    }

    @Test
    void showsARollbackFromStartToFinish() {
        ProgressSnapshot started =
                new ProgressSnapshot("manually requested rollback",
                        "overall progress: rolling back update: 1 out of 2 tasks",
                        List.of(), List.of(), List.of(), List.of(), Optional.empty(),
                        new ProgressSnapshot.NotStarted());
        ProgressSnapshot done =
                new ProgressSnapshot("manually requested rollback",
                        "overall progress: rolling back update: 2 out of 2 tasks",
                        List.of(), List.of(), List.of(), List.of(), Optional.empty(),
                        new ProgressSnapshot.Converged("web", "rollback: rollback completed"));
        String text = """
                rollback: manually requested rollback
                overall progress: rolling back update: 1 out of 2 tasks
                overall progress: rolling back update: 2 out of 2 tasks
                verify: Service web converged
                rollback: rollback completed
                """;

        LineDisplay lines = new LineDisplay(out, new FakeTime());
        lines.show(started);
        lines.show(done);
        assertThat(takeOutput()).isEqualTo(text);

        new TerminalDisplay(out, 100).show(done);
        assertThat(takeOutput()).isEqualTo(text.replace("overall progress: rolling back update: 1 out of 2 tasks\n", "")
                .lines().map(line -> "\r\033[2K" + line + "\n").collect(java.util.stream.Collectors.joining()));
    }

    @Test
    void drawsWaitReasonsAndTheEstimateOnATerminal() {
        new TerminalDisplay(out, 100).show(waiting(80, delay(8)));
        assertThat(takeOutput()).isEqualTo("""
                \r\033[2Koverall progress: 1 out of 2 tasks
                \r\033[2Kwaiting: delay: 8s left until the next slot
                \r\033[2Kestimate: about 1m20s left
                """);
    }

    @Test
    void wrapsALongWaitSoThatItsEndIsVisible() {
        new TerminalDisplay(out, 80).show(waiting(80,
                Wait.of("web.1 waits for its health check on h1 (last result: exit code 127: sh: curl: not found)")));

        assertThat(takeOutput().replace("\r\033[2K", "")).contains("""
                waiting: web.1 waits for its health check on h1 (last result: exit code 127:
                    sh: curl: not found)
                """);
    }
}
