package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.LocalCluster;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code mure top} on a real terminal, provided by {@code script}. */
class TopIT {

    private static final Duration LIMIT = Duration.ofMinutes(1);
    /**
     * Prints the terminal settings before and after the command. Drops the leading arguments that would give the
     * command its own session.
     */
    private static final String ON_A_TERMINAL = """
            shift 3
            exec script -qfc "stty rows 40 cols 120; echo set=\\$(stty -g); \
            sh -c 'echo pid=\\$\\$; exec $*'; echo code=\\$?; echo set=\\$(stty -g)" /dev/null <>"$KEYS"
            """;
    private static final String FIRST_SCREEN = "\033[?1049l";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.handedOn();

    private final LocalCluster cluster = SHARED.get();
    private Path keys;
    private @Nullable RunningCli running;

    @BeforeEach
    void makeKeyboard(@TempDir Path directory) {
        keys = directory.resolve("keys");
        cluster.cli().type("mkfifo " + keys).succeeded();
    }

    @AfterEach
    void end() {
        if (running != null && running.isAlive()) {
            running.kill();
        }
    }

    private RunningCli top(MureCli user) {
        running = user.with("KEYS", keys.toString()).with("TERM", "xterm").with("SHELL", "/bin/sh")
                .with("NO_COLOR", "1").behind(List.of("setsid", "sh", "-c", ON_A_TERMINAL, "sh")).start("top");
        shows(running, "q quit");
        return running;
    }

    private static void shows(RunningCli top, String pattern) {
        await().atMost(LIMIT).untilAsserted(() -> assertThat(top.written()).containsPattern(pattern));
    }

    private static List<String> said(String written, String what) {
        return Pattern.compile(what + "=(\\S+)").matcher(written).results().map(found -> found.group(1)).toList();
    }

    private static void leavesTheTerminalAsItWas(RunningCli top, int exitCode) {
        String written = top.await(LIMIT).out();
        assertThat(written).contains(FIRST_SCREEN + "code=" + exitCode);
        assertThat(said(written, "set")).hasSize(2).containsOnly(said(written, "set").getFirst());
    }

    @Test
    void goesOnThroughAKilledManagerAndFollowsKeys() throws IOException {
        ManagerNode first = cluster.follower();
        RunningCli top = top(cluster.cli().with("MURE_HOST",
                Stream.concat(Stream.of(first), cluster.managers().stream())
                        .map(manager -> "unix://" + manager.dataDir().resolve("mure.sock"))
                        .distinct()
                        .collect(Collectors.joining(","))));

        first.process().kill();
        cluster.control().create(Specs.service("count", "counting:1", 2));
        shows(top, "count +■■ +2/2");
        Files.writeString(keys, "/count\r");
        shows(top, "■ count\\.2 +\\S+ +[0-9.]+ MiB +[0-9.]+  running");
        Files.writeString(keys, "q");

        leavesTheTerminalAsItWas(top, 0);
    }

    @Test
    void givesTheTerminalBackWhenItIsTerminated() {
        RunningCli top = top(cluster.cli());

        ProcessHandle.of(Long.parseLong(said(top.written(), "pid").getFirst())).orElseThrow().destroy();

        leavesTheTerminalAsItWas(top, 143);
    }
}
