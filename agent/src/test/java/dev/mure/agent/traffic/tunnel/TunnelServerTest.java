package dev.mure.agent.traffic.tunnel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.traffic.IngressProxy;
import dev.mure.agent.traffic.TestNodes;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.TestServer;
import dev.mure.agent.traffic.connections.HalfClose;
import dev.mure.agent.traffic.connections.IdleTracker;
import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.agent.traffic.ports.HttpPorts;
import dev.mure.agent.traffic.ports.LocalAddresses;
import dev.mure.node.NodeAddress;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import java.net.Inet6Address;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which peers an agent's tunnel server admits, and what they can reach. */
@Timeout(60)
class TunnelServerTest {

    private final TestNodes cluster = new TestNodes();
    private final MultiThreadIoEventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoop loop = loops.next();
    private TestNode node;
    private TestServer server;
    private RouteTarget task;

    @BeforeEach
    void startNode() throws Exception {
        node = cluster.node("node");
        server = TestServer.named("a");
        task = node.addTask("a", server.address());
    }

    @AfterEach
    void close() throws Exception {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).get();
        server.close();
        cluster.close();
    }

    @Test
    void nodesOfTheClusterReachItsTasksAtTheirPublishedPorts() throws Exception {
        assertThat(connect(cluster.tls("other"), task, 80)).succeedsWithin(Duration.ofSeconds(10));
    }

    @Test
    void rejectsAnUnpublishedPort() {
        assertThat(rejectionReason(cluster.tls("other"), task, 22))
                .isEqualTo("no task a with a published port 22 runs here");
    }

    @Test
    void rejectsATaskOfAnotherNode() {
        assertThat(rejectionReason(cluster.tls("other"), task.toBuilder().setTaskId("b").build(), 80))
                .isEqualTo("no task b with a published port 80 runs here");
    }

    @Test
    void rejectsANodeOfAnotherCluster() {
        assertThat(rejectionReason(new TestNodes().tls("other"), task, 80)).contains("not issued by this cluster");
    }

    @Test
    void rejectsARemovedNode() {
        node.routes.accept(Routes.newBuilder().addRemovedNodeIds("other").build());
        assertThat(rejectionReason(cluster.tls("other"), task, 80))
                .isEqualTo("node other was removed from the cluster");
        assertThat(connect(cluster.tls("third"), task, 80)).succeedsWithin(Duration.ofSeconds(10));
    }

    /** Another node may have taken over the address. */
    @Test
    void rejectsAServerWithAnUnexpectedNodeId() {
        assertThat(rejectionReason(cluster.tls("other"), task.toBuilder().setNodeId("gone").build(), 80))
                .isEqualTo("node node answers at " + task.getTrafficAddress());
    }

    @Test
    void rejectsAClientWithoutACertificate() throws Exception {
        SSLContext context = SSLContext.getInstance(NodeTls.PROTOCOL);
        context.init(null,
                new TrustManager[]{cluster.tls("x").trustManager(Set.of(NodeRole.values()))},
                new SecureRandom());
        NodeAddress address = NodeAddress.parse(task.getTrafficAddress()).orElseThrow();
        try (SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(address.host(), address.port())) {
            assertThat(catchThrowable(() -> {
                socket.startHandshake();
                socket.getInputStream().read();
            })).hasMessageContaining("certificate_required");
        }
    }

    @Test
    void closesAPlaintextConnection() throws Exception {
        NodeAddress address = NodeAddress.parse(task.getTrafficAddress()).orElseThrow();
        try (Socket socket = new Socket(address.host(), address.port())) {
            socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(100);
        }
    }

    @Test
    void listensOnAnIpv6Address() throws Exception {
        assumeTrue(LocalAddresses.of("lo").stream().anyMatch(Inet6Address.class::isInstance), "the host has no IPv6");
        NodeTls tls = cluster.tls("six");
        LocalTaskDialer tasks = new LocalTaskDialer((id, _, _) -> Optional.of(new ContainerRef(id, id)),
                (_, _, _) -> Optional.of(server.address()), _ -> Optional.empty(), _ -> Set.of());
        try (IngressProxy proxy =
                new IngressProxy("six", tls, tasks, new TunnelOptions(Optional.of("::1"), Optional.empty(),
                        Optional.empty()), HttpPorts.STANDARD, List::of, TransparentReturnPath.NONE,
                        new ListeningSockets())) {
            proxy.start();
            assertThat(proxy.tunnelAddress()).startsWith("[::1]:");
            RouteTarget target = task.toBuilder().setNodeId("six").setTrafficAddress(proxy.tunnelAddress()).build();
            assertThat(connect(cluster.tls("other"), target, 80)).succeedsWithin(Duration.ofSeconds(10));
        }
    }

    /** A TLS handshake per proxied connection would cost more CPU time than most of the proxied traffic. */
    @Test
    void reusesATunnelForSuccessiveConnections() throws Exception {
        TunnelDialer dialer = new TunnelDialer(TunnelTls.client(cluster.tls("other")), _ -> false);
        Channel first = connect(dialer, task, 80).get();
        assertThat(connect(dialer, task, 80).get()).isNotSameAs(first);
        loop.submit(() -> {
            var _ = first.writeAndFlush(HalfClose.END); // As the relay does; the task then closes its side too.
            first.config().setAutoRead(false);
            TunnelDialer.release(first);
        }).get();
        await().untilAsserted(() -> assertThat(connect(dialer, task, 80).get()).isSameAs(first));
    }

    @Test
    void shutdownWaitsForAdmittedConnections() throws Exception {
        CompletableFuture<Void> shutdown = new CompletableFuture<>();
        node.onTaskLookup = () -> Thread.ofVirtual().start(() -> {
            try {
                node.proxy.stopAccepting(Duration.ofSeconds(50));
                node.proxy.awaitDrained(Duration.ofSeconds(50));
                shutdown.complete(null);
            } catch (InterruptedException e) {
                shutdown.completeExceptionally(e);
            }
        });
        Channel connection = connect(cluster.tls("other"), task, 80).get();
        assertThat(shutdown).isNotDone();
        connection.close().await();
        assertThat(shutdown).succeedsWithin(Duration.ofSeconds(10));
    }

    /** The node's next agent takes over the tunnel port, and other agents must reconnect to it. */
    @Test
    void shutdownClosesIdleTunnels() throws Exception {
        TunnelDialer dialer = new TunnelDialer(TunnelTls.client(cluster.tls("other")), _ -> false);
        Channel used = connect(dialer, task, 80).get();
        Channel idle = connect(dialer, task, 80).get();
        loop.submit(() -> {
            var _ = idle.writeAndFlush(HalfClose.END);
            idle.config().setAutoRead(false);
            TunnelDialer.release(idle);
        }).get();
        node.proxy.stopAccepting(Duration.ofSeconds(10));
        assertThat(idle.closeFuture().await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(used.isActive()).isTrue();
    }

    @Test
    void evictsTheLongestIdleConnection() {
        IdleTracker<EmbeddedChannel> tracker = new IdleTracker<>(2);
        EmbeddedChannel first = new EmbeddedChannel();
        EmbeddedChannel second = new EmbeddedChannel();
        assertThat(tracker.touch(first)).isEmpty();
        assertThat(tracker.touch(second)).isEmpty();
        assertThat(tracker.touch(new EmbeddedChannel())).contains(first);
        tracker.remove(second);
        assertThat(tracker.touch(first)).isEmpty();
    }

    private String rejectionReason(NodeTls tls, RouteTarget target, int port) {
        try {
            return "let in: " + connect(tls, target, port).get();
        } catch (ExecutionException e) {
            return String.valueOf(Objects.requireNonNull(e.getCause()).getMessage());
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private CompletableFuture<Channel> connect(NodeTls tls, RouteTarget target, int port) {
        return connect(new TunnelDialer(TunnelTls.client(tls), _ -> false), target, port);
    }

    private CompletableFuture<Channel> connect(TunnelDialer dialer, RouteTarget target, int port) {
        return CompletableFuture.runAsync(() -> {}, loop).thenCompose(_ -> dialer.connect(loop, target, port));
    }
}
