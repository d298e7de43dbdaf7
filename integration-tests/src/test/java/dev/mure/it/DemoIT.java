package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemProcess;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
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
@Tag("long")
@Tag("lab")
@Isolated("the demo needs an otherwise idle host")
class DemoIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Pattern DIRECTORY = Pattern.compile("(/[^\0]*/mure-lab-demo-[^/\0]+)/");

    /**
     * Inherited by every process that the demo starts, except the tasks, which are recognized by the demo's directory.
     */
    private final String marker = "demo-" + UUID.randomUUID();
    private final TestDirectory home = TestDirectory.create();
    private final MureCli mure = MureCli.withoutCluster(home).with("MURE_IT_MARK", marker);

    @AfterEach
    void removeTheHome() {
        home.close();
    }

    @Test
    @Tag("ci")
    void runsToCompletionWithoutLosingARequest() {
        RunningCli demo = mure.start("demo");
        Path directory = awaitDirectory();
        CliResult result = demo.await(TIMEOUT);

        assertThat(result.exitCode()).as("exit code of %s", result).isZero();
        assertThat(result.out()).containsSubsequence("converged", " \\_ ", "Killed m", "update paused due to failure",
                "The password is swordfish", "The password is tuna", "all were answered", "sent to shop.localhost");
        assertThat(result.err()).containsPattern("rolled back: revision 2 got .* errors");
        assertCleanedUp(directory);
    }

    @Test
    void keepLeavesALabOnWhichTheSuggestedCommandsWork() {
        RunningCli demo = mure.start("demo", "--quick", "--keep");
        Path directory = awaitDirectory();
        String output = demo.await(TIMEOUT).succeeded();
        List<String> suggestedCommands = output.substring(output.indexOf("The lab is still running")).lines()
                .filter(line -> line.startsWith("    ")).toList();

        CliResult result;
        try {
            result = mure.type(String.join(" &&", suggestedCommands));
        } finally {
            mure.type(suggestedCommands.getLast());
        }

        assertThat(result.succeeded()).containsSubsequence("web:4", "Killed m", "stopped and removed");
        await().atMost(TIMEOUT).untilAsserted(() -> assertCleanedUp(directory));
    }

    @Test
    void cleansUpAfterCtrlC() {
        RunningCli demo = mure.start("demo");
        Path directory = awaitDirectory();
        await("a task runs").atMost(TIMEOUT).pollInterval(Duration.ofMillis(100))
                .until(() -> SystemProcess.all().stream().anyMatch(process -> isTask(process, directory)));
        demo.interrupt();
        CliResult result = demo.await(TIMEOUT);

        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(130);
        assertCleanedUp(directory);
    }

    /** A package build fails without these recordings. */
    @Test
    void aFailedTrainingRunStillLeavesRecordingsOfManagersAndAgents() throws IOException {
        Path recordings = home.subdirectory("recordings");
        RunningCli demo = mure.with("MURE_AOT_RECORD", recordings.toString()).start("demo", "--quick");
        Path directory = awaitDirectory();
        try {
            Path laterImage = directory.resolve("images/web/4/image.json");
            await().atMost(TIMEOUT).until(() -> Files.exists(laterImage));
            Files.writeString(laterImage, "{\"Entrypoint\": [\"/bin/false\"]}");
            CliResult result = demo.await(TIMEOUT);

            assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(1);
            assertThat(result.err()).contains("see the logs in " + directory);
            for (String program : List.of("ManagerMain", "AgentMain")) {
                assertThat(recordings).as("a recording of %s that is not empty", program).isDirectoryContaining(
                        file -> file.getFileName().toString().contains(program) && file.toFile().length() > 0);
            }
        } finally {
            TestDirectory.delete(directory);
        }
    }

    private static boolean isTask(SystemProcess process, Path directory) {
        return !process.variable("MURE_TASK_ID").isEmpty() && process.mentions(directory + "/");
    }

    private Path awaitDirectory() {
        return await("the demo starts managers").atMost(TIMEOUT).pollInterval(Duration.ofMillis(100))
                .until(this::findDirectory, Optional::isPresent).orElseThrow();
    }

    private Optional<Path> findDirectory() {
        return SystemProcess.all().stream().filter(process -> process.mentions(marker))
                .map(process -> DIRECTORY.matcher(process.commandLine())).filter(Matcher::find)
                .map(matcher -> Path.of(matcher.group(1))).findFirst();
    }

    private void assertCleanedUp(Path directory) {
        List<SystemProcess> leftovers = SystemProcess.all().stream()
                .filter(process -> process.mentions(marker) || process.mentions(directory + "/")).toList();
        assertThat(leftovers).as("processes of the demo").isEmpty();
        assertThat(Files.exists(directory)).as("%s exists", directory).isFalse();
    }
}
