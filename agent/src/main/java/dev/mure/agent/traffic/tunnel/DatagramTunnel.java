package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.Datagram;
import dev.mure.agent.traffic.datagrams.FlowEndpoint;
import dev.mure.agent.traffic.datagrams.RemoteFlowEndpoint;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The client side of a tunnel connection that carries the UDP flows to one port of a task. Must be used on its event
 * loop.
 */
final class DatagramTunnel extends ChannelInboundHandlerAdapter {

    private final Channel channel;
    private final Map<Integer, FlowEndpoint> clients = new HashMap<>();
    private int lastFlowId;

    private DatagramTunnel(Channel channel) {
        this.channel = channel;
    }

    /** Takes over a connection on which the other agent has accepted a datagram request. */
    static DatagramTunnel attach(Channel channel) {
        DatagramTunnel tunnel = new DatagramTunnel(channel);
        Datagram.prepareTunnel(channel);
        channel.pipeline().addLast(tunnel);
        channel.config().setAutoRead(true);
        return tunnel;
    }

    Channel channel() {
        return channel;
    }

    /** Opens a new flow and returns its remote endpoint. */
    FlowEndpoint openFlow(FlowEndpoint client) {
        int flowId = ++lastFlowId;
        clients.put(flowId, client);
        return new RemoteFlowEndpoint(channel, flowId, () -> closeFlow(flowId));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof Datagram(int flow, ByteBuf content) && clients.containsKey(flow)) {
            clients.get(flow).send(content);
        } else {
            ReferenceCountUtil.release(message instanceof Datagram unmatched ? unmatched.content() : message);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        List.copyOf(clients.values()).forEach(FlowEndpoint::onPeerClosed);
    }

    private void closeFlow(int flow) {
        clients.remove(flow);
        if (clients.isEmpty()) {
            ProxyChannels.close(channel);
        }
    }
}
