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

    private record TunnelKey(EventLoop loop, String taskId, int port) {}

    private final TunnelDialer tunnelDialer;
    private final Map<TunnelKey, CompletableFuture<DatagramTunnel>> tunnels = new ConcurrentHashMap<>();

    public DatagramTunnelPool(TunnelDialer tunnelDialer) {
        this.tunnelDialer = tunnelDialer;
    }

    /** Opens the task's end of a flow. Must be called on the given event loop. */
    public CompletableFuture<FlowEndpoint> openFlow(EventLoop loop, RouteTarget target, int port, FlowEndpoint client) {
        TunnelKey key = new TunnelKey(loop, target.getTaskId(), port);
        CompletableFuture<DatagramTunnel> tunnel = tunnels.get(key);
        if (tunnel == null) {
            tunnel = tunnelDialer.connectForDatagrams(loop, target, port).thenApply(DatagramTunnel::attach);
            CompletableFuture<DatagramTunnel> opened = tunnel;
            tunnels.put(key, opened);
            var _ = opened.whenComplete((connected, failure) -> {
                if (failure == null) {
                    Channel channel = connected.channel();
                    var _ = channel.closeFuture().addListener(_ -> tunnels.remove(key, opened));
                } else {
                    tunnels.remove(key, opened);
                }
            });
        }
        return tunnel.thenApply(connected -> connected.openFlow(client));
    }
}
