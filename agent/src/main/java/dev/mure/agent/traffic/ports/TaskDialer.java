package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TunnelNotice;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;
import dev.mure.agent.traffic.tunnel.DatagramTunnelPool;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.agent.traffic.tunnel.MeshDialer;
import dev.mure.agent.traffic.tunnel.TaskRefusedException;
import dev.mure.agent.traffic.tunnel.TunnelConnection;
import dev.mure.agent.traffic.tunnel.TunnelDialer;
import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.ConnectException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects to tasks on any node. Futures complete on the given event loop. */
public final class TaskDialer implements TcpProxy.Dialer {

    private final String nodeId;
    private final LocalTaskDialer localDialer;
    private final TunnelDialer tunnelDialer;
    private final MeshDialer meshDialer;
    private final DatagramTunnelPool datagramTunnels;
    private final RemoteConnections remoteConnections;

    public TaskDialer(String nodeId, LocalTaskDialer localDialer, TunnelDialer tunnelDialer, MeshDialer meshDialer,
            RemoteConnections remoteConnections) {
        this.remoteConnections = remoteConnections;
        this.nodeId = nodeId;
        this.localDialer = localDialer;
        this.tunnelDialer = tunnelDialer;
        this.meshDialer = meshDialer;
        datagramTunnels = new DatagramTunnelPool(tunnelDialer);
    }

    @Override
    public CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port) {
        return connect(client.eventLoop(), target, port, false);
    }

    /** Connects for HTTP requests. The channel may deliver a {@link TunnelNotice}. */
    public CompletableFuture<Channel> connectForRequests(EventLoop loop, RouteTarget target, int port) {
        return connect(loop, target, port, true);
    }

    /** Has the machine of a remote task probed, and returns true if it is known to be dead. Does not block. */
    public boolean checkNode(RouteTarget target) {
        return !isLocal(target) && remoteConnections.checkNode(target);
    }

    /** Tests whether the task's agent can be reached, by opening a connection to the task. The future never fails. */
    public CompletableFuture<Boolean> isNodeReachable(EventLoop loop, RouteTarget target, int port) {
        if (isLocal(target)) {
            return CompletableFuture.completedFuture(true);
        }
        return connect(loop, target, port, false).handle((channel, failure) -> {
            if (failure != null) {
                return TaskRefusedException.isCauseOf(failure);
            }
            ProxyChannels.close(channel);
            return true;
        });
    }

    private CompletableFuture<Channel> connect(EventLoop loop, RouteTarget target, int port, boolean withNotices) {
        if (isLocal(target)) {
            return localDialer.connect(loop, target.getTaskId(), port);
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        var _ = connectRemotely(loop, target, port, withNotices).whenComplete((channel, failure) -> {
            if (failure == null) {
                remoteConnections.add(channel, target);
            } else if (!TaskRefusedException.isCauseOf(failure)) {
                remoteConnections.onConnectFailed(target);
            }
            complete(connection, channel, failure);
        });
        return connection;
    }

    private CompletableFuture<Channel> connectRemotely(EventLoop loop, RouteTarget target, int port,
            boolean withNotices) {
        if (target.getTrafficAddress().isEmpty()) {
            return meshDialer.connect(loop, target, port);
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        CompletableFuture<Channel> tunnel = withNotices
                ? tunnelDialer.connectWithNotices(loop, target, port)
                : tunnelDialer.connect(loop, target, port);
        var _ = tunnel.whenComplete((connected, failure) -> {
            // Fall back to the mesh only if the agent is down: an agent that rejected the request is up, and would
            // receive the connection again.
            if (failure instanceof ConnectException) {
                var _ = meshDialer.connect(loop, target, port)
                        .whenComplete(
                                (meshChannel, meshFailure) -> complete(connection, meshChannel,
                                        meshFailure == null ? null : failure));
            } else {
                complete(connection, connected, failure);
            }
        });
        return connection;
    }

    private static void complete(CompletableFuture<Channel> connection, Channel connected,
            @Nullable Throwable failure) {
        if (failure == null) {
            if (!connection.complete(connected)) {
                ProxyChannels.close(connected);
            }
        } else {
            connection.completeExceptionally(failure);
        }
    }

    @Override
    public void release(RouteTarget target, Channel channel) {
        if (isLocal(target) || channel.pipeline().get(TunnelConnection.class) == null) {
            ProxyChannels.close(channel);
        } else {
            remoteConnections.remove(channel);
            TunnelDialer.release(channel);
        }
    }

    /** Opens the task's end of a UDP flow, which forwards the task's replies to {@code client}. */
    CompletableFuture<FlowEndpoint> openFlow(EventLoop loop, RouteTarget target, int port, FlowEndpoint client) {
        return isLocal(target)
                ? localDialer.openFlow(loop, target.getTaskId(), port, client)
                : datagramTunnels.openFlow(loop, target, port, client);
    }

    private boolean isLocal(RouteTarget target) {
        return target.getNodeId().equals(nodeId);
    }
}
