package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class HostCommandRunnerTest {

    private final CommandRunner runner = HostCommandRunner.onHost();

    @Test
    void writesInputAndReturnsOutput() throws Exception {
        String largeInput = "line\n".repeat(200_000);
        assertThat(runner.run(largeInput, List.of("cat"))).isEqualTo(largeInput);
        assertThat(runner.run(largeInput, List.of("true"))).isEmpty();
    }

    @Test
    void reportsAFailureAsOneLineWithCommandAndReason() {
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> runner.run("echo; echo first >&2; echo second >&2; exit 3", List.of("sh")))
                .withMessage("sh: first");
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(
                        () -> runner.run("echo ┌─┐; echo '│ a notice │'; echo └─┘; echo why; exit 1", List.of("sh")))
                .withMessage("sh: why");
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> runner.run("sh", "-c", "exit 3"))
                .withMessage("sh -c exit 3: status 3");
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> runner.run("mure-has-no-such-program"))
                .withMessage("mure-has-no-such-program: not installed");
    }
}
