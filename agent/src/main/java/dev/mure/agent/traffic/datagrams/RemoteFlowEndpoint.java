package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;

/**
 * A flow endpoint that is reached through a tunnel to another agent.
 *
 * @param flow the flow's id on the tunnel connection
 * @param onClose called when the local side of the flow has closed
 */
public record RemoteFlowEndpoint(Channel channel, int flow, Runnable onClose) implements FlowEndpoint {

    @Override
    public void send(ByteBuf datagram) {
        new Datagram(flow, datagram).sendOrDrop(channel);
    }

    @Override
    public void onPeerClosed() {
        onClose.run();
    }
}
