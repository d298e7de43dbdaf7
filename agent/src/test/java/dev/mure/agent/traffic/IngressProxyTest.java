package dev.mure.agent.traffic;

import static dev.mure.agent.traffic.TestNodes.connect;
import static dev.mure.agent.traffic.TestNodes.route;
import static dev.mure.agent.traffic.TestServer.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TCP connections to published ports, over real sockets and through tunnels between agents. */
@Timeout(120)
class IngressProxyTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private final TestNodes cluster = new TestNodes();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<TestServer> servers = new ArrayList<>();
    private TestNode here;
    private TestNode there;
    private IngressPort port;

    @BeforeEach
    void startNodes() throws Exception {
        opened.add(cluster);
        here = cluster.node("here");
        there = cluster.node("there");
        port = TestNodes.port();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : opened.reversed()) {
            resource.close();
        }
    }

    /** A published port and the node that runs its task. {@link #proxyPaths} has one for each kind of proxying. */
    private record Way(IngressPort port, TestNode node) {}

    private List<Way> ways() throws IOException {
        return List.of(new Way(port, there), new Way(port, here),
                new Way(TestNodes.port().toBuilder().setClientAddressKept(true).build(), here));
    }

    private TestServer server(String name) throws IOException {
        return opened(TestServer.named(name));
    }

    private <T extends AutoCloseable> T opened(T resource) {
        opened.add(resource);
        return resource;
    }

    @Test
    void connectionsAreSpreadOverTheTasksOfAllNodes() throws Exception {
        TestServer a = server("a");
        TestServer b = server("b");
        TestServer c = server("c");
        here.open(route(port, here.runs("a", a.address()), there.runs("b", b.address()),
                cluster.node("third").runs("c", c.address())));
        for (int i = 0; i < 30; i++) {
            assertThat(ask(connect(port), "hello " + i)).matches("[abc]: hello " + i);
        }
        // The connection that probed whether the port is open also took part in the round robin.
        assertThat(List.of(a.heard(), b.heard(), c.heard())).allSatisfy(heard -> assertThat(heard).isBetween(8, 12));
    }

    /** Sends 100 MB in both directions concurrently, and checks that the data arrives complete and in order. */
    @Test
    void muchGoesThroughBothWays() throws Exception {
        long bytes = 100 << 20;
        TestServer server = opened(new TestServer(client -> exchange(client, 2, bytes)));
        for (Way way : ways()) {
            here.open(route(way.port, way.node.runs("a", server.address())));
            try (Socket socket = connect(way.port)) {
                assertThat(exchange(socket, 1, bytes)).isEqualTo(checksum(2, bytes));
            }
        }
    }

    /** Sends bytes generated from a seed, and returns the checksum of all bytes received until end of stream. */
    private static long exchange(Socket socket, int seed, long bytes) throws Exception {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> sent = threads.submit((Callable<Void>) () -> {
                OutputStream out = socket.getOutputStream();
                pour(seed, bytes, out::write);
                socket.shutdownOutput();
                return null;
            });
            CRC32 sum = new CRC32();
            byte[] buffer = new byte[1 << 16];
            InputStream in = socket.getInputStream();
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                sum.update(buffer, 0, read);
            }
            sent.get();
            return sum.getValue();
        }
    }

    private static long checksum(int seed, long bytes) throws IOException {
        CRC32 sum = new CRC32();
        pour(seed, bytes, sum::update);
        return sum.getValue();
    }

    private interface Sink {
        void take(byte[] bytes) throws IOException;
    }

    private static void pour(int seed, long bytes, Sink sink) throws IOException {
        byte[] block = new byte[1 << 16];
        new Random(seed).nextBytes(block);
        for (long left = bytes; left > 0; left -= block.length) {
            block[0]++;
            sink.take(block);
        }
    }

    @Test
    void whatIsUnderWayEndsBeforeTheAgentDoes() throws Exception {
        CountDownLatch heard = new CountDownLatch(1);
        TestServer server = opened(new TestServer(client -> {
            int first = client.getInputStream().read();
            heard.countDown();
            client.getOutputStream().write(first);
            client.getInputStream().transferTo(client.getOutputStream());
        }));
        here.open(route(port, there.runs("a", server.address())));
        try (Socket begun = connect(port); ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            begun.getOutputStream().write("hel".getBytes(StandardCharsets.US_ASCII));
            assertThat(heard.await(20, TimeUnit.SECONDS)).isTrue();
            Future<?> end = threads.submit(() -> {
                here.traffic.closePorts();
                for (TestNode node : List.of(here, there)) {
                    node.traffic.stopAccepting(Duration.ofSeconds(20));
                    node.traffic.awaitDrained(Duration.ofSeconds(20));
                }
                return null;
            });
            await().atMost(TestNodes.SOON).until(() -> isRefused(port));
            assertThat(end).isNotDone();
            assertThat(ask(begun, "lo")).isEqualTo("hello");
            end.get();
        }
    }

    private static boolean isRefused(IngressPort port) throws IOException {
        try {
            connect(port).close();
            return false;
        } catch (ConnectException e) {
            return true;
        }
    }

    /** This happens when a service's port is changed back to host mode. */
    @Test
    void aPortIsLeftToTheEngineWhileATaskHasItThere() throws Exception {
        TestServer server = opened(new TestServer(Socket::close));
        here.open(route(port, here.runs("a", server.address())));
        here.enginePorts = Set.of(port.getPublishedPort());
        here.traffic.releaseEnginePorts();
        try (ServerSocket engine = new ServerSocket(port.getPublishedPort())) {
            assertThat(engine.isBound()).isTrue();
        }
        here.enginePorts = Set.of();
        here.open(route(port, here.runs("a", server.address())));
    }

    /** Either side may send all its data and half-close before the other side starts sending. */
    @Test
    void eitherSideMayEndFirst() throws Exception {
        BlockingQueue<Integer> said = new LinkedBlockingQueue<>();
        TestServer firstToEnd = opened(new TestServer(client -> {
            client.getOutputStream().write('x');
            client.shutdownOutput();
            said.add(client.getInputStream().readAllBytes().length);
        }));
        for (Way way : ways()) {
            here.open(route(way.port, way.node.runs("a", firstToEnd.address())));
            try (Socket socket = connect(way.port)) {
                assertThat(socket.getInputStream().readAllBytes()).hasSize(1);
                socket.getOutputStream().write(new byte[3]);
                socket.shutdownOutput();
            }
            await().atMost(SOON).until(() -> said.poll(1, TimeUnit.SECONDS), Integer.valueOf(3)::equals);
        }
    }

    @Test
    void aTaskThatDoesNotTakeAConnectionCostsNothing() throws Exception {
        InetSocketAddress nobody;
        try (ServerSocket socket = new ServerSocket(0)) {
            nobody = new InetSocketAddress(InetAddress.getLoopbackAddress(), socket.getLocalPort());
        }
        TestServer server = server("b");
        here.open(route(port, here.runs("a", nobody), there.runs("b", server.address()), there.runs("c", nobody),
                there.target("unknown")));
        for (int i = 0; i < 20; i++) {
            assertThat(ask(connect(port), "hello")).isEqualTo("b: hello");
        }
    }

    @Test
    void aConnectionWaitsForATaskThatIsExpected() throws Exception {
        here.follow(route(port).setTasksExpected(true)).join();
        TestServer server = server("a");
        here.open(route(port).setTasksExpected(true));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<String> answer = threads.submit(() -> ask(connect(port), "hello"));
            here.follow(route(port, there.runs("a", server.address()))).join();
            assertThat(answer.get()).isEqualTo("a: hello");
        }
    }

    @Test
    void aPortThatSomebodyElseHasIsTriedAgain() throws Exception {
        IngressPort other = TestNodes.port();
        Route.Builder route = route(port, here.runs("a", server("a").address())).addPorts(other);
        try (ServerSocket _ = new ServerSocket(port.getPublishedPort(), 1, InetAddress.getLoopbackAddress())) {
            here.follow(route).join();
            await().atMost(SOON).ignoreExceptions().until(() -> ask(connect(other), "hello"), "a: hello"::equals);
            await().atMost(SOON).untilAsserted(() -> assertThat(here.traffic.closedPorts()).singleElement()
                    .satisfies(closed -> {
                        assertThat(closed.getNumber()).isEqualTo(port.getPublishedPort());
                        assertThat(closed.getReason())
                                .endsWith(" (process " + ProcessHandle.current().pid() + ") has it");
                    }));
        }
        await().atMost(SOON).ignoreExceptions().until(() -> ask(connect(port), "hello"), "a: hello"::equals);
        await().atMost(SOON).until(() -> here.traffic.closedPorts().isEmpty());
    }

    @Test
    void whereNoTaskIsExpectedAConnectionIsRefusedAtOnce() throws Exception {
        here.open(route(port));
        assertThatExceptionOfType(SocketException.class).isThrownBy(() -> ask(connect(port), "hello"))
                .withMessageContaining("reset");
    }

    @Test
    void aRemovedServiceAnswersNoMore() throws Exception {
        here.open(route(port, here.runs("a", server("a").address())));
        here.routes.accept(Routes.newBuilder().addRemovedServiceIds("web-id").build()).orElseThrow().join();
        await().atMost(SOON).untilAsserted(
                () -> assertThatExceptionOfType(SocketException.class).isThrownBy(() -> connect(port).close())
                        .withMessageContaining("refused"));
    }

    @Test
    void whereTheClientsAddressIsKeptOnlyTasksOfThisNodeAreAsked() throws Exception {
        port = port.toBuilder().setClientAddressKept(true).build();
        here.open(route(port, there.runs("a", server("a").address()), here.runs("b", server("b").address())));
        for (int i = 0; i < 4; i++) {
            assertThat(ask(connect(port), "hello")).isEqualTo("b: hello");
        }
    }

    /** A truncated response must not appear complete. */
    @Test
    void whatBreaksOffIsNoRegularEnd() throws Exception {
        TestServer server = opened(new TestServer(client -> {
            client.getOutputStream().write(new byte[10]);
            int _ = client.getInputStream().read();
            client.setSoLinger(true, 0); // Closing now sends a reset.
        }));
        for (Way way : ways()) {
            here.open(route(way.port, way.node.runs("a", server.address())));
            try (Socket socket = connect(way.port)) {
                assertThat(new DataInputStream(socket.getInputStream()).readNBytes(10)).hasSize(10);
                socket.getOutputStream().write(1);
                assertThatExceptionOfType(SocketException.class).isThrownBy(() -> socket.getInputStream().read());
            }
        }
    }

    /**
     * Backpressure: data that the reader does not consume stays with the writer instead of being buffered in the
     * agents.
     */
    @Test
    void aSlowReaderSlowsTheWriter() throws Exception {
        long bytes = 200 << 20;
        AtomicLong written = new AtomicLong();
        TestServer server = opened(new TestServer(client -> {
            OutputStream out = client.getOutputStream();
            byte[] block = new byte[1 << 16];
            for (long left = bytes; left > 0; left -= block.length) {
                out.write(block);
                written.addAndGet(block.length);
            }
        }));
        here.open(route(port, there.runs("a", server.address())));
        await().atMost(SOON).until(() -> written.getAndSet(0) == 0); // Wait out the writes to the port probe.
        try (Socket socket = connect(port)) {
            InputStream in = socket.getInputStream();
            assertThat(in.read()).isZero();
            awaitStandstill(written);
            assertThat(written.get()).isLessThan(64 << 20);
            assertThat(in.transferTo(OutputStream.nullOutputStream())).isEqualTo(bytes - 1);
        }
    }

    /** An example is an HTTP/1.0 client on a slow link. */
    @Test
    void whoHasSaidAllMayTakeItsTimeWithTheAnswer() throws Exception {
        int bytes = 20 << 20;
        AtomicLong written = new AtomicLong();
        TestServer server = opened(new TestServer(client -> {
            byte[] _ = client.getInputStream().readAllBytes();
            for (int i = 0; i < bytes; i += 1 << 14) {
                client.getOutputStream().write(new byte[1 << 14]);
                written.addAndGet(1 << 14);
            }
        }));
        for (Way way : ways()) {
            here.open(route(way.port, way.node.runs("a", server.address())));
            for (int i = 0; i < 3; i++) {
                try (Socket socket = connect(way.port)) {
                    socket.shutdownOutput();
                    awaitStandstill(written);
                    assertThat(socket.getInputStream().transferTo(OutputStream.nullOutputStream())).isEqualTo(bytes);
                }
            }
        }
    }

    private static void awaitStandstill(AtomicLong written) {
        AtomicLong before = new AtomicLong(-1);
        await().atMost(SOON).pollInterval(Duration.ofMillis(300))
                .until(() -> written.get() > 0 && written.get() == before.getAndSet(written.get()));
    }

    /** Without keep-alive, a client that lost its link would occupy its connection to the task forever. */
    @Test
    void silentConnectionsAreWatchedOnEachPartOfTheWay() throws Exception {
        TestServer server =
                opened(new TestServer(client -> client.getInputStream().transferTo(client.getOutputStream())));
        for (Way way : ways()) {
            here.open(route(way.port, way.node.runs("a", server.address())));
            try (Socket socket = connect(way.port)) {
                socket.getOutputStream().write(1);
                assertThat(socket.getInputStream().read()).isOne();
                Set<Integer> others = Set.of(socket.getLocalPort(), server.address().getPort());
                // Poll, because a socket that waits for an ACK briefly shows a different timer.
                await().atMost(SOON).untilAsserted(() -> assertThat(KernelSocket.open().stream()
                        .filter(one -> !others.contains(one.localPort()))
                        .filter(one -> one.concerns(way.port.getPublishedPort())
                                || one.concerns(server.address().getPort())
                                || one.concerns(there.traffic.tunnelPort())))
                        .hasSizeGreaterThanOrEqualTo(way.node == there ? 4 : 2)
                        .allSatisfy(one -> assertThat(one.secondsToQuestion())
                                .hasValueSatisfying(left -> assertThat(left).isLessThanOrEqualTo(60))));
            }
        }
    }

    /** Idle clients must not use up the file descriptors that the agent needs for its managers and its engine. */
    @Test
    void anAgentPassesOnNoMoreConnectionsThanItHasFilesFor() throws Exception {
        TestNode small = cluster.node("small", TransparentReturnPath.NONE, new FileDescriptorBudget(16));
        TestServer server = opened(
                new TestServer(client -> client.getInputStream().transferTo(client.getOutputStream())));
        for (IngressPort each : List.of(port, TestNodes.port().toBuilder().setClientAddressKept(true).build())) {
            small.open(route(each, small.runs("a", server.address())));
            await().atMost(SOON).until(() -> small.traffic.openConnections() == 0);
            List<Socket> idle = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                idle.add(opened(connect(each)));
                idle.getLast().getOutputStream().write(i);
                assertThat(idle.getLast().getInputStream().read()).isEqualTo(i);
            }
            assertThatExceptionOfType(SocketException.class).isThrownBy(() -> ask(connect(each), "hello"));
            idle.removeLast().close();
            await().atMost(SOON).ignoreExceptions().until(() -> ask(connect(each), "hello"), "hello"::equals);
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    /** Each connection leaves a port in TIME_WAIT for a minute. */
    @Test
    void thousandsOfShortConnectionsFindAPort() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "a machine of its own needs root");
        Process machine = new ProcessBuilder("unshare", "--net", "sh", "-c", ShortConnections.MACHINE, "sh",
                ProcessHandle.current().info().command().orElseThrow(), "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow", "-cp", System.getProperty("java.class.path"),
                ShortConnections.class.getName()).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            assertThat(new String(machine.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .isEqualTo("300\n300\n300\n");
        } finally {
            machine.destroyForcibly();
        }
    }

    /**
     * Simulates a rolling update as managers perform it: remove the task from the routes, wait for the acknowledgement,
     * then stop it.
     */
    @Test
    void tasksThatLeaveUnderLoadLoseNoConnection() throws Exception {
        List<RouteTarget> targets = new ArrayList<>(List.of(run(0), run(1), run(2), run(3)));
        underLoad(route(port, targets.toArray(RouteTarget[]::new)), i -> {
            targets.add(run(i + 4));
            targets.removeFirst();
            here.follow(route(port, targets.toArray(RouteTarget[]::new))).join();
            stop(servers.get(i));
        });
    }

    /** Simulates a service with one task, which stops before its replacement starts. */
    @Test
    void aGapBetweenTwoTasksLosesNoConnection() throws Exception {
        underLoad(route(port, run(0)), i -> {
            here.follow(route(port).setTasksExpected(true)).join();
            stop(servers.get(i));
            here.follow(route(port, run(i + 1)).setTasksExpected(true)).join();
        });
    }

    private interface Step {
        void take(int number) throws Exception;
    }

    /** Runs the step 30 times while clients send requests continuously, and checks thousands of responses. */
    private void underLoad(Route.Builder first, Step step) throws Exception {
        here.open(first);
        AtomicBoolean over = new AtomicBoolean();
        AtomicLong served = new AtomicLong();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Void>> clients = IntStream.range(0, 8).mapToObj(client -> threads.submit(() -> {
                while (!over.get()) {
                    assertThat(ask(connect(port), "client" + client)).endsWith(": client" + client);
                    served.incrementAndGet();
                }
                return (Void) null;
            })).toList();
            try {
                for (int i = 0; i < 30; i++) {
                    step.take(i);
                    long enough = served.get() + 100;
                    await().atMost(SOON).pollInterval(Duration.ofMillis(1)).until(() -> served.get() >= enough);
                }
            } finally {
                over.set(true);
            }
            for (Future<Void> client : clients) {
                client.get();
            }
        }
    }

    /** Starts a task on the local or the remote node, alternately. */
    private RouteTarget run(int number) throws IOException {
        servers.add(server("task" + number));
        return (number % 2 == 0 ? here : there).runs("task" + number, servers.get(number).address());
    }

    /** Stops a server gracefully: it accepts the connections in its backlog, and then stops listening. */
    private static void stop(TestServer server) throws Exception {
        assertThat(ask(new Socket(server.address().getAddress(), server.address().getPort()), "last"))
                .endsWith(": last");
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "127.0.0.1"})
    void aUdpPortThatAnotherProgramHoldsIsReportedAlthoughOtherAddressesAreFree(String address) throws Exception {
        try (DatagramChannel holder = DatagramChannel.open(StandardProtocolFamily.INET)) {
            holder.bind(new InetSocketAddress(address, port.getPublishedPort()));
            here.follow(route(port.toBuilder().setProtocol(PortConfig.Protocol.UDP).build())).join();

            await().atMost(SOON).untilAsserted(() -> assertThat(here.traffic.closedPorts()).singleElement()
                    .satisfies(closed -> assertThat(closed.getReason())
                            .endsWith(" (process " + ProcessHandle.current().pid() + ") has it")));
        }
        await().atMost(SOON).until(() -> here.traffic.closedPorts().isEmpty());
    }

    @Test
    void anAddressThatTheMachineLacksIsReported() {
        here.follow(route(port.toBuilder().setOnlyAt("no-such-link").build())).join();

        await().atMost(SOON).until(here.traffic::missingPortAddresses, List.of("no-such-link")::equals);
        assertThat(here.traffic.closedPorts()).isEmpty();
    }
}
