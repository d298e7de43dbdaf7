package dev.mure.cli.command.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlagDescriptionTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "Time between checks. Default 30s.|30s|Time between checks.",
        "Managers. Default: 127.0.0.1:7370|127.0.0.1:7370|Managers.",
        "A file. Default: compose.yml here. May be repeated.|compose.yml here|A file. May be repeated.",
        "Its name (default: the host name). Unique.|the host name|Its name. Unique.",
        "How many, 1 to 7 (default 3).|3|How many, 1 to 7.",
        "Tasks at a time; 0 = all (default).|0|Tasks at a time; 0 = all.",
        "stop-first (default), start-first, or auto.|stop-first|stop-first, start-first, or auto.",
        "When: none, on-failure or any (default).|any|When: none, on-failure or any.",
        "What runs: a real engine (default).|''|What runs: a real engine (default).",
        "Print only IDs.|''|Print only IDs."
    })
    void extractsTheDefaultFromTheHelpText(String help, String defaultValue, String description) {
        assertThat(FlagDescription.of(List.of("--x"), "X", help, false))
                .isEqualTo(new FlagDescription(List.of("--x"), "X", defaultValue, description));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', value = {
        "The node's key, as 'mure node ls' shows the tasks' ids.|The node's key, as `mure node ls` shows the tasks' ids.",
        "With --init: in /var/lib/mure, else $HOME.|With `--init`: in `/var/lib/mure`, else `$HOME`.",
        "For example type=volume,source=data; 0 = all.|For example `type=volume,source=data`; 0 = all.",
        "A * is <b>|A \\* is \\<b>"
    })
    void formatsLiteralsAsMarkdownCode(String help, String markdown) {
        assertThat(ReferencePages.toMarkdown(help)).isEqualTo(markdown);
    }
}
