package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code mure top} on a real terminal, provided by {@code script}. */
@Tag("long")
@Tag("monitoring")
@Order(SharedCluster.POOLED_ORDER)
class TopIT {

    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;
    /**
     * Prints the terminal settings before and after the command. Drops the leading arguments that would give the
     * command its own session.
     */
    private static final String TERMINAL_WRAPPER = """
            shift 3
            exec script -qfc "stty rows 40 cols 120; echo set=\\$(stty -g); \
            sh -c 'echo pid=\\$\\$; exec $*'; echo code=\\$?; echo set=\\$(stty -g)" /dev/null <>"$KEYS"
            """;
    private static final String LEAVE_ALTERNATE_SCREEN = "\033[?1049l";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    private final ClusterHarness cluster = SHARED.get();
    private Path keys;
    private @Nullable RunningCli running;

    @BeforeEach
    void createKeyboardFifo(@TempDir Path directory) {
        keys = directory.resolve("keys");
        cluster.cli().type("mkfifo " + keys).succeeded();
    }

    @AfterEach
    void killTop() {
        if (running != null && running.isAlive()) {
            running.kill();
        }
    }

    private RunningCli startTop(MureCli user) {
        running = user.with("KEYS", keys.toString()).with("TERM", "xterm").with("SHELL", "/bin/sh")
                .with("NO_COLOR", "1").withWrapper(List.of("setsid", "sh", "-c", TERMINAL_WRAPPER, "sh")).start("top");
        awaitScreen(running, "q quit");
        return running;
    }

    private static void awaitScreen(RunningCli top, String pattern) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(top.output()).containsPattern(pattern));
    }

    private static List<String> valuesOf(String output, String key) {
        return Pattern.compile(key + "=(\\S+)").matcher(output).results().map(match -> match.group(1)).toList();
    }

    private static void assertTerminalRestored(RunningCli top, int exitCode) {
        String output = top.await(TIMEOUT).out();
        assertThat(output).contains(LEAVE_ALTERNATE_SCREEN + "code=" + exitCode);
        assertThat(valuesOf(output, "set")).hasSize(2).containsOnly(valuesOf(output, "set").getFirst());
    }

    @Test
    void survivesAManagerFailureAndHandlesKeys() throws IOException {
        ManagerNode first = cluster.follower();
        RunningCli top = startTop(cluster.cli().with("MURE_HOST",
                Stream.concat(Stream.of(first), cluster.managers().stream())
                        .map(manager -> "unix://" + manager.dataDir().resolve("mure.sock"))
                        .distinct()
                        .collect(Collectors.joining(","))));

        first.process().kill();
        cluster.control().create(Specs.service("count", "counting:1", 2));
        awaitScreen(top, "count +■■ +2/2");
        Files.writeString(keys, "/count\r");
        awaitScreen(top, "■ count\\.2 +\\S+ +[0-9.]+ MiB +[0-9.]+  running");
        Files.writeString(keys, "q");

        assertTerminalRestored(top, 0);
    }

    @Test
    void restoresTheTerminalOnSigterm() {
        RunningCli top = startTop(cluster.cli());

        ProcessHandle.of(Long.parseLong(valuesOf(top.output(), "pid").getFirst())).orElseThrow().destroy();

        assertTerminalRestored(top, 143);
    }
}
