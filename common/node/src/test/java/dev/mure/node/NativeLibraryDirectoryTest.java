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

        public static void main(String[] arguments) {
            NativeLibraryDirectory.configure(Path.of(arguments[0]));
            System.out.print(System.getProperty("io.netty.native.workdir", "the usual one"));
        }
    }

    @Test
    void avoidsANoexecTempDirectory(@TempDir Path directory) throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "mounting needs root");
        Path tmpDirectory = Files.createDirectory(directory.resolve("tmp"));
        Path fallback = Files.createDirectory(directory.resolve("data"));
        assertThat(selectedDirectory("true", tmpDirectory, fallback)).isEqualTo("the usual one");
        assertThat(selectedDirectory("mount -t tmpfs -o noexec none " + tmpDirectory, tmpDirectory, fallback))
                .isEqualTo(fallback.toString());
    }

    private static String selectedDirectory(String setupCommand, Path tmpDirectory, Path fallback) throws Exception {
        Process process = new ProcessBuilder("unshare", "--mount", "sh", "-c", setupCommand + " && exec \"$@\"", "sh",
                ProcessHandle.current().info().command().orElseThrow(), "-Djava.io.tmpdir=" + tmpDirectory, "-cp",
                System.getProperty("java.class.path"), Program.class.getName(), fallback.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
