package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class HostCommandRunnerTest {

    private final CommandRunner commands = HostCommandRunner.onHost();

    @Test
    void giveInputAndTakeOutput() throws Exception {
        String much = "line\n".repeat(200_000);
        assertThat(commands.run(much, List.of("cat"))).isEqualTo(much);
        assertThat(commands.run(much, List.of("true"))).isEmpty();
    }

    @Test
    void aFailureIsOneLineWithCommandAndReason() {
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> commands.run("echo; echo first >&2; echo second >&2; exit 3", List.of("sh")))
                .withMessage("sh: first");
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(
                        () -> commands.run("echo ┌─┐; echo '│ a notice │'; echo └─┘; echo why; exit 1", List.of("sh")))
                .withMessage("sh: why");
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> commands.run("sh", "-c", "exit 3"))
                .withMessage("sh -c exit 3: status 3");
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> commands.run("mure-has-no-such-program"))
                .withMessage("mure-has-no-such-program: not installed");
    }
}
