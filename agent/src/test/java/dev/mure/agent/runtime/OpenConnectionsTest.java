package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
class OpenConnectionsTest {

    private static final Path OWN = Path.of("/proc/self/net");

    @Test
    void aConnectionWaitsUntilTheProgramAcceptsIt() throws Exception {
        try (ServerSocket server = listen(); ServerSocket other = listen()) {
            OpenConnections connections = new OpenConnections(OWN, port -> port == server.getLocalPort());
            assertThat(connections.isAcceptQueueEmpty()).isTrue();
            try (Socket _ = call(server); Socket _ = call(other)) {
                assertThat(connections.isAcceptQueueEmpty()).isFalse();
                try (Socket _ = server.accept()) {
                    assertThat(connections.isAcceptQueueEmpty()).isTrue();
                }
            }
        }
    }

    @Test
    void aConnectionIsOpenUntilTheProgramHasAnsweredAll() throws Exception {
        try (ServerSocket server = listen(); ServerSocket other = listen()) {
            OpenConnections connections = new OpenConnections(OWN, port -> port == server.getLocalPort());
            try (Socket client = call(server); Socket _ = call(other)) {
                try (Socket _ = server.accept()) {
                    assertThat(connections.isDrained()).isFalse();
                    client.shutdownOutput();
                    assertThat(connections.isDrained()).isFalse();
                    connections.awaitDrained(() -> Duration.ofMillis(1));
                }
                connections.awaitDrained(() -> Duration.ofDays(1));
                assertThat(connections.isDrained()).isTrue();
            }
        }
    }

    @Test
    void whatTheProgramCallsItselfIsNotWaitedFor() throws Exception {
        try (ServerSocket server = listen(); Socket client = call(server); Socket _ = server.accept()) {
            assertThat(new OpenConnections(OWN, port -> port == client.getLocalPort()).isDrained()).isTrue();
        }
    }

    @Test
    void whatCantBeSeenIsNotWaitedFor() throws Exception {
        OpenConnections unseen = new OpenConnections(Path.of("/nowhere"), _ -> true);
        unseen.awaitAccepted();
        unseen.awaitDrained(() -> Duration.ofDays(1));
    }

    private static ServerSocket listen() throws Exception {
        return new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    }

    private static Socket call(ServerSocket server) throws Exception {
        return new Socket(server.getInetAddress(), server.getLocalPort());
    }
}
