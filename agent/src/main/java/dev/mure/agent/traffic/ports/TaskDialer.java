package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.tunnel.DatagramTunnelPool;
import dev.mure.agent.traffic.tunnel.TunnelConnection;
import dev.mure.agent.traffic.tunnel.MeshDialer;
import dev.mure.agent.traffic.tunnel.TunnelDialer;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;
import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.ConnectException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects to tasks on any node. Futures complete on the given event loop. */
public final class TaskDialer implements TcpProxy.Calls {

    private final String nodeId;
    private final LocalTaskDialer tasks;
    private final TunnelDialer agents;
    private final MeshDialer past;
    private final DatagramTunnelPool lines;

    public TaskDialer(String nodeId, LocalTaskDialer tasks, TunnelDialer agents, MeshDialer past) {
        this.nodeId = nodeId;
        this.tasks = tasks;
        this.agents = agents;
        this.past = past;
        lines = new DatagramTunnelPool(agents);
    }

    @Override
    public CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port) {
        EventLoop loop = client.eventLoop();
        if (isOwn(target)) {
            return tasks.connect(loop, target.getTaskId(), port);
        }
        if (target.getTrafficAddress().isEmpty()) {
            return past.connect(loop, target, port);
        }
        CompletableFuture<Channel> connection = new CompletableFuture<>();
        var _ = agents.connect(loop, target, port).whenComplete((reached, failure) -> {
            // Fall back to the mesh only if the agent is down: an agent that rejected the request is up, and would
            // receive the connection again.
            if (failure instanceof ConnectException) {
                var _ = past.connect(loop, target, port)
                        .whenComplete(
                                (other, nothing) -> complete(connection, other, nothing == null ? null : failure));
            } else {
                complete(connection, reached, failure);
            }
        });
        return connection;
    }

    private static void complete(CompletableFuture<Channel> connection, Channel reached, @Nullable Throwable failure) {
        if (failure == null) {
            if (!connection.complete(reached)) {
                ProxyChannels.close(reached);
            }
        } else {
            connection.completeExceptionally(failure);
        }
    }

    @Override
    public void giveBack(RouteTarget target, Channel channel) {
        if (isOwn(target) || channel.pipeline().get(TunnelConnection.class) == null) {
            ProxyChannels.close(channel);
        } else {
            TunnelDialer.giveBack(channel);
        }
    }

    /** Opens the task's end of a UDP flow, which forwards the task's replies to {@code client}. */
    CompletableFuture<FlowEndpoint> begin(EventLoop loop, RouteTarget target, int port, FlowEndpoint client) {
        return isOwn(target)
                ? tasks.begin(loop, target.getTaskId(), port, client)
                : lines.begin(loop, target, port, client);
    }

    private boolean isOwn(RouteTarget target) {
        return target.getNodeId().equals(nodeId);
    }
}
