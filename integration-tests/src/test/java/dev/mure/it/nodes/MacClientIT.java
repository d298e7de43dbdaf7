package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.Distribution;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Simulates what the launcher sees on macOS: the system's name, and the places of its JDKs. */
@Tag("long")
@Tag("clients")
class MacClientIT {

    private static final Path JDK = Path.of(System.getProperty("java.home"));

    private final Path home;
    private final Path installation;

    MacClientIT(@TempDir Path home) throws IOException {
        this.home = home;
        installation = home.resolve("mure");
        Path original = Distribution.ofThisBuild().launcher().resolve("../..");
        SystemCommand
                .run(List.of("rsync", "-a", "--exclude=*.aot", "--exclude=/runtime", original.normalize() + "/",
                        installation.toString()));
        Files.setPosixFilePermissions(Files.writeString(home.resolve("uname"), "#!/bin/sh\necho Darwin\n"),
                PosixFilePermissions.fromString("rwx------"));
    }

    private String mure(String argument) {
        return SystemCommand.run(List.of("env", "-i", "HOME=" + home, "HOMEBREW_PREFIX=" + home.resolve("brew"),
                "PATH=" + home + ":/usr/bin:/bin", installation + "/bin/mure", argument));
    }

    private Path installJdk(String path) throws IOException {
        Files.createDirectories(home.resolve(path).getParent());
        return Files.createSymbolicLink(home.resolve(path), JDK);
    }

    @Test
    void findsItsJdkAndCreatesOnlyTheClientsCache() throws IOException {
        Path ofUser = installJdk("Library/Java/JavaVirtualMachines/temurin-25.jdk/Contents/Home");
        assertThat(mure("java-home").strip()).isEqualTo(ofUser.toString());
        Path ofHomebrew = installJdk("brew/opt/openjdk@25/libexec/openjdk.jdk/Contents/Home");
        assertThat(mure("java-home").strip()).isEqualTo(ofHomebrew.toString());

        assertThat(mure("aot-cache")).isEmpty();

        assertThat(installation.resolve("lib").toFile().list((_, name) -> name.contains(".aot"))).singleElement()
                .asString().startsWith("cli-");
        assertThat(mure("--version")).startsWith("mure ");
    }
}
