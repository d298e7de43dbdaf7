package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnitSettingsTest {

    /** A semicolon stands for the end of a line. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            ~~                              | A=--join m;
            B=$1 --join x                   | B=$1 --join x;A=--join m;
            B=1;#A=--x;A=;C=2;              | B=1;#A=--x;A=--join m;C=2;
            A=--join x --own 1 --join=y;    | A=--own 1 --join m;
            A=--joined x;                   | A=--joined x --join m;
            A="--own 1 --join x";           | A="--own 1 --join m";
            A = '--own 1';                  | A = '--own 1 --join m';
            A="--own 1" --join x;           | A="--own 1 --join m";
            A=--own \\; 1 --join \\; x;B=1; | A=--own \\; 1 --join m;B=1;
            A="--join x; --own 1";B=1;      | A="--own 1 --join m";B=1;
            A=--first;A=--last;             | A=--first;A=--last --join m;
            """)
    void replacesOnlyItsOwnFlag(String before, String after) {
        List<String> options = List.of("--join", "m");
        UnitSettings changed = new UnitSettings(Path.of("unused"), "A", before.replace(';', '\n')).with(options);

        assertThat(changed.text()).isEqualTo(after.replace(';', '\n'));
        assertThat(changed.with(options)).isEqualTo(changed);
    }
}
