package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
class OpenConnectionsTest {

    private static final Path PROC_NET = Path.of("/proc/self/net");

    @Test
    void aConnectionIsPendingUntilTheProcessAcceptsIt() throws Exception {
        try (ServerSocket server = listen(); ServerSocket other = listen()) {
            OpenConnections connections = new OpenConnections(PROC_NET, port -> port == server.getLocalPort());
            assertThat(connections.isAcceptQueueEmpty()).isTrue();
            try (Socket _ = connect(server); Socket _ = connect(other)) {
                assertThat(connections.isAcceptQueueEmpty()).isFalse();
                try (Socket _ = server.accept()) {
                    assertThat(connections.isAcceptQueueEmpty()).isTrue();
                }
            }
        }
    }

    @Test
    void aConnectionIsOpenUntilTheProcessClosesIt() throws Exception {
        try (ServerSocket server = listen(); ServerSocket other = listen()) {
            OpenConnections connections = new OpenConnections(PROC_NET, port -> port == server.getLocalPort());
            try (Socket client = connect(server); Socket _ = connect(other)) {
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

    @ParameterizedTest
    @ValueSource(strings = {"FIN_WAIT1", "LAST_ACK", "CLOSING"})
    void aClosedConnectionIsOpenUntilItsDataIsAcknowledged(String state) throws Exception {
        try (ServerSocketChannel server =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                Socket client = connect(server.socket())) {
            OpenConnections connections = new OpenConnections(PROC_NET, port -> port == client.getPort());
            try (SocketChannel accepted = server.accept()) {
                if (state.equals("LAST_ACK")) {
                    client.shutdownOutput();
                }
                accepted.configureBlocking(false);
                assertThat(accepted.write(ByteBuffer.allocate(16 << 20))).isLessThan(16 << 20);
            }
            if (state.equals("CLOSING")) {
                client.shutdownOutput();
            }
            assertThat(connections.isDrained()).isFalse();
            client.getInputStream().transferTo(OutputStream.nullOutputStream());
            connections.awaitDrained(() -> Duration.ofDays(1));
        }
    }

    @Test
    void ignoresOutboundConnections() throws Exception {
        try (ServerSocket server = listen(); Socket client = connect(server); Socket _ = server.accept()) {
            assertThat(new OpenConnections(PROC_NET, port -> port == client.getLocalPort()).isDrained()).isTrue();
        }
    }

    @Test
    void doesNotWaitIfTheSocketTableIsUnreadable() throws Exception {
        OpenConnections unreadable = new OpenConnections(Path.of("/nowhere"), _ -> true);
        unreadable.awaitAccepted();
        unreadable.awaitDrained(() -> Duration.ofDays(1));
    }

    private static ServerSocket listen() throws Exception {
        return new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    }

    private static Socket connect(ServerSocket server) throws Exception {
        return new Socket(server.getInetAddress(), server.getLocalPort());
    }
}
