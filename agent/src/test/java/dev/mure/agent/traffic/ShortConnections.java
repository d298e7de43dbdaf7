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

/** Clients of a published port that end first, as those of HTTP/1.0 do. Runs on a machine of its own, with few ports for connections. */
final class ShortConnections {

    /** Has the machine's settings, and addresses that are not loopback: from there the kernel lends ports of its own accord. */
    static final String MACHINE = """
            set -e
            ip link set lo up
            ip route add local 10.73.0.0/16 dev lo
            echo 0 > /proc/sys/net/ipv4/tcp_tw_reuse
            echo 40000 40199 > /proc/sys/net/ipv4/ip_local_port_range
            exec "$@"
            """;

    private static final int EACH = 300;
    private static final int FIRST_PORT = 10_000;

    /** All addresses of this machine are its own. */
    private static final TransparentReturnPath COME_BACK = new TransparentReturnPath() {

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

    /** Says how many were served in each way. */
    public static void main(String[] words) throws Exception {
        try (TestNodes cluster = new TestNodes();
                ServerSocket server = new ServerSocket(80, EACH, InetAddress.ofLiteral("10.73.0.2"))) {
            Thread.ofVirtual().start(() -> serve(server));
            TestNode here = cluster.node("here", COME_BACK, FileDescriptorBudget.ofThisProcess());
            TestNode there = cluster.node("there");
            IngressPort port = TestNodes.port();
            int client = FIRST_PORT;
            for (IngressPort each : List.of(port, port.toBuilder().setClientAddressKept(true).build())) {
                for (TestNode node : each.getClientAddressKept() ? List.of(here) : List.of(here, there)) {
                    here.open(route(each, node.runs("a", (InetSocketAddress) server.getLocalSocketAddress()))
                            .setTasksExpected(true)); // A busy machine may take long to connect.
                    int served = 0;
                    for (int i = 0; i < EACH; i++) {
                        served += isServed(each, client++) ? 1 : 0;
                    }
                    System.out.println(served);
                }
            }
        }
        System.exit(0);
    }

    private static void serve(ServerSocket server) {
        while (true) {
            try (Socket client = server.accept()) {
                client.getInputStream().transferTo(client.getOutputStream());
            } catch (Exception e) {
                return;
            }
        }
    }

    private static boolean isServed(IngressPort port, int from) throws Exception {
        try (Socket socket = new Socket()) {
            socket.bind(new InetSocketAddress(InetAddress.ofLiteral("10.73.1.1"), from));
            socket.setSoTimeout(20_000);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port.getPublishedPort()));
            return TestServer.ask(socket, "hello").equals("hello");
        } catch (IOException e) {
            return false;
        }
    }
}
