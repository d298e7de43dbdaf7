package dev.mure.agent.traffic;

import static dev.mure.agent.traffic.TestNodes.route;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.ports.LocalAddresses;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.PortUnreachableException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests UDP traffic to published ports, over real sockets and through tunnels between agents. */
@Timeout(120)
class DatagramTrafficTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int TIMEOUT_MILLIS = 20_000;
    /** Timeout for a response that is not expected, or whose request is resent if it is lost. */
    private static final int SHORT_TIMEOUT_MILLIS = 200;

    private final TestNodes cluster = new TestNodes();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private TestNode local;
    private TestNode remote;
    private IngressPort port;

    @BeforeEach
    void startNodes() throws Exception {
        resources.add(cluster);
        local = cluster.node("here");
        remote = cluster.node("there");
        port = TestNodes.port().toBuilder().setProtocol(PortConfig.Protocol.UDP).build();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    private UdpTestServer server(String name) throws IOException {
        return closeLater(new UdpTestServer(name));
    }

    private UdpTestClient newClient() throws IOException {
        return closeLater(new UdpTestClient(LOOPBACK, port.getPublishedPort()));
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.add(resource);
        return resource;
    }

    private void publish(Route.Builder route) {
        local.applyRoute(route).join();
        awaitOpen();
    }

    /**
     * Retries only if the kernel reports a closed port. A probe that was abandoned after a timeout could still reach a
     * task later, in the middle of the test.
     */
    private void awaitOpen() {
        await().atMost(TestNodes.TIMEOUT).ignoreException(PortUnreachableException.class).until(() -> {
            try (DatagramSocket probe = new DatagramSocket()) {
                probe.connect(LOOPBACK, port.getPublishedPort());
                probe.setSoTimeout(TIMEOUT_MILLIS);
                DatagramPacket packet = new DatagramPacket(new byte[1], 1);
                probe.send(packet);
                probe.receive(packet);
                return true;
            }
        });
    }

    @Test
    void aClientSticksToItsTask() throws Exception {
        UdpTestServer a = server("a");
        UdpTestServer b = server("b");
        publish(route(port, local.addTask("a", a.address()), remote.addTask("b", b.address())));
        int before = b.clientCount();
        Set<String> responses = new HashSet<>();
        for (int i = 0; i < 6; i++) {
            UdpTestClient client = newClient();
            String first = client.request("", TIMEOUT_MILLIS).orElseThrow();
            for (int j = 0; j < 5; j++) {
                assertThat(client.request("", TIMEOUT_MILLIS)).as("an empty datagram").contains(first);
            }
            assertThat(client.request("nothing", TIMEOUT_MILLIS)).contains("");
            responses.add(first);
        }
        assertThat(responses).containsExactlyInAnyOrder("a: ", "b: ");
        assertThat(b.clientCount() - before).as("distinct clients seen by the remote task").isEqualTo(3);
    }

    @Test
    void deliversDatagramsOfMaximumSize() throws Exception {
        String largest = "x".repeat(65_507);
        for (TestNode node : List.of(local, remote)) {
            publish(route(port, node.addTask("a", server("a").address())));
            assertThat(newClient().request(largest, TIMEOUT_MILLIS)).contains(largest);
        }
    }

    /** A client accepts responses only from the address that it sent to, and most hosts have several addresses. */
    @Test
    void responsesComeFromTheAddressThatTheClientUsed() throws Exception {
        port = port.toBuilder().clearOnlyAt().build();
        publish(route(port, local.addTask("a", server("a").address())));
        for (InetAddress address : LocalAddresses.of("")) {
            UdpTestClient client = closeLater(new UdpTestClient(address, port.getPublishedPort()));
            await().atMost(TestNodes.TIMEOUT).ignoreExceptions()
                    .until(() -> isGone(address)
                            || client.request("hello", SHORT_TIMEOUT_MILLIS).equals(Optional.of("a: hello")));
        }
    }

    /**
     * Returns true if the address no longer exists: container engines on this host create and delete bridges during the
     * test.
     */
    private static boolean isGone(InetAddress address) throws SocketException {
        return NetworkInterface.getByInetAddress(address) == null;
    }

    @Test
    void aClientMovesToAnotherTaskAsSoonAsItsTaskLeaves() throws Exception {
        List<RouteTarget> targets = new ArrayList<>(List.of(startTask(0)));
        publish(route(port, targets.toArray(RouteTarget[]::new)));
        UdpTestClient client = newClient();
        for (int i = 0; i < 20; i++) {
            assertThat(client.request("hello", TIMEOUT_MILLIS)).contains("task" + i + ": hello");
            RouteTarget next = startTask(i + 1);
            local.applyRoute(route(port, next)).join();
        }
    }

    /** A task finishes the requests that it has already received. */
    @Test
    void deliversALateResponseOfATaskThatLeft() throws Exception {
        publish(route(port, startTask(0)));
        try (DatagramSocket slow = new DatagramSocket(0, LOOPBACK)) {
            slow.setSoTimeout(TIMEOUT_MILLIS);
            for (TestNode node : List.of(local, remote)) {
                local.applyRoute(route(port, node.addTask("slow", (InetSocketAddress) slow.getLocalSocketAddress())))
                        .join();
                UdpTestClient client = newClient();
                DatagramPacket request = new DatagramPacket(new byte[100], 100);
                assertThat(client.request("slow?", 1)).isEmpty();
                slow.receive(request);
                local.applyRoute(route(port, local.addTask("next", server("next").address()))).join();
                assertThat(client.request("hello", TIMEOUT_MILLIS)).contains("next: hello");
                slow.send(
                        new DatagramPacket("late".getBytes(StandardCharsets.US_ASCII), 4, request.getSocketAddress()));
                assertThat(client.receive(TIMEOUT_MILLIS)).contains("late");
            }
        }
    }

    @Test
    void failsOverFromATaskThatClosedItsSocket() throws Exception {
        for (TestNode node : List.of(local, remote)) {
            UdpTestServer exiting = server("ends");
            publish(route(port, node.addTask("ends", exiting.address())));
            UdpTestClient client = newClient();
            assertThat(client.request("hello", TIMEOUT_MILLIS)).contains("ends: hello");
            local.applyRoute(
                    route(port, node.addTask("ends", exiting.address()), remote.addTask("b", server("b").address())))
                    .join();
            assertThat(client.request("hello", TIMEOUT_MILLIS)).contains("ends: hello");
            exiting.close();
            await().atMost(TestNodes.TIMEOUT).until(() -> client.request("hello", SHORT_TIMEOUT_MILLIS),
                    Optional.of("b: hello")::equals);
        }
    }

    @Test
    void buffersDatagramsUntilAnExpectedTaskIsAvailable() throws Exception {
        publish(route(port, local.addTask("a", server("a").address())));
        local.applyRoute(route(port).setTasksExpected(true)).join();
        UdpTestClient client = newClient();
        assertThat(client.request("hello", SHORT_TIMEOUT_MILLIS)).isEmpty();
        local.applyRoute(route(port, remote.addTask("b", server("b").address()))).join();
        assertThat(client.receive(TIMEOUT_MILLIS)).contains("b: hello");
    }

    @Test
    void aBurstSurvivesTheOpeningOfATunnel() throws Exception {
        publish(route(port, local.addTask("a", server("a").address())));
        try (DatagramSocket task = new DatagramSocket(0, LOOPBACK); DatagramSocket client = new DatagramSocket()) {
            task.setSoTimeout(TIMEOUT_MILLIS);
            local.applyRoute(route(port, remote.addTask("b", (InetSocketAddress) task.getLocalSocketAddress()))).join();
            client.connect(LOOPBACK, port.getPublishedPort());

            for (byte i = 0; i < 40; i++) {
                client.send(new DatagramPacket(new byte[]{i}, 1));
            }

            for (byte i = 0; i < 40; i++) {
                DatagramPacket packet = new DatagramPacket(new byte[1], 1);
                task.receive(packet);
                assertThat(packet.getData()).containsExactly(i);
            }
        }
    }

    @Test
    void tcpAndUdpPortsWithTheSameNumberAreIndependent() throws Exception {
        IngressPort tcp = port.toBuilder().setProtocol(PortConfig.Protocol.TCP).build();
        TestServer web = closeLater(TestServer.named("web"));
        local.publish(route(tcp, local.addTask("w", web.address())).setServiceId("web"));
        publish(route(port, local.addTask("a", server("a").address())).setServiceId("dns"));
        assertThat(TestServer.request(TestNodes.connect(tcp), "hello")).isEqualTo("web: hello");
        assertThat(newClient().request("hello", TIMEOUT_MILLIS)).contains("a: hello");
    }

    private RouteTarget startTask(int number) throws IOException {
        return (number % 2 == 0 ? local : remote).addTask("task" + number, server("task" + number).address());
    }
}
