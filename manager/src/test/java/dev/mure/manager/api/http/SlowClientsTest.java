package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests deliberately slow clients against a server with short timeouts. The clients send a byte periodically, so they
 * are never idle.
 */
@Tag("long")
@Tag("clients")
class SlowClientsTest extends HttpServerFixture {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final HttpTimeouts SHORT_TIMEOUTS = new HttpTimeouts(Duration.ofSeconds(2), Duration.ofSeconds(2),
            Duration.ofSeconds(2), Duration.ofSeconds(2), Duration.ofSeconds(60));

    SlowClientsTest() {
        super(SHORT_TIMEOUTS);
    }

    private SocketChannel connect() throws IOException {
        return SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("mure.sock")));
    }

    private static void send(SocketChannel channel, String text) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /** Sends a byte periodically until the server closes the connection. */
    private static void assertDisconnectedWhileTrickling(SocketChannel channel) {
        await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> {
            try {
                send(channel, "x");
                return false;
            } catch (IOException e) {
                return true;
            }
        });
    }

    @Test
    void disconnectsOnIncompleteHeaders() throws IOException {
        try (SocketChannel channel = connect()) {
            send(channel, "POST /mure.v1.Control/GetCluster HTTP/1.1\r\nHost: x\r\nX: ");
            assertDisconnectedWhileTrickling(channel);
        }
    }

    @Test
    void disconnectsOnIncompleteHeadersOfASecondRequest() throws IOException {
        try (RawHttp client = new RawHttp(UnixDomainSocketAddress.of(directory.resolve("mure.sock")))) {
            assertThat(client.post("/mure.v1.Control/GetCluster", "application/json",
                    "{}".getBytes(StandardCharsets.UTF_8)).status()).isEqualTo(200);
            client.writeRaw("POST /mure.v1.Control/GetCluster HTTP/1.1\r\nHost: x\r\nX: ");
            await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> {
                try {
                    client.writeRaw("x");
                    return false;
                } catch (IOException e) {
                    return true;
                }
            });
        }
    }

    @Test
    void keepsAnIdleConnectionOpenBetweenRequests() throws IOException {
        try (RawHttp client = new RawHttp(UnixDomainSocketAddress.of(directory.resolve("mure.sock")))) {
            byte[] body = "{}".getBytes(StandardCharsets.UTF_8);
            assertThat(client.post("/mure.v1.Control/GetCluster", "application/json", body).status()).isEqualTo(200);
            long untilNanos = System.nanoTime() + SHORT_TIMEOUTS.head().multipliedBy(2).toNanos();
            await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> System.nanoTime() > untilNanos);
            assertThat(client.post("/mure.v1.Control/GetCluster", "application/json", body).status()).isEqualTo(200);
        }
    }

    @Test
    void disconnectsOnAnIncompleteBody() throws IOException {
        try (SocketChannel channel = connect()) {
            send(channel, String.join("\r\n", "POST /mure.v1.Control/GetCluster HTTP/1.1", "Host: x",
                    "Content-Type: application/json", "Content-Length: 1000000", "", ""));
            assertDisconnectedWhileTrickling(channel);
        }
    }

    @Test
    void disconnectsAClientThatDoesNotReadTheResponse() throws IOException {
        for (int i = 0; i < 8; i++) {
            Service.Builder large = Service.newBuilder().setId("web" + i).setName("web" + i);
            for (int label = 0; label < 200; label++) {
                large.addLabels(Label.newBuilder().setKey("k" + label).setValue("v".repeat(4_000)));
            }
            manager.state.apply(Mutation.newBuilder().setPutService(large).build());
        }
        try (SocketChannel channel = connect()) {
            send(channel, String.join("\r\n", "POST /mure.v1.Control/ListServices HTTP/1.1", "Host: x",
                    "Content-Type: application/proto", "Content-Length: 0", "", ""));
            ByteBuffer head = ByteBuffer.allocate(32);
            assertThat(channel.read(head)).isPositive();
            long untilNanos = System.nanoTime() + SHORT_TIMEOUTS.response().multipliedBy(2).toNanos();
            await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> System.nanoTime() > untilNanos);
            long remainingBytes = 0;
            ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
            for (int read = channel.read(buffer); read >= 0; read = channel.read(buffer.clear())) {
                remainingBytes += read;
            }
            assertThat(new String(head.array(), StandardCharsets.US_ASCII)).startsWith("HTTP/1.1 200");
            assertThat(remainingBytes).isLessThan(8 * 200 * 4_000);
        }
    }

    @Test
    void disconnectsOnAnIncompleteTlsHandshake() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.tcpPort())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            OutputStream out = socket.getOutputStream();
            // The header of a 16 KiB TLS record.
            out.write(new byte[]{22, 3, 1, 0x3f, (byte) 0xff});
            await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> {
                try {
                    out.write(0);
                    return false;
                } catch (IOException e) {
                    return true;
                }
            });
        }
    }
}
