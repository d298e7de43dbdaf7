package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
    void timesOutWhileTheOutputIsStillOpen() {
        assertThatThrownBy(() -> CommandResult.run(new ProcessBuilder("sleep", "600"), Duration.ofMillis(50)))
                .isInstanceOf(TimeoutException.class);
    }
}
