package dev.mure.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.node.CommandResult;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the script that numbers builds, on trees that derive from a repository with two commits. */
class BuildVersionTest {

    private static final Path SCRIPT = Path.of("src/main/assembly/version.sh").toAbsolutePath();

    @TempDir
    private Path repository;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            git clone -q . tree                        | 1.2.0-SNAPSHOT | 1.2.0-SNAPSHOT.2
            git worktree add -q --detach tree HEAD~    | 1.2.0-SNAPSHOT | 1.2.0-SNAPSHOT.1
            git clone -q . tree                        | 1.2.0          | 1.2.0
            git clone -q --depth 1 "file://$PWD" tree  | 1.2.0-SNAPSHOT | 1.2.0-SNAPSHOT
            mkdir tree                                 | 1.2.0-SNAPSHOT | 1.2.0-SNAPSHOT
            git init -q tree                           | 1.2.0-SNAPSHOT | 1.2.0-SNAPSHOT
            git clone -q . tree; PATH=/none            | 1.2.0-SNAPSHOT | 1.2.0-SNAPSHOT
            """)
    void numbersOnlySnapshotsWithTheirFullHistory(String createTree, String version, String expected) throws Exception {
        assumeTrue(shell("command -v git").exitCode() == 0, "needs git");
        String commit = "git -c user.name=Test -c user.email=test@example.com commit -q --allow-empty -m Change";

        CommandResult result = shell("git init -q", commit, commit, createTree, "/bin/sh \"$0\" tree " + version);

        assertThat(result).isEqualTo(new CommandResult(0, expected + "\n", ""));
    }

    private CommandResult shell(String... lines) throws Exception {
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", String.join("\n", lines), SCRIPT.toString());
        // Excludes the developer's Git settings.
        shell.environment().keySet().removeIf(name -> !name.equals("PATH"));
        return CommandResult.run(shell.directory(repository.toFile()));
    }
}
