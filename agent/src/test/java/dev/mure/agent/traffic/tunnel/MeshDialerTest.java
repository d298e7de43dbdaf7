package dev.mure.agent.traffic.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests {@link MeshDialer} on a mesh of loopback addresses. */
class MeshDialerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final RouteTarget TASK = RouteTarget.newBuilder().setTaskId("t").setNodeId("there").build();

    private final MultiThreadIoEventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

    @AfterEach
    void close() throws Exception {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).get();
    }

    private CompletableFuture<Channel> connect(String localNodeId, IngressPort.Builder port) {
        Mesh mesh = Mesh.newBuilder().setSubnet("127.90.0.0/24")
                .addNodes(MeshNode.newBuilder().setNodeId("here").setNumber(1))
                .addNodes(MeshNode.newBuilder().setNodeId("there").setNumber(2)).build();
        Route route =
                Route.newBuilder().setServiceId("web").addPorts(port.setTargetPort(80)).addDisconnected(TASK).build();
        EventLoop loop = loops.next();
        MeshDialer dialer = new MeshDialer(localNodeId, () -> new RouteTable(Map.of("web", route), Set.of(), mesh));
        return CompletableFuture.runAsync(() -> {}, loop).thenCompose(_ -> dialer.connect(loop, TASK, 80));
    }

    @Test
    void dialsTheKernelOfANodeWithoutAnAgentThroughTheMesh() throws Exception {
        try (ServerSocket kernel = new ServerSocket(0, 9, InetAddress.ofLiteral("127.90.0.2"))) {
            IngressPort.Builder port = IngressPort.newBuilder().setPublishedPort(kernel.getLocalPort());
            assertThat(connect("here", port)).succeedsWithin(TIMEOUT)
                    .satisfies(channel -> assertThat(channel.localAddress().toString()).startsWith("/127.90.0.1:"));
            assertThat(connect("a node outside of it", port)).failsWithin(TIMEOUT);
            assertThat(connect("here", port.clone().setOnlyAt("eth0"))).as("not open in the mesh").failsWithin(TIMEOUT);
        }
        assertThat(connect("here", IngressPort.newBuilder().setPublishedPort(1))).failsWithin(TIMEOUT);
    }
}
