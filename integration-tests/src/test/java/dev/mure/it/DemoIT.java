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

/** {@code mure demo} tells its story, and leaves nothing behind however it ends. */
@Tag("long")
@Isolated("it shows a cluster on a machine that does nothing else")
class DemoIT {

    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Pattern FOLDER = Pattern.compile("(/[^\0]*/mure-lab-demo-[^/\0]+)/");

    /** All that the demo starts inherits it, except the tasks, which mention the demo's folder. */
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
        Path folder = awaitFolder();
        CliResult result = demo.await(LIMIT);

        assertThat(result.exitCode()).as("exit code of %s", result).isZero();
        assertThat(result.out()).containsSubsequence("converged", " \\_ ", "Killed m", "update paused due to failure",
                "The password is swordfish", "The password is tuna", "all were answered");
        assertNothingIsLeft(folder);
    }

    @Test
    void keepsALabThatItsLastLinesBreakAndStop() {
        RunningCli demo = mure.start("demo", "--quick", "--keep");
        Path folder = awaitFolder();
        String said = demo.await(LIMIT).succeeded();
        List<String> advised = said.substring(said.indexOf("The lab goes on")).lines()
                .filter(line -> line.startsWith("    ")).toList();

        CliResult typed;
        try {
            typed = mure.type(String.join(" &&", advised));
        } finally {
            mure.type(advised.getLast());
        }

        assertThat(typed.succeeded()).containsSubsequence("web:4", "Killed m", "stopped and removed");
        await().atMost(LIMIT).untilAsserted(() -> assertNothingIsLeft(folder));
    }

    @Test
    void cleansUpAfterCtrlC() {
        RunningCli demo = mure.start("demo");
        Path folder = awaitFolder();
        await("a task runs").atMost(LIMIT).pollInterval(Duration.ofMillis(100))
                .until(() -> SystemProcess.all().stream().anyMatch(process -> isTask(process, folder)));
        demo.interrupt();
        CliResult result = demo.await(LIMIT);

        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(130);
        assertNothingIsLeft(folder);
    }

    private static boolean isTask(SystemProcess process, Path folder) {
        return !process.variable("MURE_TASK_ID").isEmpty() && process.mentions(folder + "/");
    }

    private Path awaitFolder() {
        return await("the demo starts managers").atMost(LIMIT).pollInterval(Duration.ofMillis(100))
                .until(this::folder, Optional::isPresent).orElseThrow();
    }

    private Optional<Path> folder() {
        return SystemProcess.all().stream().filter(process -> process.mentions(mark))
                .map(process -> FOLDER.matcher(process.commandLine())).filter(Matcher::find)
                .map(found -> Path.of(found.group(1))).findFirst();
    }

    private void assertNothingIsLeft(Path folder) {
        List<SystemProcess> left = SystemProcess.all().stream()
                .filter(process -> process.mentions(mark) || process.mentions(folder + "/")).toList();
        assertThat(left).as("processes of the demo").isEmpty();
        assertThat(Files.exists(folder)).as("%s is there", folder).isFalse();
    }
}
