package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NativeLibraryDirectoryTest {

    /** Prints the directory from which native libraries would be loaded. */
    static final class Program {

        private Program() {}

        public static void main(String[] words) {
            NativeLibraryDirectory.configure(Path.of(words[0]));
            System.out.print(System.getProperty("io.netty.native.workdir", "the usual one"));
        }
    }

    @Test
    void nothingIsLoadedFromADiskThatExecutesNothing(@TempDir Path directory) throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "mounting needs root");
        Path usual = Files.createDirectory(directory.resolve("tmp"));
        Path other = Files.createDirectory(directory.resolve("data"));
        assertThat(chosen("true", usual, other)).isEqualTo("the usual one");
        assertThat(chosen("mount -t tmpfs -o noexec none " + usual, usual, other)).isEqualTo(other.toString());
    }

    private static String chosen(String before, Path usual, Path other) throws Exception {
        Process process = new ProcessBuilder("unshare", "--mount", "sh", "-c", before + " && exec \"$@\"", "sh",
                ProcessHandle.current().info().command().orElseThrow(), "-Djava.io.tmpdir=" + usual, "-cp",
                System.getProperty("java.class.path"), Program.class.getName(), other.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
