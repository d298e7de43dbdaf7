package dev.mure.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("takes every port of the range")
class FreePortsTest {
    private static final int PORTS = 2000;
    private static final int UNBOUND_PORTS = 100;

    @Test
    void portCanBeUsedImmediatelyWhileAnotherThreadStartsProcesses() throws Exception {
        FutureTask<Void> listening = new FutureTask<>(() -> {
            for (int i = 0; i < PORTS; i++) {
                listenOn(FreePorts.next());
            }
            return null;
        });
        new Thread(listening).start();
        while (!listening.isDone()) {
            new ProcessBuilder("true").start().waitFor();
        }
        listening.get();
    }

    @Test
    void returnsNoPortThatAnotherProcessHasTakenButNotBound() throws Exception {
        Process other = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp",
                System.getProperty("java.class.path"), OtherProcess.class.getName()).start();
        try (BufferedReader output = other.inputReader(UTF_8)) {
            List<Integer> taken = output.lines().limit(UNBOUND_PORTS).map(Integer::valueOf).toList();

            // Enough to cover the whole range.
            List<Integer> own = Stream.generate(FreePorts::next).limit(10_000).toList();

            assertThat(taken).hasSize(UNBOUND_PORTS).doesNotHaveDuplicates().doesNotContainAnyElementsOf(own);
        } finally {
            other.destroyForcibly();
        }
    }

    @Test
    void givesAPreferredPortToOneLabOnly() {
        int preferred = FreePorts.next();
        try (PortLock first = FreePorts.lockPreferring(preferred);
                PortLock second = FreePorts.lockPreferring(preferred)) {
            assertThat(first.port()).isEqualTo(preferred);
            assertThat(second.port()).isNotEqualTo(preferred);
        }
    }

    @Test
    void avoidsAPreferredPortOnWhichAnotherProgramListens() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PortLock lock = FreePorts.lockPreferring(other.getLocalPort())) {
            assertThat(lock.port()).isNotEqualTo(other.getLocalPort());
        }
    }

    /** Prints ports, and runs until its input ends. */
    static final class OtherProcess {

        private OtherProcess() {}

        static void main() throws IOException {
            for (int i = 0; i < UNBOUND_PORTS; i++) {
                System.out.println(FreePorts.next());
            }
            System.in.readAllBytes();
        }
    }

    private static void listenOn(int port) throws IOException {
        try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(server.getLocalPort()).isEqualTo(port);
        }
    }
}
