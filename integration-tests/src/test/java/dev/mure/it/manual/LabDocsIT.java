package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.FreePorts;
import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of the tutorials for a reader who has only {@code mure} and {@code curl}. */
@Tag("long")
@Tag("lab")
class LabDocsIT {

    @Test
    void tutorialWorksAsWrittenAndCleansUp() throws IOException {
        // The only deviation from the page: other tests share this host's ports.
        ManualPage tutorial =
                new ManualPage(ManualPage.of("tutorial.md").text().replace("8080", Integer.toString(FreePorts.next())));

        runInOwnLab(tutorial.without("With Docker"), UnaryOperator.identity());
    }

    @Test
    void httpsTutorialWorksAsWrittenAndCleansUp() throws IOException {
        // As above: another lab may have the default ports.
        String http = Integer.toString(FreePorts.next());
        String https = Integer.toString(FreePorts.next());
        ManualPage tutorial =
                new ManualPage(ManualPage.of("tutorial-https.md").text().replaceAll("\\b7380\\b", http)
                        .replaceAll("\\b7443\\b", https));

        runInOwnLab(tutorial, cli -> cli.with("MURE_HTTP_PORT", http).with("MURE_HTTPS_PORT", https));
    }

    private static void runInOwnLab(ManualPage page, UnaryOperator<MureCli> environment) throws IOException {
        try (TestDirectory home = TestDirectory.create()) {
            MureCli cli = environment.apply(MureCli.withoutCluster(home).with("MURE_LAB", "it-" + UUID.randomUUID()));
            try {
                ManualShell.run(cli, page.steps());
                assertThat(cli.run("lab", "status").exitCode()).as("there is no such lab").isEqualTo(3);
            } finally {
                cli.run("lab", "stop");
            }
        }
    }
}
