package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.datagrams.FlowEndpoint;

import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Connections to other agents' doors for datagrams: one for each port of a task and event loop, while it has flows. */
public final class DatagramTunnelPool {

    private record Way(EventLoop loop, String taskId, int port) {}

    private final TunnelDialer agents;
    private final Map<Way, CompletableFuture<DatagramTunnel>> lines = new ConcurrentHashMap<>();

    public DatagramTunnelPool(TunnelDialer agents) {
        this.agents = agents;
    }

    /** The task's end of a flow. To be called on the loop. */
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
