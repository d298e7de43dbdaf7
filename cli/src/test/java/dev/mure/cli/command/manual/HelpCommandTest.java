package dev.mure.cli.command.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HelpCommandTest {

    @Test
    void wrapsAPageToTheTerminalWithoutBreakingCommands() {
        String page = """
                # Trouble

                <!-- A note. -->

                1. **Look** at [the ports](#ports) of the
                   [nodes](nodes.md#all), with `mure node ls`.

                   ```
                   mure service ls --format '{{.Name}} **' | sort --reverse
                   ```

                | Cause | Seen | Cure |
                |---|---|---|
                | `a\\|b` | It stops. | |

                | Code | Meaning |
                |---|---|
                | 0 | Done. |
                """;

        assertThat(MarkdownRenderer.render(page, 36, link -> "see " + link)).isEqualTo("""
                TROUBLE

                1. Look at "the ports" of the nodes
                   (see nodes.md#all), with
                   `mure node ls`.

                       mure service ls --format '{{.Name}} **' | sort --reverse

                `a|b`
                    Seen: It stops.

                0
                    Done.
                """);
    }

    @Test
    void theIndexIsNotATopic() {
        HelpTopics topics = new HelpTopics(Optional.of(Path.of("../docs")));

        assertThat(topics.names()).contains("guide").doesNotContain("README");
        assertThat(topics.resolveLink("guide", "README.md#develop")).isEqualTo("../docs/README.md");
    }

    @Test
    void resolvesLinksToHelpCommandsOrFiles() {
        HelpTopics topics = new HelpTopics(Optional.of(Path.of("../docs")));

        assertThat(topics.resolveLink("on-call", "security.md#operators")).isEqualTo("mure help security");
        assertThat(topics.resolveLink("on-call", "reference/service.md#mure-service-ls"))
                .isEqualTo("mure help service");
        assertThat(topics.resolveLink("domains", "reference/details/domain-details.md#limits"))
                .isEqualTo("mure help domain-details");
        assertThat(topics.resolveLink("domain-details", "../../domains.md")).isEqualTo("mure help domains");
        assertThat(topics.resolveLink("operating", "../CHANGELOG.md")).isEqualTo("mure help changelog");
        assertThat(topics.resolveLink("changelog", "docs/install.md#versions")).isEqualTo("mure help install");
        assertThat(topics.resolveLink("files", "../install.md")).isEqualTo("mure help install");
        assertThat(topics.resolveLink("on-call", "developers/rules.md")).isEqualTo("../docs/developers/rules.md");
    }
}
