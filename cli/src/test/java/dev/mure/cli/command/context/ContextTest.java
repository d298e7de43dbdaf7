package dev.mure.cli.command.context;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ContextTest {
    private static final String KEY = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";
    private static final String CERTIFICATE = "-----BEGIN CERTIFICATE-----\nAAAB\n-----END CERTIFICATE-----\n";
    private static final String CA = "-----BEGIN CERTIFICATE-----\nAAAC\n-----END CERTIFICATE-----\n";

    @TempDir
    Path directory;

    private Path bundle;

    @BeforeEach
    void writeBundle() throws IOException {
        bundle = Files.writeString(directory.resolve("alice.pem"), KEY + CERTIFICATE + CA);
    }

    private CliRun mure(String... arguments) {
        return mureWith(Map.of(), arguments);
    }

    private CliRun mureWith(Map<String, String> extraVariables, String... arguments) {
        Map<String, String> variables = new HashMap<>(Map.of("MURE_CONFIG", directory.resolve("config").toString(),
                "MURE_DATA_DIR", "/data"));
        variables.putAll(extraVariables);
        return CliRun.of(variables, new FakeTime(), arguments);
    }

    private CliRun create(String name) {
        return mure("context", "create", name, "--host", "tcp://m1:7372", "--host", "tcp://m2:7372", "--cert",
                bundle.toString(), "--description", "the real one");
    }

    @Test
    void createsSelectsAndRemovesAContext() throws IOException {
        assertThat(create("prod"))
                .isEqualTo(new CliRun(ExitCode.OK, "prod\n", "Successfully created context \"prod\"\n"));
        assertThat(mure("context", "ls").out().lines().map(String::stripTrailing)).containsExactly(
                "NAME        DESCRIPTION                             ENDPOINT                      ERROR",
                "default *   MURE_HOST, else this machine's socket   unix:///data/mure.sock",
                "prod        the real one                            tcp://m1:7372,tcp://m2:7372");
        assertThat(mure("context", "use", "prod"))
                .isEqualTo(new CliRun(ExitCode.OK, "prod\n", "Current context is now \"prod\"\n"));
        assertThat(mure("context", "show").out()).isEqualTo("prod\n");
        assertThat(mure("--context", "default", "context", "show").out()).isEqualTo("default\n");
        assertThat(mureWith(Map.of("MURE_HOST", "unix:///x"), "context", "show").out()).isEqualTo("default\n");
        assertThat(mure("context", "ls", "--format", "{{.Name}} {{.Current}}").out())
                .isEqualTo("default false\nprod true\n");
        Path file = directory.resolve("config/contexts/prod.json");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
        assertThat(mure("context", "rm", "prod").err())
                .isEqualTo("mure: context \"prod\" is in use, set -f flag to force remove\n");
        assertThat(mure("context", "rm", "-f", "prod")).isEqualTo(new CliRun(ExitCode.OK, "prod\n", ""));
        assertThat(mure("context", "show").out()).isEqualTo("default\n");
        assertThat(file).doesNotExist();
    }

    @Test
    void updateReplacesOnlyTheGivenSettings() throws IOException {
        create("prod");
        mure("context", "use", "prod");
        String before = mure("context", "export", "prod", "-").out();
        assertThat(create("prod").err()).contains("already exists", "'mure context update'");

        assertThat(mure("context", "update", "prod", "--host", "tcp://m3:7372", "--host", "tcp://m2:7372"))
                .isEqualTo(new CliRun(ExitCode.OK, "prod\n", "Successfully updated context \"prod\"\n"));
        assertThat(mure("context", "update", "prod", "--host", "nowhere").err()).contains("invalid address");
        assertThat(mure("context", "export", "prod", "-").out()).isEqualTo(before.replace("m1", "m3"));

        Files.writeString(bundle, KEY + CERTIFICATE.replace("AAAB", "AAAD") + CA);
        mure("context", "update", "prod", "--cert", bundle.toString(), "--description", "");
        assertThat(mure("context", "export", "prod", "-").out())
                .isEqualTo(before.replace("m1", "m3").replace("AAAB", "AAAD").replace("the real one", ""));
        assertThat(mure("context", "show").out()).isEqualTo("prod\n");
    }

    @Test
    void readsKeyAndCaFromSeparateFiles() throws IOException {
        Path key = Files.writeString(directory.resolve("key"), KEY);
        Path certificate = Files.writeString(directory.resolve("cert"), CERTIFICATE);
        Path ca = Files.writeString(directory.resolve("ca"), CA);
        assertThat(mure("context", "create", "a", "--host", "tcp://m1:1", "--cert", certificate.toString(), "--key",
                key.toString(), "--ca", ca.toString()).exitCode()).isEqualTo(ExitCode.OK);
        create("b");
        assertThat(mure("context", "inspect", "--format", "{{.CA}}{{.Certificate}}", "a").out())
                .isEqualTo(CA + CERTIFICATE + "\n");
        assertThat(mure("context", "inspect", "--format", "{{.CA}}{{.Certificate}}", "b").out())
                .isEqualTo(CA + CERTIFICATE + "\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void readsFilesWithAByteOrderMarkAndCrlf(String charset) throws IOException {
        create("prod");
        String text = "\uFEFF" + mure("context", "export", "prod", "-").out().replace("\n", "\r\n");
        Path saved = Files.write(directory.resolve("saved"), text.getBytes(Charset.forName(charset)));
        assertThat(mure("context", "import", "copy", saved.toString()).exitCode()).isEqualTo(ExitCode.OK);

        Files.write(bundle, ("\uFEFF" + KEY + CERTIFICATE + CA).getBytes(Charset.forName(charset)));
        assertThat(create("again").exitCode()).isEqualTo(ExitCode.OK);

        Files.write(directory.resolve("config/current-context"), "\uFEFFcopy\r\n".getBytes(Charset.forName(charset)));
        assertThat(mure("context", "show").out()).isEqualTo("copy\n");
    }

    @Test
    void showsNoPrivateKey() {
        create("prod");
        assertThat(mure("context", "inspect", "prod").out()).contains("AAAB").doesNotContain("AAAA");
        assertThat(mure("context", "inspect").out()).contains("\"Name\": \"default\"", "unix:///data/mure.sock");
    }

    @Test
    void exportsAndImports() throws IOException {
        create("prod");
        String file = directory.resolve("prod.murecontext").toString();
        assertThat(mure("context", "export", "prod", file).err()).isEqualTo("Written file \"" + file + "\"\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(file))))
                .isEqualTo("rw-------");
        assertThat(mure("context", "export", "prod", file).err()).contains("it already exists");
        assertThat(mure("context", "import", "copy", file))
                .isEqualTo(new CliRun(ExitCode.OK, "copy\n", "Successfully imported context \"copy\"\n"));
        assertThat(mure("context", "export", "copy", "-").out())
                .isEqualTo(mure("context", "export", "prod", "-").out().replace("\"prod\"", "\"copy\""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "create a b --host unix:///x                   | unexpected argument \"b\"",
        "create a                                      | missing --host",
        "create default --host unix:///x               | context \"default\" is reserved",
        "create ../x --host unix:///x                  | context name \"../x\" is invalid",
        "create a --host nowhere                       | invalid address \"nowhere\" in context \"a\"",
        "create a --host tcp://m1:1                    | context \"a\" has no client certificate, which tcp://m1:1 needs",
        "create a --host tcp://m1:1 --cert /no/such    | can't read --cert /no/such: no such file",
        "create a --host tcp://m1:1 --key /no/such     | --key and --ca require --cert",
        "update nosuch --host unix:///x                | context \"nosuch\" not found",
        "update default --host unix:///x               | context \"default\" can't be updated",
        "update a                                      | nothing to update",
        "use nosuch                                    | context \"nosuch\" not found: see 'mure context ls'",
        "rm nosuch                                     | context \"nosuch\" not found",
        "rm default                                    | context \"default\" can't be removed",
        "export nosuch                                 | context \"nosuch\" not found",
        "import a                                      | import takes NAME and FILE",
        "import a /no/such                             | can't read /no/such: no such file",
        "inspect nosuch                                | context \"nosuch\" not found"})
    void rejectsInvalidInput(String arguments, String message) {
        CliRun run = mure(("context " + arguments).split(" +"));
        assertThat(run.err()).startsWith("mure: " + message).hasLineCount(1);
        assertThat(run.exitCode()).isIn(ExitCode.FAILURE, ExitCode.WRONG_USAGE);
        assertThat(directory.resolve("config")).doesNotExist();
    }

    @Test
    void reportsACorruptContextFile() throws IOException {
        create("prod");
        Files.writeString(directory.resolve("config/contexts/prod.json"), "{\"Name\":");
        assertThat(mure("--context", "prod", "service", "ls").err()).startsWith(
                "mure: context \"prod\" is damaged (it is not a valid context file): 'mure context rm -f prod'");
        assertThat(mure("context", "ls").out()).contains("is damaged");
        assertThat(mure("context", "rm", "prod").exitCode()).isEqualTo(ExitCode.OK);
    }

    @Test
    void warnsIfAVariableOverridesTheContext() {
        create("prod");
        assertThat(mureWith(Map.of("MURE_HOST", "unix:///x"), "context", "use", "prod").err())
                .startsWith("Warning: MURE_HOST environment variable overrides the active context.");
    }
}
