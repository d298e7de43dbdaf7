package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.HalfCloseHandler;
import dev.mure.agent.traffic.connections.SourcePorts;
import dev.mure.node.AddressRange;
import dev.mure.v1.IngressPort;
import dev.mure.v1.MeshNode;
import dev.mure.v1.PortConfig.Protocol;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Connects to tasks on nodes whose agent is not responding. Connects through the encrypted mesh, where the node's
 * kernel accepts connections to published ports in place of the agent.
 */
public final class MeshDialer {

    private static final int CONNECT_MILLIS = 1_000;

    private record Way(InetSocketAddress from, InetSocketAddress to) {}

    private final String nodeId;
    private final Supplier<RouteTable> routes;

    public MeshDialer(String nodeId, Supplier<RouteTable> routes) {
        this.nodeId = nodeId;
        this.routes = routes;
    }

    /**
     * Connects to a task. Nothing has been read from the returned channel. Fails immediately if the mesh has no path to
     * the task.
     */
    public CompletableFuture<Channel> connect(EventLoop loop, RouteTarget target, int port) {
        Optional<Way> way = way(target, port);
        if (way.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("no way past its agent"));
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        // Bind to this node's mesh address: if the mesh is down the bind fails, so that nothing is sent unencrypted.
        SourcePorts.OF_THIS_MACHINE.connect(new Bootstrap().group(loop)
                .channel(NioSocketChannel.class)
                .localAddress(way.get().from)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .option(ChannelOption.ALLOCATOR, ProxyChannels.BUFFERS)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(TcpKeepAlive.NOTICED, new HalfCloseHandler());
                    }
                }), way.get().to, connected -> {
                    if (connected.isSuccess()) {
                        connection.complete(connected.channel());
                    } else {
                        connection.completeExceptionally(connected.cause());
                    }
                });
        return connection;
    }

    private Optional<Way> way(RouteTarget target, int port) {
        RouteTable table = routes.get();
        return place(table, nodeId).flatMap(from -> place(table, target.getNodeId())
                .flatMap(to -> published(table, target, port).map(number -> new Way(new InetSocketAddress(from, 0),
                        new InetSocketAddress(to, number)))));
    }

    private static Optional<InetAddress> place(RouteTable table, String node) {
        return AddressRange.parse(table.mesh().getSubnet())
                .flatMap(mesh -> table.mesh().getNodesList().stream()
                        .filter(member -> member.getNodeId().equals(node))
                        .map(MeshNode::getNumber)
                        .map(mesh::address)
                        .map(InetAddress::ofLiteral)
                        .findFirst());
    }

    /** Returns a published TCP port of the task that nodes open on all their addresses. */
    private static Optional<Integer> published(RouteTable table, RouteTarget target, int port) {
        return table.services().values().stream()
                .filter(route -> tasks(route).anyMatch(task -> task.getTaskId().equals(target.getTaskId())))
                .flatMap(route -> route.getPortsList().stream())
                .filter(one -> one.getTargetPort() == port && one.getProtocol() != Protocol.UDP
                        && one.getOnlyAt().isEmpty() && !one.getClientAddressKept())
                .map(IngressPort::getPublishedPort)
                .findFirst();
    }

    private static Stream<RouteTarget> tasks(Route route) {
        return Stream.concat(route.getTargetsList().stream(), route.getAwayList().stream());
    }
}
