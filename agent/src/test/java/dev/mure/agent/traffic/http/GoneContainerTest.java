package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.traffic.TestNodes;
import dev.mure.v1.Domain;
import dev.mure.v1.IngressPort;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what slow clients receive when a container disappears with its network, on every path through the proxy. */
@Tag("long")
@Tag("networks")
class GoneContainerTest extends HttpProxyFixture {

    private static final String REQUEST = "GET / HTTP/1.1\r\nHost: localhost\r\n";
    private static final String RESPONSE = "HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n";
    private static final String UPGRADE = "Connection: upgrade\r\nUpgrade: websocket\r\n\r\n";

    enum ProxyPath {
        PORT, PORT_WITH_CLIENT_ADDRESS, PORT_TUNNEL, HTTP, HTTP_TUNNEL, HTTPS, WEBSOCKET, WEBSOCKET_TUNNEL
    }

    private TestContainer container;

    @BeforeEach
    void startContainer() throws Exception {
        container = new TestContainer();
        resources.addFirst(container);
    }

    @ParameterizedTest
    @EnumSource
    void deliversWhatItHasReceivedAndThenResets(ProxyPath path) throws Exception {
        try (Socket client = sendRequest(path); Socket task = respond(path)) {
            readHead(client);
            long received = fillAndDisappear(task);
            // The client reads nothing while the proxy notices the loss.
            await().during(Duration.ofMillis(2_500)).until(() -> local.proxy.openConnections() > 0);
            assertThat(readSlowlyUntilReset(client.getInputStream())).isGreaterThanOrEqualTo(received);
        }
        await().until(() -> local.proxy.openConnections() + remote.proxy.openConnections() == 0);
    }

    /** The data waits in the send queue of the client's connection, which a reset would discard. */
    @ParameterizedTest
    @EnumSource
    void aResetDoesNotOvertakeTheData(ProxyPath path) throws Exception {
        try (Socket client = sendRequest(path)) {
            try (Socket task = respond(path)) {
                readHead(client);
                task.getOutputStream().write(new byte[500_000]);
                await().until(() -> container.unacknowledged() == 0);
                task.setSoLinger(true, 0);
            }
            assertThat(readSlowlyUntilReset(client.getInputStream())).isEqualTo(500_000);
        }
    }

