package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.FreePorts;
import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of docs/tutorial.md for a reader who has only {@code mure} and {@code curl}. */
@Tag("long-3")
class LabDocsIT {

    @Test
    void tutorialWorksAsWrittenAndCleansUp() throws IOException {
        // The only deviation from the page: other tests share this host's ports.
        ManualPage tutorial =
                new ManualPage(ManualPage.of("tutorial.md").text().replace("8080", Integer.toString(FreePorts.next())));
        try (TestDirectory home = TestDirectory.create()) {
            MureCli cli = MureCli.withoutCluster(home).with("MURE_LAB", "it-" + UUID.randomUUID());
            try {
                ManualShell.run(cli, tutorial.without("With Docker").steps());

                assertThat(cli.run("lab", "status").exitCode()).as("there is no such lab").isEqualTo(3);
            } finally {
                cli.run("lab", "stop");
            }
        }
    }
}
