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

    private static final InetAddress LOCAL = InetAddress.getLoopbackAddress();
    private static final int MILLIS = 20_000;
    /** Timeout for a response that is not expected, or whose request is resent if it is lost. */
    private static final int SHORT_MILLIS = 200;

    private final TestNodes cluster = new TestNodes();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private TestNode here;
    private TestNode there;
    private IngressPort port;

    @BeforeEach
    void startNodes() throws Exception {
        opened.add(cluster);
        here = cluster.node("here");
        there = cluster.node("there");
        port = TestNodes.port().toBuilder().setProtocol(PortConfig.Protocol.UDP).build();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : opened.reversed()) {
            resource.close();
        }
    }

    private UdpTestServer server(String name) throws IOException {
        return opened(new UdpTestServer(name));
    }

    private UdpTestClient caller() throws IOException {
        return opened(new UdpTestClient(LOCAL, port.getPublishedPort()));
    }

    private <T extends AutoCloseable> T opened(T resource) {
        opened.add(resource);
        return resource;
    }

    private void open(Route.Builder route) {
        here.follow(route).join();
        awaitOpen();
    }

    private void awaitOpen() {
        await().atMost(TestNodes.SOON).ignoreExceptions().until(() -> {
            try (UdpTestClient client = new UdpTestClient(LOCAL, port.getPublishedPort())) {
                return client.ask("open?", SHORT_MILLIS).isPresent();
            }
        });
    }

    @Test
    void aClientStaysWithItsTask() throws Exception {
        UdpTestServer a = server("a");
        UdpTestServer b = server("b");
        open(route(port, here.runs("a", a.address()), there.runs("b", b.address())));
        int before = b.clients();
        Set<String> answers = new HashSet<>();
        for (int i = 0; i < 6; i++) {
            UdpTestClient client = caller();
            String first = client.ask("", MILLIS).orElseThrow();
            for (int j = 0; j < 5; j++) {
                assertThat(client.ask("", MILLIS)).as("an empty one").contains(first);
            }
            assertThat(client.ask("nothing", MILLIS)).contains("");
            answers.add(first);
        }
        assertThat(answers).containsExactlyInAnyOrder("a: ", "b: ");
        assertThat(b.clients() - before).as("clients that the task of the other node tells apart").isEqualTo(3);
    }

    @Test
    void theLargestArriveWhole() throws Exception {
        String largest = "x".repeat(65_507);
        for (TestNode node : List.of(here, there)) {
            open(route(port, node.runs("a", server("a").address())));
            assertThat(caller().ask(largest, MILLIS)).contains(largest);
        }
    }

    /** A client accepts responses only from the address that it sent to, and most hosts have several addresses. */
    @Test
    void answersComeFromTheAddressThatWasAsked() throws Exception {
        port = port.toBuilder().clearOnlyAt().build();
        open(route(port, here.runs("a", server("a").address())));
        for (InetAddress address : LocalAddresses.of("")) {
            UdpTestClient client = opened(new UdpTestClient(address, port.getPublishedPort()));
            await().atMost(TestNodes.SOON).ignoreExceptions()
                    .until(() -> isGone(address)
                            || client.ask("hello", SHORT_MILLIS).equals(Optional.of("a: hello")));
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
    void whenItsTaskLeavesAClientGetsAnotherOneAtOnce() throws Exception {
        List<RouteTarget> targets = new ArrayList<>(List.of(run(0)));
        open(route(port, targets.toArray(RouteTarget[]::new)));
        UdpTestClient client = caller();
        for (int i = 0; i < 20; i++) {
            assertThat(client.ask("hello", MILLIS)).contains("task" + i + ": hello");
            RouteTarget next = run(i + 1);
            here.follow(route(port, next)).join();
        }
    }

    /** A task finishes the requests that it has already received. */
    @Test
    void theAnswerOfATaskThatLeftStillComes() throws Exception {
        try (DatagramSocket slow = new DatagramSocket(0, LOCAL)) {
            for (TestNode node : List.of(here, there)) {
                here.follow(route(port, node.runs("slow", (InetSocketAddress) slow.getLocalSocketAddress())))
                        .join();
                UdpTestClient client = caller();
                DatagramPacket question = new DatagramPacket(new byte[100], 100);
                slow.setSoTimeout(SHORT_MILLIS);
                await().atMost(TestNodes.SOON).ignoreExceptions().until(() -> {
                    assertThat(client.ask("slow?", 1)).isEmpty();
                    slow.receive(question);
                    return true;
                });
                here.follow(route(port, here.runs("next", server("next").address()))).join();
                assertThat(client.ask("hello", MILLIS)).contains("next: hello");
                slow.send(
                        new DatagramPacket("late".getBytes(StandardCharsets.US_ASCII), 4, question.getSocketAddress()));
                assertThat(client.hear(MILLIS)).contains("late");
            }
        }
    }

    @Test
    void aTaskThatTakesNoneIsLeft() throws Exception {
        for (TestNode node : List.of(here, there)) {
            UdpTestServer ends = server("ends");
            open(route(port, node.runs("ends", ends.address())));
            UdpTestClient client = caller();
            assertThat(client.ask("hello", MILLIS)).contains("ends: hello");
            here.follow(route(port, node.runs("ends", ends.address()), there.runs("b", server("b").address()))).join();
            assertThat(client.ask("hello", MILLIS)).contains("ends: hello");
            ends.close();
            await().atMost(TestNodes.SOON).until(() -> client.ask("hello", SHORT_MILLIS),
                    Optional.of("b: hello")::equals);
        }
    }

    @Test
    void whatIsSaidWhileNoTaskServesWaitsForTheNext() throws Exception {
        open(route(port, here.runs("a", server("a").address())));
        here.follow(route(port).setTasksExpected(true)).join();
        UdpTestClient client = caller();
        assertThat(client.ask("hello", SHORT_MILLIS)).isEmpty();
        here.follow(route(port, there.runs("b", server("b").address()))).join();
        assertThat(client.hear(MILLIS)).contains("b: hello");
    }

    @Test
    void theSameNumberOverTcpIsAnotherPort() throws Exception {
        IngressPort tcp = port.toBuilder().setProtocol(PortConfig.Protocol.TCP).build();
        TestServer web = opened(TestServer.named("web"));
        here.open(route(tcp, here.runs("w", web.address())).setServiceId("web"));
        open(route(port, here.runs("a", server("a").address())).setServiceId("dns"));
        assertThat(TestServer.ask(TestNodes.connect(tcp), "hello")).isEqualTo("web: hello");
        assertThat(caller().ask("hello", MILLIS)).contains("a: hello");
    }

    private RouteTarget run(int number) throws IOException {
        return (number % 2 == 0 ? here : there).runs("task" + number, server("task" + number).address());
    }
}
