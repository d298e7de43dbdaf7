package dev.mure.agent.runtime.docker.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@link Emulators} against a directory that is laid out like binfmt_misc. */
class EmulatorsTest {

    private static final String ARM64 = "7f454c460201010000000000000000000200b700";

    @TempDir
    private Path directory;

    @BeforeEach
    void enable() throws IOException {
        Files.writeString(directory.resolve("status"), "enabled\n");
        Files.writeString(directory.resolve("register"), "");
    }

    private void writeHandler(String name, String state, String flags, String magic) throws IOException {
        Files.writeString(directory.resolve(name), """
                %s
                interpreter /usr/libexec/emulator
                flags: %s
                offset 0
                magic %s
                mask ffffffffffffff00fffffffffffffffffeffffff
                """.formatted(state, flags, magic));
    }

    @ParameterizedTest
    @CsvSource({"arm64, " + ARM64, "amd64, 7f454c4602010100000000000000000002003e00",
        "arm, 7f454c4601010100000000000000000002002800", "s390x, 7f454c4602020100000000000000000000020016",
        "ppc64le, 7f454c4602010100000000000000000002001500", "riscv64, 7f454c460201010000000000000000000200f300"})
    void derivesTheArchitectureFromTheElfHeader(String architecture, String magic) throws IOException {
        writeHandler("any-name", "enabled", "POCF", magic);
        assertThat(new Emulators(directory).architectures()).containsExactly(architecture);
    }

    @Test
    void ignoresHandlersThatContainersCannotUse() throws IOException {
        writeHandler("disabled", "disabled", "F", ARM64);
        writeHandler("not-preloaded", "enabled", "OC", ARM64);
        writeHandler("python", "enabled", "F", "a70d0d0a");
        Files.writeString(directory.resolve("jar"), "enabled\ninterpreter /usr/bin/jexec\nflags: F\nextension .jar\n");
        assertThat(new Emulators(directory).architectures()).isEmpty();
    }

    @Test
    void findsNoneIfBinfmtIsDisabledOrMissing() throws IOException {
        writeHandler("qemu-aarch64", "enabled", "F", ARM64);
        Files.writeString(directory.resolve("status"), "disabled\n");
        assertThat(new Emulators(directory).architectures()).isEmpty();
        assertThat(new Emulators(directory.resolve("missing")).architectures()).isEmpty();
    }
}
