package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.DataDirectory;
import dev.mure.v1.LeaveSwarmResponse;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgentAdminServerTest {

    private static final String LEAVE = """
            POST /mure.v1.Control/LeaveSwarm HTTP/1.1\r
            Host: localhost\r
            Content-Length: 0\r
            \r
            """;

    private static final String LIST =
            LEAVE.replace("LeaveSwarm", "ListServices").replace("Host", "Connection: close\r\nHost");

    @TempDir
    Path directory;

    @Test
    void reportsThatTheManagerIsNotRunningOnAManagerNode() throws Exception {
        try (AgentAdminServer server =
                new AgentAdminServer(DataDirectory.open(directory), _ -> LeaveSwarmResponse.getDefaultInstance())) {
            server.start();
            assertThat(send(LIST)).startsWith("HTTP/1.1 400").contains("This node is not a swarm manager.");
            Files.createFile(directory.resolve(DataDirectory.MANAGER_IDENTITY));
            assertThat(send(LIST)).startsWith("HTTP/1.1 503").contains("\"code\":\"unavailable\"")
                    .contains("its manager is not running: mure manager --data-dir " + directory);
        }
    }

    private String send(String request) throws IOException {
        try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("agent.sock")))) {
            int _ = client.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.US_ASCII)));
            return new String(Channels.newInputStream(client).readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    /** An agent exits as soon as it has left the cluster. */
    @Test
    void respondsToALeaveRequestWhileClosing() throws Exception {
        CountDownLatch requested = new CountDownLatch(1);
        CountDownLatch left = new CountDownLatch(1);
        AgentAdminServer server = new AgentAdminServer(DataDirectory.open(directory), _ -> {
            requested.countDown();
            left.await();
            return LeaveSwarmResponse.getDefaultInstance();
        });
        server.start();
        UnixDomainSocketAddress address = UnixDomainSocketAddress.of(directory.resolve("agent.sock"));
        try (SocketChannel _ = SocketChannel.open(address); SocketChannel client = SocketChannel.open(address)) {
            int _ = client.write(ByteBuffer.wrap(LEAVE.getBytes(StandardCharsets.US_ASCII)));
            requested.await();
            Thread closing = Thread.ofVirtual().start(server::close);
            left.countDown();
            assertThat(new String(Channels.newInputStream(client).readAllBytes(), StandardCharsets.US_ASCII))
                    .startsWith("HTTP/1.1 200");
            closing.join();
        }
        assertThat(directory.resolve("agent.sock")).doesNotExist();
    }
}