    /** As HTTP/2 inside the connection does with its window updates. */
    @ParameterizedTest
    @EnumSource(names = "PORT.*", mode = EnumSource.Mode.MATCH_ALL)
    void writingToAClosedTaskDoesNotDiscardItsResponse(ProxyPath path) throws Exception {
        try (Socket client = sendRequest(path)) {
            long received;
            try (Socket task = respond(path)) {
                readHead(client);
                received = fill(task) - container.unacknowledged();
            }
            client.getOutputStream().write(new byte[32 << 20]);
            assertThat(readSlowlyUntilReset(client.getInputStream())).isGreaterThanOrEqualTo(received);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PORT", "PORT_TUNNEL"})
    void closesNormallyIfTheTaskHasEnded(ProxyPath path) throws Exception {
        try (Socket client = sendRequest(path)) {
            try (Socket task = respond(path)) {
                readHead(client);
                task.getOutputStream().write(new byte[500_000]);
            }
            new OpenConnections(container.procNet, _ -> true).awaitDrained(() -> TestDomain.TIMEOUT);
            container.disconnect();
            container.exit();
            assertThat(client.getInputStream().readAllBytes()).hasSize(500_000);
            await().until(() -> local.proxy.openConnections() + remote.proxy.openConnections() == 0);
        }
    }

    @Test
    void anHttp2StreamIsResetAfterItsData() throws Exception {
        shop.serve(local.addTask("a", container.address, container.procNet));
        Process curl = new ProcessBuilder("curl", "--silent", "--noproxy", "*", "--http2-prior-knowledge",
                "http://localhost:" + local.httpPorts.http()).start();
        resources.add(curl::destroyForcibly);
        try (Socket task = respond(ProxyPath.HTTP)) {
            long received = fillAndDisappear(task);
            assertThat(curl.getInputStream().transferTo(OutputStream.nullOutputStream()))
                    .isGreaterThanOrEqualTo(received);
            assertThat(curl.waitFor()).as("curl's code for a stream error").isEqualTo(92);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aResponseOfAnHttp2TaskIsResetAfterItsData(boolean tunnel) throws Exception {
        shop.domain.setProtocol(Domain.Protocol.H2C);
        try (Socket client = sendRequest(tunnel ? ProxyPath.HTTP_TUNNEL : ProxyPath.HTTP);
                Socket task = container.acceptRequest()) {
            awaitPending();
            // SETTINGS, then status 200 and three bytes on stream 3, which is Netty's first.
            task.getOutputStream().write(HexFormat.of()
                    .parseHex("000000040000000000" + "00000101040000000388" + "000003000000000003616263"));
            assertThat(readHead(client)).startsWith("HTTP/1.1 200");
            task.setSoLinger(true, 0);
            container.disconnect();
            container.exit();
            assertThat(readSlowlyUntilReset(client.getInputStream())).isEqualTo("3\r\nabc\r\n".length());
        }
    }

    @Test
    void aRequestWithoutAResponseGetsAnErrorEvenFromAStoppedAgent() throws Exception {
        shop.serve(remote.addTask("a", container.address, container.procNet));
        try (Socket client = shop.connect()) {
            write(client, REQUEST.replace("GET", "POST") + "\r\n");
            try (Socket task = container.acceptRequest()) {
                task.setSoLinger(true, 0);
                remote.proxy.stopAccepting(TestDomain.TIMEOUT);
                container.disconnect();
                container.exit();
                assertThat(readHead(client)).startsWith("HTTP/1.1 502");
            }
        }
    }

    private Socket sendRequest(ProxyPath path) throws IOException {
        RouteTarget target =
                (path.name().endsWith("TUNNEL") ? remote : local).addTask("a", container.address, container.procNet);
        Socket client;
        if (path.name().startsWith("PORT")) {
            IngressPort port = TestNodes.port().toBuilder()
                    .setClientAddressKept(path == ProxyPath.PORT_WITH_CLIENT_ADDRESS).build();
            local.publish(TestNodes.route(port, target));
            client = TestNodes.connect(port);
        } else {
            shop.serve(target);
            client = path == ProxyPath.HTTPS
                    ? shop.startTls(new Socket(InetAddress.getLoopbackAddress(), shop.httpsPort()))
                    : shop.connect();
        }
        client.setSoTimeout(20_000);
        write(client, REQUEST + (isUpgrade(path) ? UPGRADE : "\r\n"));
        return client;
    }

    private static boolean isUpgrade(ProxyPath path) {
        return path.name().startsWith("WEBSOCKET");
    }

    private Socket respond(ProxyPath path) throws IOException {
        Socket task = container.acceptRequest();
        write(task, isUpgrade(path) ? "HTTP/1.1 101 Switching Protocols\r\n" + UPGRADE : RESPONSE);
        return task;
    }

    /** Writes until all buffers on the way to the client are full, and returns the number of bytes. */
    private static long fill(Socket task) throws IOException {
        SocketChannel channel = task.getChannel();
        long written = 0;
        try (Selector selector = Selector.open()) {
            channel.configureBlocking(false).register(selector, SelectionKey.OP_WRITE);
            while (selector.select(_ -> {}, 300) > 0) {
                written += channel.write(ByteBuffer.allocate(1 << 16));
            }
        }
        return written;
    }

    /** Returns the number of bytes that have certainly reached the proxy. */
    private long fillAndDisappear(Socket task) throws Exception {
        long written = fill(task);
        container.disconnect();
        long received = written - container.unacknowledged();
        container.exit();
        task.setSoLinger(true, 0); // Or the socket would keep the namespace for minutes.
        return received;
    }

    private static long readSlowlyUntilReset(InputStream input) {
        AtomicLong count = new AtomicLong();
        byte[] buffer = new byte[32];
        assertThatThrownBy(() -> {
            for (int read = input.read(buffer); read >= 0; read = input.read(buffer)) {
                count.addAndGet(read);
            }
        }).isInstanceOf(SocketException.class).hasMessageContaining("reset");
        return count.get();
    }
}
