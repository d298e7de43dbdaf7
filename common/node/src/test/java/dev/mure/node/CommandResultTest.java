package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class CommandResultTest {

    @Test
    void returnsExitCodeAndOutputLargerThanAPipe() throws Exception {
        CommandResult result = CommandResult
                .run(new ProcessBuilder("sh", "-c", "head -c 200000 /dev/zero; exit 3"), Duration.ofMinutes(1));

        assertThat(result.exitCode()).isEqualTo(3);
        assertThat(result.output()).hasSize(200_000);
    }

    @Test
    void passesInputAndSeparatesTheErrorsOfAFailedCommand() throws Exception {
        String input = "line\n".repeat(200_000);
        ProcessBuilder command = new ProcessBuilder("sh", "-c", "cat; echo why >&2; exit 1");

        assertThat(CommandResult.run(command, input, Duration.ofMinutes(1)))
                .isEqualTo(new CommandResult(1, input, "why\n"));
    }

    @Test
    void runsWithoutATimeout() throws Exception {
        assertThat(CommandResult.run(new ProcessBuilder("echo", "done"))).isEqualTo(new CommandResult(0, "done\n", ""));
    }

    @Test
    void rejectsEndlessOutput() {
        assertThatThrownBy(() -> CommandResult.run(new ProcessBuilder("cat", "/dev/zero"), Duration.ofMinutes(1)))
                .isInstanceOf(IOException.class).hasMessageEndingWith("output too large");
    }

    @Test
    void timesOutWhileTheOutputIsStillOpen() {
        assertThatThrownBy(() -> CommandResult.run(new ProcessBuilder("sleep", "600"), Duration.ofMillis(50)))
                .isInstanceOf(TimeoutException.class);
    }
}
