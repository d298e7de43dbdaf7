package dev.mure.agent.traffic;

import static dev.mure.agent.traffic.TestNodes.route;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.v1.IngressPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Opens many short connections to a published port and closes the client side first, as HTTP/1.0 clients do. Runs as a
 * separate process, in a network namespace with few ephemeral ports.
 */
final class ShortConnections {

    /**
     * Sets up the namespace. Uses non-loopback addresses, because on loopback the kernel reuses ports in TIME_WAIT by
     * itself.
     */
    static final String SETUP_SCRIPT = """
            set -e
            ip link set lo up
            ip route add local 10.73.0.0/16 dev lo
            echo 0 > /proc/sys/net/ipv4/tcp_tw_reuse
            echo 40000 40199 > /proc/sys/net/ipv4/ip_local_port_range
            exec "$@"
            """;

    private static final int CONNECTIONS_PER_PATH = 300;
    private static final int FIRST_CLIENT_PORT = 10_000;

    /** Needs no rules, because every address in the namespace is local. */
    private static final TransparentReturnPath RETURN_PATH = new TransparentReturnPath() {

        @Override
        public boolean isActive() {
            return true;
        }

        @Override
        public int repairCount() {
            return 0;
        }

        @Override
        public CompletableFuture<Void> repair() {
            return CompletableFuture.completedFuture(null);
        }
    };

    private ShortConnections() {}

    /** Prints the number of connections served for each kind of proxying. */
    public static void main(String[] args) throws Exception {
        try (TestNodes cluster = new TestNodes();
                ServerSocket server = new ServerSocket(80, CONNECTIONS_PER_PATH, InetAddress.ofLiteral("10.73.0.2"))) {
            Thread.ofVirtual().start(() -> serve(server));
            TestNode local = cluster.node("here", RETURN_PATH, FileDescriptorBudget.ofThisProcess());
            TestNode remote = cluster.node("there");
            IngressPort port = TestNodes.port();
            // A separate port, because the port probe could otherwise reach the listener that is being replaced.
            IngressPort transparent = TestNodes.port().toBuilder().setClientAddressKept(true).build();
            int client = FIRST_CLIENT_PORT;
            for (IngressPort published : List.of(port, transparent)) {
                for (TestNode node : published.getClientAddressKept() ? List.of(local) : List.of(local, remote)) {
                    local.publish(
                            route(published, node.addTask("a", (InetSocketAddress) server.getLocalSocketAddress()))
                                    .setTasksExpected(true)); // Connecting may be slow on a busy host.
                    int served = 0;
                    for (int i = 0; i < CONNECTIONS_PER_PATH; i++) {
                        served += isServed(published, client++) ? 1 : 0;
                    }
                    System.out.println(served);
                }
            }
        }
        System.exit(0);
    }

    private static void serve(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                client.getInputStream().transferTo(client.getOutputStream());
            } catch (Exception e) {
                // The proxy resets a connection whose attempt has timed out, and then retries.
            }
        }
    }

    private static boolean isServed(IngressPort port, int sourcePort) throws Exception {
        try (Socket socket = new Socket()) {
            socket.bind(new InetSocketAddress(InetAddress.ofLiteral("10.73.1.1"), sourcePort));
            socket.setSoTimeout(20_000);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port.getPublishedPort()));
            return TestServer.request(socket, "hello").equals("hello");
        } catch (IOException e) {
            return false;
        }
    }
}
