package dev.mure.cli.command.completion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.testing.TestWithManager;
import dev.mure.node.CommandResult;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests completion in a real bash. */
@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class BashCompletionTest extends TestWithManager {

    @Test
    void completesCommandsAndNames() throws Exception {
        Files.writeString(directory.resolve("completion.bash"), mure("completion", "bash").out());
        Files.writeString(directory.resolve("mure"), ZshScriptTest.NAMES).toFile().setExecutable(true);

        CommandResult bash = CommandResult.run(new ProcessBuilder("bash", "-c", """
                PATH=$PWD:$PATH
                source completion.bash
                complete_line() {
                  COMP_LINE=$1 COMP_POINT=${#1} COMPREPLY=()
                  read -ra COMP_WORDS <<<"${1//:/ : }"
                  COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                  $(complete -p mure | grep -o '_complete[a-z_]*') 2>/dev/null
                  echo "${COMPREPLY[*]}"
                }
                complete_line 'mure service res'
                complete_line 'mure -H tcp://h:1 service logs -f sh'
                """).directory(directory.toFile()).redirectErrorStream(true), Duration.ofMinutes(2));

        assertThat(bash.output()).isEqualTo("restart\nshop_web\n");
    }
}
