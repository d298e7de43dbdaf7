package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.Datagram;
import dev.mure.agent.traffic.datagrams.UdpFlow;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.datagrams.RemoteFlowEndpoint;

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
    private final LocalTaskDialer tasks;
    private final String taskId;
    private final int port;
    private final FlowLimiter registry;
    private final BooleanSupplier shutOut;
    private final Map<Integer, UdpFlow> flows = new HashMap<>();

    /**
     * @param isPeerBlocked returns true if the other agent may not open any more flows
     */
    DatagramTunnelHandler(Channel channel, LocalTaskDialer tasks, String taskId, int port, FlowLimiter registry,
            BooleanSupplier shutOut) {
        this.channel = channel;
        this.tasks = tasks;
        this.taskId = taskId;
        this.port = port;
        this.registry = registry;
        this.shutOut = shutOut;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!(message instanceof Datagram(int number, ByteBuf content))) {
            ReferenceCountUtil.release(message);
            ProxyChannels.close(channel);
            return;
        }
        UdpFlow flow = flows.get(number);
        if (flow == null && shutOut.getAsBoolean()) {
            content.release();
            ProxyChannels.close(channel);
            return;
        }
        if (flow == null) {
            flow = begin(number);
        }
        flow.say(content);
    }

    private UdpFlow begin(int number) {
        UdpFlow flow = new UdpFlow(channel.eventLoop(), registry,
                new RemoteFlowEndpoint(channel, number, () -> flows.remove(number)), () -> ProxyChannels.close(channel));
        flows.put(number, flow);
        var _ = tasks.begin(channel.eventLoop(), taskId, port, flow).whenComplete((task, failure) -> {
            if (failure == null) {
                flow.reach(task);
            } else {
                flow.end();
            }
        });
        return flow;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        List.copyOf(flows.values()).forEach(UdpFlow::close);
    }
}
