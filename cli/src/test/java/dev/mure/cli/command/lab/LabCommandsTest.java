package dev.mure.cli.command.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LabCommandsTest {
    private final String name = UUID.randomUUID().toString();

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "start --managers 0|invalid value \"0\" for --managers: expected a whole number from 1 to 7",
        "start --agents 99999999999|invalid value \"99999999999\" for --agents",
        "status --name ../x|invalid value \"../x\" for --name",
        "kill m1 m2|expected 'kill NODES', with commas between several nodes",
        "kill m1,|invalid value \"m1,\" for the nodes",
        "pause m1 20|invalid value \"20\" for the pause",
        "cut m1 to m2|expected 'cut NODES [from NODES]'",
        "clock m1 +5ms|invalid value \"+5ms\" for the offset",
        "heal m1|'heal' takes no arguments"
    })
    void tellsWrongUsageInOneLine(String arguments, String message) {
        Run run = lab(arguments);

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).startsWith("mure: " + message).hasLineCount(1);
    }

    @Test
    void withoutALabOnlyToStopSucceeds() {
        assertThat(lab("clock m1 -1h")).isEqualTo(new Run(ExitCode.UNREACHABLE, "",
                "mure: you have no lab '" + name + "': start it with 'mure lab start --name " + name + "'\n"));
        assertThat(lab("--json stop")).isEqualTo(new Run(ExitCode.OK, "{\"stopped\":false}\n", ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "1s heal|1s is before the line above",
        "9 heal|invalid value \"9\" for the time",
        "9s|expected a command after the time",
        "explode m1|unknown command 'explode'",
        "stop|'stop' can't be in a script",
        "mure lab heal|expected a command for the lab's cluster"
    })
    void aScriptIsReadWholeBeforeItsFirstStep(String line, String message) throws IOException {
        Path script = Files.writeString(folder.resolve("script"), "# first\n5s kill leader\n" + line);

        assertThat(lab("run " + script).err()).startsWith("mure: " + script + ", line 3: " + message);
    }

    @Test
    void aScriptMayComeFromAnyEditor() throws IOException {
        Path script =
                Files.writeString(folder.resolve("script"), "1m30s kill m1\r\n\r\nmure service ls --format 'a b'\r\n",
                        StandardCharsets.UTF_16);

        assertThat(LabScript.read(script.toString()).steps()).allMatch(step -> step.at().toSeconds() == 90)
                .extracting(LabScript.Step::words)
                .containsExactly(List.of("kill", "m1"), List.of("mure", "service", "ls", "--format", "a b"));
    }

    private Run lab(String arguments) {
        return Run.of(Map.of("MURE_LAB", name), new FakeTime(), ("lab " + arguments).split(" "));
    }
}
