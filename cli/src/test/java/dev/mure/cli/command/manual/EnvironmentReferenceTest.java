package dev.mure.cli.command.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the variables, files and exit codes in the reference against the sources. */
class EnvironmentReferenceTest {

    /** Variables that Mure sets for its tasks or its own processes, or that only its tests read. */
    private static final Set<String> INTERNAL_VARIABLES = Set.of("MURE_NODE_ID", "MURE_SERVICE_NAME", "MURE_TASK_DIR",
            "MURE_TASK_ID", "MURE_TASK_SLOT", "MURE_AOT_RECORD", "MURE_ENV_", "MURE_EXEC", "MURE_FIRST_ARGS",
            "MURE_LAB_FOLDER", "MURE_TEST_NEW_FIELD", "MURE_TEST_TOOLS", "MURE_USER_LC_ALL");

    @Test
    void listsTheVariablesThatTheSourcesRead() throws IOException {
        Set<String> read = grepSources("\\bMURE_[A-Z_]+", "agent", "cli", "common", "manager", "packages");
        read.removeAll(INTERNAL_VARIABLES);

        assertThat(names(EnvironmentReference.VARIABLES).filter(name -> name.startsWith("MURE_")))
                .as("EnvironmentReference.VARIABLES").containsExactlyInAnyOrderElementsOf(read);
    }

    @Test
    void listsTheFilesAndSocketsOfThePackages() throws IOException {
        Set<String> used = grepSources("/(etc/mure|run/mure)/[a-z]+\\.[a-z]+|/var/lib/mure[a-z-]*", "packages");

        assertThat(names(EnvironmentReference.FILES_AND_PORTS)).containsAll(used).contains("/run/mure/docker.sock");
    }

    @Test
    void listsAllExitCodes() {
        assertThat(ExitCode.all()).doesNotHaveDuplicates().hasSize(
                (int) Stream.of(ExitCode.class.getFields()).filter(field -> field.getType() == ExitCode.class).count());
    }

    private static Stream<String> names(List<Glossary> glossaries) {
        return glossaries.stream().flatMap(glossary -> glossary.entries().stream()).map(Glossary.Entry::name);
    }

    /** Returns all matches in the main sources of the modules, excluding the reference itself. */
    private static Set<String> grepSources(String regex, String... modules) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        Set<String> result = new TreeSet<>();
        for (Path directory : sourceDirectories(modules)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.filter(Files::isRegularFile)
                        .filter(file -> !file.endsWith(EnvironmentReference.class.getSimpleName() + ".java"))
                        .toList()) {
                    pattern.matcher(Files.readString(file, StandardCharsets.ISO_8859_1)).results()
                            .map(MatchResult::group).forEach(result::add);
                }
            }
        }
        return result;
    }

    private static List<Path> sourceDirectories(String... modules) throws IOException {
        List<Path> moduleDirectories = Stream.of(modules).map(module -> Path.of("..", module)).toList();
        Stream.Builder<Path> result = Stream.builder();
        for (Path module : moduleDirectories) {
            // Some modules have submodules.
            try (Stream<Path> children = Files.list(module)) {
                Stream.concat(Stream.of(module), children).map(directory -> directory.resolve("src/main"))
                        .filter(Files::isDirectory).forEach(result::add);
            }
        }
        return result.build().toList();
    }
}
