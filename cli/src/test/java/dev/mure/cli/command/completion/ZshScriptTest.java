package dev.mure.cli.command.completion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.testing.TestWithManager;
import dev.mure.node.CommandResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests tab completion in a real zsh. */
@EnabledIf("hasZsh")
@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class ZshScriptTest extends TestWithManager {

    /** Stands in for the command, and has a name only for the words that the test has typed. */
    static final String NAMES = """
            #!/bin/sh
            [ "$*" != 'completion names -- -H tcp://h:1 service logs -f' ] || printf 'shop_web\\nproxy\\n'
            """;

    static boolean hasZsh() {
        return Files.isExecutable(Path.of("/usr/bin/zsh"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mure serv                               | mure service
            mure --con                              | mure --context=
            mure service cr                         | mure service create
            mure service create --update-par        | mure service create --update-parallelism=
            mure --host x service create -q --na    | mure --host x service create -q --name=
            mure service ls --ho                    | mure service ls --ho
            mure exec --inter                       | mure exec --interactive
            mure exec web --inter                   | mure exec web --inter
            mure -H tcp://h:1 service logs -f sh    | mure -H tcp://h:1 service logs -f shop_web
            mure config create motd FOLDER/_m       | mure config create motd FOLDER/_mure
            """)
    void completes(String typed, String completed) throws Exception {
        Files.writeString(directory.resolve("_mure"), mure("completion", "zsh").out());
        Files.writeString(directory.resolve("mure"), NAMES).toFile().setExecutable(true);
        Path script = directory.resolve("complete.zsh");
        try (var resource = ZshScriptTest.class.getResourceAsStream("complete.zsh")) {
            Files.copy(resource, script);
        }
        CommandResult zsh = CommandResult.run(
                new ProcessBuilder("/usr/bin/zsh", "-f", script.toString(), directory.toString(),
                        typed.replace("FOLDER", directory.toString())).redirectErrorStream(true),
                Duration.ofMinutes(2));
        String output = zsh.output();
        assertThat(zsh.exitCode()).isZero();
        assertThat(output.strip()).isEqualTo(completed.replace("FOLDER", directory.toString()));
    }
}
