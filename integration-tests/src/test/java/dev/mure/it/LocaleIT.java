package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the launcher under locales that are not installed, or that have another encoding. */
@Tag("ci")
@Tag("clients")
class LocaleIT {

    /** Written by the shell, so that the test's own locale does not matter. */
    private static final String UMLAUT = "$(printf '\\303\\244')";

    private final TestDirectory home = TestDirectory.create();
    private final MureCli mure = MureCli.withoutCluster(home);

    @AfterEach
    void cleanUp() {
        home.close();
    }

    @ParameterizedTest
    @CsvSource({"LANG=xx_XX.UTF-8, unset", "LC_TIME=xx_XX.UTF-8, unset", "LC_ALL=xx_XX.UTF-8, xx_XX.UTF-8",
        "LC_ALL=C, C"})
    void readsUtf8AndPassesOnTheUsersLocale(String locale, String lcAll) throws IOException {
        Files.writeString(home.path().resolve("shop.yml"),
                "services: {web: {image: app, environment: {WORD: $WORD, SEEN: '${LC_ALL-unset}'}}}");
        Path ssh = Files.writeString(home.path().resolve("ssh"), "#!/bin/sh\necho \"${LC_ALL-unset}\" >seen\nexit 1");
        Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwx------"));
        String prefix = "cd " + home.path() + "; unset LC_ALL; export PATH=$PWD:$PATH " + locale + "; ";

        assertThat(mure.type(prefix + "mure n" + UMLAUT).err()).contains("nä");
        assertThat(mure.type(prefix + "WORD=p" + UMLAUT + " mure stack config -c shop.yml").succeeded())
                .contains("WORD: pä", "SEEN: " + lcAll);
        assertThat(mure.type(prefix + "mure --host ssh://manager service ls").exitCode()).isEqualTo(3);
        assertThat(home.path().resolve("seen")).hasContent(lcAll);
    }

    @Test
    void refusesAnArgumentInAnotherEncoding() {
        CliResult result = mure.type("mure service create -e PW=$(printf '\\344') app");

        assertThat(result.exitCode()).isEqualTo(125);
        assertThat(result.err()).hasLineCount(1).startsWith("mure: argument 4 is not UTF-8: ");
    }
}
