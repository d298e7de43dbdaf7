package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.FreePorts;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.node.CommandResult;
import dev.mure.node.DataDirectory;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.NodeRole;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A manager that cannot start prints a one-line error and creates no files. */
class ManagerMainTest {

    @TempDir
    private Path dir;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --init --advertise 10.0.0.1:7370 | 125 | --advertise 10.0.0.1:7370 is not a valid host
            --init --advertise a/b           | 125 | --advertise a/b is not a valid host
            --init --advertise 0.0.0.0       | 125 | --advertise 0.0.0.0 is a wildcard address
            --init --listen [::1             | 125 | --listen [::1 is not a valid host
            --join ::1:7370                  | 125 | --join ::1:7370 is not HOST:PORT
            --name m1                        | 1   | belongs to no cluster yet
            """)
    void invalidArgumentsPrintOneLineAndCreateNothing(String arguments, int exitCode, String message)
            throws IOException {
        assertRejected(arguments, exitCode, message);
    }

    @Test
    void portInUsePrintsOneLineAndCreatesNothing() throws IOException {
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertRejected("--init --advertise 127.0.0.1 --grpc-port " + occupied.getLocalPort(), 1,
                    "can't listen on port " + occupied.getLocalPort());
        }
    }

    @Test
    void corruptDirectoryPrintsOneLine() throws IOException {
        Path directory = Files.createDirectory(dir.resolve("damaged"));
        Files.writeString(directory.resolve("raft-identity"), "nonsense");

        assertThat(runAndCaptureError(List.of("--data-dir", directory.toString()), 1))
                .contains("raft-identity is damaged");
    }

    @Test
    void suggestsPromotionInsteadOfInitForAWorkerDirectory() throws Exception {
        DataDirectory directory = DataDirectory.open(dir.resolve("worker"));
        new CredentialFile(directory)
                .write(new TestTrust("0cluster00000000000000000").credentials("w1", NodeRole.WORKER));
        // Use a subprocess, because a manager that gets this far exits its JVM.
        CommandResult manager = CommandResult.run(new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
                ManagerMain.class.getName(), "--data-dir", directory.path().toString(), "--advertise", "127.0.0.1",
                "--grpc-port", Integer.toString(FreePorts.next()), "--raft-port", Integer.toString(FreePorts.next()))
                .redirectErrorStream(true), Duration.ofMinutes(2));

        assertThat(manager.output())
                .contains("mure node promote w1").doesNotContain("--init");
        assertThat(manager.exitCode()).isEqualTo(1);
    }

    private void assertRejected(String arguments, int exitCode, String message) throws IOException {
        Path directory = dir.resolve("node");
        List<String> command = new ArrayList<>(List.of("--data-dir", directory.toString()));
        command.addAll(List.of(arguments.split(" ", -1)));

        assertThat(runAndCaptureError(command, exitCode)).contains(message);
        assertThat(directory).doesNotExist();
    }

    private static String runAndCaptureError(List<String> arguments, int exitCode) {
        ManagerRun run = ManagerRun.of(arguments);
        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.err().lines()).hasSize(1);
        return run.err();
    }
}
