package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemProcess;
import dev.mure.lab.TestFolder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that {@code mure demo} runs its script and leaves nothing behind, regardless of how it exits. */
@Tag("long-1")
@Isolated("it shows a cluster on a machine that does nothing else")
class DemoIT {

    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Pattern DIRECTORY = Pattern.compile("(/[^\0]*/mure-lab-demo-[^/\0]+)/");

    /**
     * Inherited by every process that the demo starts, except the tasks, which are recognized by the demo's directory.
     */
    private final String mark = "demo-" + UUID.randomUUID();
    private final TestFolder home = TestFolder.create();
    private final MureCli mure = MureCli.withoutCluster(home).with("MURE_IT_MARK", mark);

    @AfterEach
    void removeTheHome() {
        home.close();
    }

    @Test
    void tellsItsStoryAndLosesNoRequest() {
        RunningCli demo = mure.start("demo");
        Path directory = awaitDirectory();
        CliResult result = demo.await(LIMIT);

        assertThat(result.exitCode()).as("exit code of %s", result).isZero();
        assertThat(result.out()).containsSubsequence("converged", " \\_ ", "Killed m", "update paused due to failure",
                "The password is swordfish", "The password is tuna", "all were answered");
        assertNothingIsLeft(directory);
    }

    @Test
    void keepsALabThatItsLastLinesBreakAndStop() {
        RunningCli demo = mure.start("demo", "--quick", "--keep");
        Path directory = awaitDirectory();
        String said = demo.await(LIMIT).succeeded();
        List<String> advised = said.substring(said.indexOf("The lab is still running")).lines()
                .filter(line -> line.startsWith("    ")).toList();

        CliResult typed;
        try {
            typed = mure.type(String.join(" &&", advised));
        } finally {
            mure.type(advised.getLast());
        }

        assertThat(typed.succeeded()).containsSubsequence("web:4", "Killed m", "stopped and removed");
        await().atMost(LIMIT).untilAsserted(() -> assertNothingIsLeft(directory));
    }

    @Test
    void cleansUpAfterCtrlC() {
        RunningCli demo = mure.start("demo");
        Path directory = awaitDirectory();
        await("a task runs").atMost(LIMIT).pollInterval(Duration.ofMillis(100))
                .until(() -> SystemProcess.all().stream().anyMatch(process -> isTask(process, directory)));
        demo.interrupt();
        CliResult result = demo.await(LIMIT);

        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(130);
        assertNothingIsLeft(directory);
    }

    private static boolean isTask(SystemProcess process, Path directory) {
        return !process.variable("MURE_TASK_ID").isEmpty() && process.mentions(directory + "/");
    }

    private Path awaitDirectory() {
        return await("the demo starts managers").atMost(LIMIT).pollInterval(Duration.ofMillis(100))
                .until(this::directory, Optional::isPresent).orElseThrow();
    }

    private Optional<Path> directory() {
        return SystemProcess.all().stream().filter(process -> process.mentions(mark))
                .map(process -> DIRECTORY.matcher(process.commandLine())).filter(Matcher::find)
                .map(found -> Path.of(found.group(1))).findFirst();
    }

    private void assertNothingIsLeft(Path directory) {
        List<SystemProcess> left = SystemProcess.all().stream()
                .filter(process -> process.mentions(mark) || process.mentions(directory + "/")).toList();
        assertThat(left).as("processes of the demo").isEmpty();
        assertThat(Files.exists(directory)).as("%s is there", directory).isFalse();
    }
}
