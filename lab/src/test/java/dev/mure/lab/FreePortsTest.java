package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class FreePortsTest {
    private static final int PORTS = 2000;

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

    private static void listenOn(int port) throws IOException {
        try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(server.getLocalPort()).isEqualTo(port);
        }
    }
}
