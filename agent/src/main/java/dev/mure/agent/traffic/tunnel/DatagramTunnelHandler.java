package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.Datagram;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.datagrams.RemoteFlowEndpoint;
import dev.mure.agent.traffic.datagrams.UdpFlow;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The server side of a datagram tunnel: forwards another agent's flows to one port of a local task. Closes the
 * connection if the task refuses them. Must be used on its event loop.
 */
final class DatagramTunnelHandler extends ChannelInboundHandlerAdapter {

    private final Channel channel;
    private final LocalTaskDialer localDialer;
    private final String taskId;
    private final int port;
    private final FlowLimiter flowLimiter;
    private final BooleanSupplier isPeerBlocked;
    private final Map<Integer, UdpFlow> flows = new HashMap<>();

    /**
     * @param isPeerBlocked returns true if the other agent may not open any more flows
     */
    DatagramTunnelHandler(Channel channel, LocalTaskDialer localDialer, String taskId, int port,
            FlowLimiter flowLimiter,
            BooleanSupplier isPeerBlocked) {
        this.channel = channel;
        this.localDialer = localDialer;
        this.taskId = taskId;
        this.port = port;
        this.flowLimiter = flowLimiter;
        this.isPeerBlocked = isPeerBlocked;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!(message instanceof Datagram(int flowId, ByteBuf content))) {
            ReferenceCountUtil.release(message);
            ProxyChannels.close(channel);
            return;
        }
        UdpFlow flow = flows.get(flowId);
        if (flow == null && isPeerBlocked.getAsBoolean()) {
            content.release();
            ProxyChannels.close(channel);
            return;
        }
        if (flow == null) {
            flow = openFlow(flowId);
        }
        flow.sendToTask(content);
    }

    private UdpFlow openFlow(int flowId) {
        UdpFlow flow = new UdpFlow(channel.eventLoop(), flowLimiter,
                new RemoteFlowEndpoint(channel, flowId, () -> flows.remove(flowId)),
                () -> ProxyChannels.close(channel));
        flows.put(flowId, flow);
        var _ = localDialer.openFlow(channel.eventLoop(), taskId, port, flow).whenComplete((task, failure) -> {
            if (failure == null) {
                flow.attachTask(task);
            } else {
                flow.onPeerClosed();
            }
        });
        return flow;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        List.copyOf(flows.values()).forEach(UdpFlow::close);
    }
}
