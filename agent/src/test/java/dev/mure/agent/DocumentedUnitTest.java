package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Checks the systemd unit file in the manual. */
class DocumentedUnitTest {

    /**
     * By default systemd kills all processes of a unit when it stops, and stops the unit when one of them runs out of
     * memory.
     */
    @Test
    void tasksSurviveARestartOfTheAgentUnit() throws IOException {
        String manual = Files.readString(Path.of("../docs/install.md"));
        String unit = manual.substring(manual.indexOf("```ini"), manual.indexOf("\n```\n", manual.indexOf("```ini")));
        assertThat(unit.lines()).contains("KillMode=process", "Delegate=yes", "TasksMax=infinity")
                .noneMatch(line -> line.startsWith("Private"));
    }
}
