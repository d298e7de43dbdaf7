package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.routes.TargetPortLookup;
import dev.mure.agent.traffic.connections.HalfCloseHandler;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.SourcePorts;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.node.AddressRange;
import dev.mure.node.PortScopes;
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

    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    private record MeshPath(InetSocketAddress source, InetSocketAddress destination) {}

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
        Optional<MeshPath> path = findPath(target, port);
        if (path.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("no direct route to the task"));
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        // Bind to this node's mesh address: if the mesh is down the bind fails, so that nothing is sent unencrypted.
        SourcePorts.SYSTEM.connect(new Bootstrap().group(loop)
                .channel(NioSocketChannel.class)
                .localAddress(path.get().source)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .option(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(TcpKeepAlive.INSTANCE, new HalfCloseHandler());
                    }
                }), path.get().destination, connected -> {
                    if (connected.isSuccess()) {
                        connection.complete(connected.channel());
                    } else {
                        connection.completeExceptionally(connected.cause());
                    }
                });
        return connection;
    }

    private Optional<MeshPath> findPath(RouteTarget target, int port) {
        RouteTable table = routes.get();
        return meshAddress(table, nodeId).flatMap(source -> meshAddress(table, target.getNodeId())
                .flatMap(destination -> publishedPort(table, target, port)
                        .map(publishedNumber -> new MeshPath(new InetSocketAddress(source, 0),
                                new InetSocketAddress(destination, publishedNumber)))));
    }

    private static Optional<InetAddress> meshAddress(RouteTable table, String node) {
        return AddressRange.parse(table.mesh().getSubnet())
                .flatMap(mesh -> table.mesh().getNodesList().stream()
                        .filter(member -> member.getNodeId().equals(node))
                        .map(MeshNode::getNumber)
                        .map(mesh::address)
                        .map(InetAddress::ofLiteral)
                        .findFirst());
    }

    /** Returns a published TCP port of the task that nodes open on all their IPv4 addresses. */
    private static Optional<Integer> publishedPort(RouteTable table, RouteTarget target, int port) {
        return table.services().values().stream()
                .filter(route -> tasks(route).anyMatch(task -> task.getTaskId().equals(target.getTaskId())))
                .flatMap(route -> route.getPortsList().stream())
                .filter(ingress -> TargetPortLookup.of(target, ingress) == port
                        && ingress.getProtocol() != Protocol.UDP
                        && PortScopes.coversIpv4(ingress.getOnlyAt()) && !ingress.getClientAddressKept())
                .map(IngressPort::getPublishedPort)
                .findFirst();
    }

    private static Stream<RouteTarget> tasks(Route route) {
        return Stream.concat(route.getTargetsList().stream(), route.getDisconnectedList().stream());
    }
}
