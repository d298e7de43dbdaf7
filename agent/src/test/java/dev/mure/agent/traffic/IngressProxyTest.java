package dev.mure.agent.traffic;

import static dev.mure.agent.traffic.TestNodes.connect;
import static dev.mure.agent.traffic.TestNodes.route;
import static dev.mure.agent.traffic.TestServer.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.lab.FreePorts;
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
import java.net.NetworkInterface;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TCP connections to published ports, over real sockets and through tunnels between agents. */
@Timeout(120)
@Tag("long")
@Tag("networks")
class IngressProxyTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final TestNodes cluster = new TestNodes();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<TestServer> servers = new ArrayList<>();
    private TestNode local;
    private TestNode remote;
    private IngressPort port;

    @BeforeEach
    void startNodes() throws Exception {
        resources.add(cluster);
        local = cluster.node("here");
        remote = cluster.node("there");
        port = TestNodes.port();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    /** A published port and the node that runs its task. {@link #proxyPaths} has one for each kind of proxying. */
    private record ProxyPath(IngressPort port, TestNode node) {}

    private List<ProxyPath> proxyPaths() throws IOException {
        return List.of(new ProxyPath(port, remote), new ProxyPath(port, local),
                new ProxyPath(TestNodes.port().toBuilder().setClientAddressKept(true).build(), local));
    }

    private TestServer server(String name) throws IOException {
        return closeLater(TestServer.named(name));
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.add(resource);
        return resource;
    }

    @Test
    void balancesConnectionsOverTheTasksOfAllNodes() throws Exception {
        TestServer a = server("a");
        TestServer b = server("b");
        TestServer c = server("c");
        local.publish(route(port, local.addTask("a", a.address()), remote.addTask("b", b.address()),
                cluster.node("third").addTask("c", c.address())));
        for (int i = 0; i < 30; i++) {
            assertThat(request(connect(port), "hello " + i)).matches("[abc]: hello " + i);
        }
        // The connection that probed whether the port is open also took part in the round robin.
        assertThat(List.of(a.requestCount(), b.requestCount(), c.requestCount()))
                .allSatisfy(received -> assertThat(received).isBetween(8, 12));
    }

    /** Sends 100 MB in both directions concurrently, and checks that the data arrives complete and in order. */
    @Test
    void transfersBulkDataInBothDirections() throws Exception {
        long bytes = 100 << 20;
        TestServer server = closeLater(new TestServer(client -> exchange(client, 2, bytes)));
        for (ProxyPath path : proxyPaths()) {
            local.publish(route(path.port, path.node.addTask("a", server.address())));
            try (Socket socket = connect(path.port)) {
                assertThat(exchange(socket, 1, bytes)).isEqualTo(checksum(2, bytes));
            }
        }
    }

    /** Sends bytes generated from a seed, and returns the checksum of all bytes received until end of stream. */
    private static long exchange(Socket socket, int seed, long bytes) throws Exception {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> sent = threads.submit((Callable<Void>) () -> {
                OutputStream out = socket.getOutputStream();
                generate(seed, bytes, out::write);
                socket.shutdownOutput();
                return null;
            });
            CRC32 crc = new CRC32();
            byte[] buffer = new byte[1 << 16];
            InputStream in = socket.getInputStream();
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                crc.update(buffer, 0, read);
            }
            sent.get();
            return crc.getValue();
        }
    }

    private static long checksum(int seed, long bytes) throws IOException {
        CRC32 crc = new CRC32();
        generate(seed, bytes, crc::update);
        return crc.getValue();
    }

    private interface Sink {
        void accept(byte[] bytes) throws IOException;
    }

    private static void generate(int seed, long bytes, Sink sink) throws IOException {
        byte[] block = new byte[1 << 16];
        new Random(seed).nextBytes(block);
        for (long remaining = bytes; remaining > 0; remaining -= block.length) {
            block[0]++;
            sink.accept(block);
        }
    }

    @Test
    void openConnectionsFinishBeforeTheAgentExits() throws Exception {
        CountDownLatch received = new CountDownLatch(1);
        TestServer server = closeLater(new TestServer(client -> {
            int first = client.getInputStream().read();
            if (first < 0) {
                return; // A port probe.
            }
            received.countDown();
            client.getOutputStream().write(first);
            client.getInputStream().transferTo(client.getOutputStream());
        }));
        local.publish(route(port, remote.addTask("a", server.address())));
        try (Socket inFlight = connect(port); ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            inFlight.getOutputStream().write("hel".getBytes(StandardCharsets.US_ASCII));
            assertThat(received.await(20, TimeUnit.SECONDS)).isTrue();
            Future<?> shutdown = threads.submit(() -> {
                local.proxy.closePorts();
                for (TestNode node : List.of(local, remote)) {
                    node.proxy.stopAccepting(Duration.ofSeconds(20));
                    node.proxy.awaitDrained(Duration.ofSeconds(20));
                }
                return null;
            });
            // A connection that is in the backlog when the port closes is reset instead of refused.
            await().atMost(TestNodes.TIMEOUT).ignoreException(SocketException.class).until(() -> isRefused(port));
            assertThat(shutdown).isNotDone();
            assertThat(request(inFlight, "lo")).isEqualTo("hello");
            shutdown.get();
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
    void releasesAPortThatTheEnginePublishesForATask() throws Exception {
        TestServer server = closeLater(new TestServer(Socket::close));
        local.publish(route(port, local.addTask("a", server.address())));
        local.enginePorts = Set.of(port.getPublishedPort());
        local.proxy.releaseEnginePorts();
        try (ServerSocket engine = new ServerSocket(port.getPublishedPort())) {
            assertThat(engine.isBound()).isTrue();
        }
        local.enginePorts = Set.of();
        local.publish(route(port, local.addTask("a", server.address())));
    }

    /** Either side may send all its data and half-close before the other side starts sending. */
    @Test
    void eitherSideMayHalfCloseFirst() throws Exception {
        BlockingQueue<Integer> receivedLengths = new LinkedBlockingQueue<>();
        TestServer closesFirst = closeLater(new TestServer(client -> {
            client.getOutputStream().write('x');
            client.shutdownOutput();
            receivedLengths.add(client.getInputStream().readAllBytes().length);
        }));
        for (ProxyPath path : proxyPaths()) {
            local.publish(route(path.port, path.node.addTask("a", closesFirst.address())));
            try (Socket socket = connect(path.port)) {
                assertThat(socket.getInputStream().readAllBytes()).hasSize(1);
                socket.getOutputStream().write(new byte[3]);
                socket.shutdownOutput();
            }
            await().atMost(TIMEOUT).until(() -> receivedLengths.poll(1, TimeUnit.SECONDS), Integer.valueOf(3)::equals);
        }
    }

    @Test
    void retriesOnAnotherTaskIfAConnectionIsRefused() throws Exception {
        InetSocketAddress deadAddress = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
        TestServer server = server("b");
        local.publish(route(port, local.addTask("a", deadAddress), remote.addTask("b", server.address()),
                remote.addTask("c", deadAddress),
                remote.target("unknown")));
        for (int i = 0; i < 20; i++) {
            assertThat(request(connect(port), "hello")).isEqualTo("b: hello");
        }
    }

    @Test
    void aConnectionWaitsForAnExpectedTask() throws Exception {
        local.applyRoute(route(port).setTasksExpected(true)).join();
        TestServer server = server("a");
        local.publish(route(port).setTasksExpected(true));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<String> response = threads.submit(() -> request(connect(port), "hello"));
            local.applyRoute(route(port, remote.addTask("a", server.address()))).join();
            assertThat(response.get()).isEqualTo("a: hello");
        }
    }

    @Test
    void retriesBindingAPortThatIsInUse() throws Exception {
        IngressPort other = TestNodes.port();
        Route.Builder route = route(port, local.addTask("a", server("a").address())).addPorts(other);
        try (ServerSocket _ = new ServerSocket(port.getPublishedPort(), 1, InetAddress.getLoopbackAddress())) {
            local.applyRoute(route).join();
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> request(connect(other), "hello"),
                    "a: hello"::equals);
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(local.proxy.closedPorts()).singleElement()
                    .satisfies(closed -> {
                        assertThat(closed.getNumber()).isEqualTo(port.getPublishedPort());
                        assertThat(closed.getReason())
                                .endsWith(" (process " + ProcessHandle.current().pid() + ") has it");
                    }));
        }
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> request(connect(port), "hello"), "a: hello"::equals);
        await().atMost(TIMEOUT).until(() -> local.proxy.closedPorts().isEmpty());
    }

    @Test
    void resetsAConnectionImmediatelyIfNoTaskIsExpected() throws Exception {
        local.publish(route(port));
        assertThatExceptionOfType(SocketException.class).isThrownBy(() -> request(connect(port), "hello"))
                .withMessageContaining("reset");
    }

    @Test
    void closesThePortOfARemovedService() throws Exception {
        local.publish(route(port, local.addTask("a", server("a").address())));
        local.routes.accept(Routes.newBuilder().addRemovedServiceIds("web-id").build()).orElseThrow().join();
        await().atMost(TIMEOUT).untilAsserted(
                () -> assertThatExceptionOfType(SocketException.class).isThrownBy(() -> connect(port).close())
                        .withMessageContaining("refused"));
    }

    @Test
    void aPortThatKeepsTheClientAddressUsesOnlyLocalTasks() throws Exception {
        port = port.toBuilder().setClientAddressKept(true).build();
        local.publish(
                route(port, remote.addTask("a", server("a").address()), local.addTask("b", server("b").address())));
        for (int i = 0; i < 4; i++) {
            assertThat(request(connect(port), "hello")).isEqualTo("b: hello");
        }
    }

    /** A truncated response must not appear complete. */
    @Test
    void propagatesAResetToTheClient() throws Exception {
        TestServer server = closeLater(new TestServer(client -> {
            client.getOutputStream().write(new byte[10]);
            int _ = client.getInputStream().read();
            client.setSoLinger(true, 0); // Closing now sends a reset.
        }));
        for (ProxyPath path : proxyPaths()) {
            local.publish(route(path.port, path.node.addTask("a", server.address())));
            try (Socket socket = connect(path.port)) {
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
        TestServer server = closeLater(new TestServer(client -> {
            OutputStream out = client.getOutputStream();
            byte[] block = new byte[1 << 16];
            for (long remaining = bytes; remaining > 0; remaining -= block.length) {
                out.write(block);
                written.addAndGet(block.length);
            }
        }));
        local.publish(route(port, remote.addTask("a", server.address())));
        await().atMost(TIMEOUT).until(() -> written.getAndSet(0) == 0); // Wait out the writes to the port probe.
        try (Socket socket = connect(port)) {
            InputStream in = socket.getInputStream();
            assertThat(in.read()).isZero();
            awaitStall(written);
            assertThat(written.get()).isLessThan(64 << 20);
            assertThat(in.transferTo(OutputStream.nullOutputStream())).isEqualTo(bytes - 1);
        }
    }

    /** An example is an HTTP/1.0 client on a slow link. */
    @Test
    void aHalfClosedClientMayReadTheResponseSlowly() throws Exception {
        int bytes = 20 << 20;
        AtomicLong written = new AtomicLong();
        TestServer server = closeLater(new TestServer(client -> {
            byte[] _ = client.getInputStream().readAllBytes();
            for (int i = 0; i < bytes; i += 1 << 14) {
                client.getOutputStream().write(new byte[1 << 14]);
                written.addAndGet(1 << 14);
            }
        }));
        for (ProxyPath path : proxyPaths()) {
            local.publish(route(path.port, path.node.addTask("a", server.address())));
            for (int i = 0; i < 3; i++) {
                try (Socket socket = connect(path.port)) {
                    socket.shutdownOutput();
                    awaitStall(written);
                    assertThat(socket.getInputStream().transferTo(OutputStream.nullOutputStream())).isEqualTo(bytes);
                }
            }
        }
    }

    private static void awaitStall(AtomicLong written) {
        AtomicLong before = new AtomicLong(-1);
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(300))
                .until(() -> written.get() > 0 && written.get() == before.getAndSet(written.get()));
    }

    /** Without keep-alive, a client that lost its link would occupy its connection to the task forever. */
    @Test
    void enablesKeepAliveOnEveryHop() throws Exception {
        TestServer server =
                closeLater(new TestServer(client -> client.getInputStream().transferTo(client.getOutputStream())));
        for (ProxyPath path : proxyPaths()) {
            local.publish(route(path.port, path.node.addTask("a", server.address())));
            try (Socket socket = connect(path.port)) {
                socket.getOutputStream().write(1);
                assertThat(socket.getInputStream().read()).isOne();
                Set<Integer> testPorts = Set.of(socket.getLocalPort(), server.address().getPort());
                // Poll, because a socket that waits for an ACK briefly shows a different timer.
                await().atMost(TIMEOUT).untilAsserted(() -> assertThat(KernelSocket.established().stream()
                        .filter(kernelSocket -> !testPorts.contains(kernelSocket.localPort()))
                        .filter(kernelSocket -> kernelSocket.usesPort(path.port.getPublishedPort())
                                || kernelSocket.usesPort(server.address().getPort())
                                || kernelSocket.usesPort(remote.proxy.tunnelPort())))
                        .hasSizeGreaterThanOrEqualTo(path.node == remote ? 4 : 2)
                        .allSatisfy(kernelSocket -> assertThat(kernelSocket.secondsToKeepAlive())
                                .hasValueSatisfying(remaining -> assertThat(remaining).isLessThanOrEqualTo(60))));
            }
        }
    }

    /** Idle clients must not use up the file descriptors that the agent needs for its managers and its engine. */
    @Test
    void limitsConnectionsToTheFileDescriptorBudget() throws Exception {
        TestNode small = cluster.node("small", TransparentReturnPath.NONE, new FileDescriptorBudget(16));
        TestServer server = closeLater(
                new TestServer(client -> client.getInputStream().transferTo(client.getOutputStream())));
        for (IngressPort published : List.of(port, TestNodes.port().toBuilder().setClientAddressKept(true).build())) {
            small.publish(route(published, small.addTask("a", server.address())));
            // Connections are accepted in order, so after a response the port probe has left the backlog.
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> request(connect(published), "hello"),
                    "hello"::equals);
            await().atMost(TIMEOUT).until(() -> small.proxy.openConnections() == 0);
            List<Socket> idle = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                idle.add(closeLater(connect(published)));
                idle.getLast().getOutputStream().write(i);
                assertThat(idle.getLast().getInputStream().read()).isEqualTo(i);
            }
            assertThatExceptionOfType(SocketException.class).isThrownBy(() -> request(connect(published), "hello"));
            idle.removeLast().close();
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> request(connect(published), "hello"),
                    "hello"::equals);
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    /** Each connection leaves a port in TIME_WAIT for a minute. */
    @Test
    void shortConnectionsDoNotExhaustEphemeralPorts() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "a separate network namespace needs root");
        Process process = new ProcessBuilder("unshare", "--net", "sh", "-c", ShortConnections.SETUP_SCRIPT, "sh",
                ProcessHandle.current().info().command().orElseThrow(), "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow", "-cp", System.getProperty("java.class.path"),
                ShortConnections.class.getName()).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .isEqualTo("300\n300\n300\n");
        } finally {
            process.destroyForcibly();
        }
    }

    /**
     * Simulates a rolling update as managers perform it: remove the task from the routes, wait for the acknowledgement,
     * then stop it.
     */
    @Test
    void removingTasksUnderLoadLosesNoConnection() throws Exception {
        List<RouteTarget> targets = new ArrayList<>(List.of(startTask(0), startTask(1), startTask(2), startTask(3)));
        underLoad(route(port, targets.toArray(RouteTarget[]::new)), i -> {
            targets.add(startTask(i + 4));
            targets.removeFirst();
            local.applyRoute(route(port, targets.toArray(RouteTarget[]::new))).join();
            stop(servers.get(i));
        });
    }

    /** Simulates a service with one task, which stops before its replacement starts. */
    @Test
    void aGapBetweenTwoTasksLosesNoConnection() throws Exception {
        underLoad(route(port, startTask(0)), i -> {
            local.applyRoute(route(port).setTasksExpected(true)).join();
            stop(servers.get(i));
            local.applyRoute(route(port, startTask(i + 1)).setTasksExpected(true)).join();
        });
    }

    private interface Step {
        void accept(int number) throws Exception;
    }

    /** Runs the step 30 times while clients send requests continuously, and checks thousands of responses. */
    private void underLoad(Route.Builder first, Step step) throws Exception {
        local.publish(first);
        AtomicBoolean done = new AtomicBoolean();
        AtomicLong served = new AtomicLong();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Void>> clients = IntStream.range(0, 8).mapToObj(client -> threads.submit(() -> {
                while (!done.get()) {
                    assertThat(request(connect(port), "client" + client)).endsWith(": client" + client);
                    served.incrementAndGet();
                }
                return (Void) null;
            })).toList();
            try {
                for (int i = 0; i < 30; i++) {
                    step.accept(i);
                    long target = served.get() + 100;
                    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> served.get() >= target);
                }
            } finally {
                done.set(true);
            }
            for (Future<Void> client : clients) {
                client.get();
            }
        }
    }

    /** Starts a task on the local or the remote node, alternately. */
    private RouteTarget startTask(int number) throws IOException {
        servers.add(server("task" + number));
        return (number % 2 == 0 ? local : remote).addTask("task" + number, servers.get(number).address());
    }

    /** Stops a server gracefully: it accepts the connections in its backlog, and then stops listening. */
    private static void stop(TestServer server) throws Exception {
        assertThat(request(new Socket(server.address().getAddress(), server.address().getPort()), "last"))
                .endsWith(": last");
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "127.0.0.1"})
    void reportsAUdpPortInUseEvenIfOtherAddressesAreFree(String address) throws Exception {
        try (DatagramChannel holder = DatagramChannel.open(StandardProtocolFamily.INET)) {
            holder.bind(new InetSocketAddress(address, port.getPublishedPort()));
            local.applyRoute(route(port.toBuilder().setProtocol(PortConfig.Protocol.UDP).build())).join();

            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(local.proxy.closedPorts()).singleElement()
                    .satisfies(closed -> assertThat(closed.getReason())
                            .endsWith(" (process " + ProcessHandle.current().pid() + ") has it")));
        }
        await().atMost(TIMEOUT).until(() -> local.proxy.closedPorts().isEmpty());
    }

    @Test
    void theIpv4WildcardOpensNoIpv6Address() throws Exception {
        InetAddress ipv6 = InetAddress.ofLiteral("::1");
        assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null, "no IPv6");
        for (ProxyPath path : proxyPaths().subList(1, 3)) {
            IngressPort ipv4 = path.port().toBuilder().setOnlyAt("0.0.0.0").build();
            local.publish(route(ipv4, local.addTask("a" + ipv4.getPublishedPort(), server("a").address())));

            assertThat(request(connect(path.port()), "hello")).isEqualTo("a: hello");
            assertThatExceptionOfType(ConnectException.class)
                    .isThrownBy(() -> new Socket(ipv6, ipv4.getPublishedPort()).close());
        }
    }

    @Test
    void reportsABindAddressThatTheHostLacks() {
        local.applyRoute(route(port.toBuilder().setOnlyAt("no-such-link").build())).join();

        await().atMost(TIMEOUT).until(local.proxy::missingPortAddresses, List.of("no-such-link")::equals);
        assertThat(local.proxy.closedPorts()).isEmpty();
    }
}
