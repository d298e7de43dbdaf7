package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.datagrams.FlowEndpoint;

import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Shares datagram tunnels to other agents: one per task port and event loop, open as long as it has flows. */
public final class DatagramTunnelPool {

    private record Way(EventLoop loop, String taskId, int port) {}

    private final TunnelDialer agents;
    private final Map<Way, CompletableFuture<DatagramTunnel>> lines = new ConcurrentHashMap<>();

    public DatagramTunnelPool(TunnelDialer agents) {
        this.agents = agents;
    }

    /** Opens the task's end of a flow. Must be called on the given event loop. */
    public CompletableFuture<FlowEndpoint> begin(EventLoop loop, RouteTarget target, int port, FlowEndpoint client) {
        Way way = new Way(loop, target.getTaskId(), port);
        CompletableFuture<DatagramTunnel> line = lines.get(way);
        if (line == null) {
            line = agents.connectForDatagrams(loop, target, port).thenApply(DatagramTunnel::on);
            CompletableFuture<DatagramTunnel> opened = line;
            lines.put(way, opened);
            var _ = opened.whenComplete((made, failure) -> {
                if (failure == null) {
                    Channel channel = made.channel();
                    var _ = channel.closeFuture().addListener(_ -> lines.remove(way, opened));
                } else {
                    lines.remove(way, opened);
                }
            });
        }
        return line.thenApply(open -> open.begin(client));
    }
}
