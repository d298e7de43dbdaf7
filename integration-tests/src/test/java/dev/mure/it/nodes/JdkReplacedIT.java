package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.Distribution;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests an agent whose JDK files are replaced by an upgrade. */
@Timeout(300)
@Tag("long")
@Tag("upgrade")
class JdkReplacedIT {

    private static final Path LAUNCHER = Distribution.ofThisBuild().launcher();

    private final TestDirectory directory = TestDirectory.create();

    @AfterEach
    void deleteDirectory() {
        directory.close();
    }

    /** The agent has no token and therefore exits, but only after it has tested its way of spawning processes. */
    @Test
    void agentSpawnsProcessesWithoutJspawnhelper() throws Exception {
        Path jdk = copyOfJdk();
        Path helper = jdk.resolve("lib/jspawnhelper");
        Files.delete(helper);
        Files.writeString(helper, "#!/bin/sh\nexit 1\n");
        Files.setAttribute(helper, "unix:mode", 0755);
        Path output = directory.path().resolve("output");
        try (ServerSocket unusedSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ProcessBuilder agent = new ProcessBuilder(LAUNCHER.toString(), "agent",
                    "--runtime", "process", "--data-dir", directory.subdirectory("data").toString(), "--join",
                    "127.0.0.1:" + unusedSocket.getLocalPort()).redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            agent.environment().put("MURE_JAVA_HOME", jdk.toString());
            agent.environment().remove("MURE_JOIN_TOKEN");

            assertThat(agent.start().waitFor()).isEqualTo(1);
        }
        assertThat(output).content()
                .contains("Using container runtime process", "there is no join token")
                .doesNotContain("Cannot run program");
    }

    /**
     * Returns a copy of the JDK that consists mostly of symlinks. A JVM derives its home directory from the real
     * location of its own library.
     */
    private Path copyOfJdk() throws IOException {
        Path original = Path.of(System.getProperty("java.home"));
        Path copy = directory.subdirectory("jdk");
        for (Path subdirectory : List.of(Path.of(""), Path.of("bin"), Path.of("lib"), Path.of("lib/server"))) {
            Files.createDirectories(copy.resolve(subdirectory));
            try (DirectoryStream<Path> files = Files.newDirectoryStream(original.resolve(subdirectory))) {
                for (Path file : files) {
                    Path target = copy.resolve(original.relativize(file));
                    if (List.of("java", "libjvm.so").contains(file.getFileName().toString())) {
                        Files.copy(file, target);
                    } else if (!List.of("bin", "lib", "server").contains(file.getFileName().toString())) {
                        Files.createSymbolicLink(target, file);
                    }
                }
            }
        }
        return copy;
    }
}
