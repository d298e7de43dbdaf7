package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.CliResult;
import dev.mure.lab.Distribution;
import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the command reference and help of the distribution, because only the distribution has the commands of all three
 * programs.
 */
@Tag("ci")
@Tag("clients")
class ReferenceIT {

    private static final Path REFERENCE = Path.of("../docs/reference");

    private final TestDirectory home = TestDirectory.create();
    private final MureCli mure = MureCli.withoutCluster(home);

    @AfterEach
    void cleanUp() {
        home.close();
    }

    @Test
    void checkedInReferenceIsUpToDate() throws IOException {
        Path generated = home.subdirectory("reference");
        mure.run("reference", generated.toString()).succeeded();

        String advice = "docs/reference is out of date. Regenerate it with: ./mure reference docs/reference";
        for (String page : fileNames(generated)) {
            assertThat(REFERENCE.resolve(page)).as(advice).hasSameTextualContentAs(generated.resolve(page));
        }
        assertThat(fileNames(REFERENCE)).as("delete the pages of removed commands").isEqualTo(fileNames(generated));
        assertThat(generated.resolve("manager.md")).content().contains("| `--election-timeout MILLIS` | 600 |",
                "## mure manager restore", "--wait-for-agents");
        assertThat(generated.resolve("exit-codes.md")).content().contains("| `11` |", "| `71` |", "## mure agent");
    }

    @Test
    void manPagesAndCompletionCoverManagerAndAgent() {
        Path man = home.subdirectory("man");
        mure.run("reference", "--man", man.toString()).succeeded();

        assertThat(man.resolve("mure-manager.1")).content().contains("force\\-new\\-cluster", ".SH EXIT STATUS");
        assertThat(man.resolve("mure.1")).content().contains("image\\-cleanup", "MURE_HOST", "7371/tcp");
        for (String shell : List.of("bash", "zsh", "fish")) {
            assertThat(mure.run("completion", shell).succeeded()).contains("election-timeout", "bare-engine");
        }
    }

    @Test
    void helpPrintsPagesAndCommands() {
        assertThat(mure.run("help", "on-call").succeeded()).startsWith("ON CALL\n")
                .contains("sudo -u mure mure manager recover --data-dir /var/lib/mure --force-new-cluster\n");
        assertThat(mure.run("help", "topics").succeeded()).containsPattern("\n  exit-codes +Exit codes\n");
        assertThat(mure.run("help", "manager", "recover").succeeded()).contains("--force-new-cluster");

        CliResult unknown = mure.run("help", "oncall");
        assertThat(unknown.exitCode()).isEqualTo(125);
        assertThat(unknown.err()).contains("did you mean 'on-call'?", "the topics are ", " security, ").hasLineCount(1);
    }

    @Test
    void helpPrefersAPageToACommandOfTheSameName() {
        assertThat(mure.run("help", "ui").succeeded()).doesNotStartWith("Usage:");
        assertThat(mure.run("help", "service", "create").succeeded()).startsWith("Usage: mure service create");
    }

    @Test
    void allProgramsShowTheVersionWithTheBuildNumber() throws IOException {
        String version = Files.readString(Distribution.ofThisBuild().launcher().resolveSibling("../lib/version"));

        assertThat(mure.run("--version").succeeded()).isEqualTo("mure " + version);
        assertThat(mure.run("manager", "--version").succeeded()).isEqualTo("Mure " + version);
        assertThat(mure.run("agent", "--version").succeeded()).isEqualTo("Mure " + version);
    }

    @Test
    void versionShowsTheCommitAndItsDate() {
        String commit = Files.exists(Path.of("../.git")) ? "[0-9a-f]{8,} \\(\\d{4}-\\d\\d-\\d\\d\\)" : "unknown";

        assertThat(mure.with("MURE_HOST", "unix:///none").run("version").out())
                .containsPattern("\n Git commit: +" + commit + "\n");
    }

    private static List<String> fileNames(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(Files::isRegularFile).map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
