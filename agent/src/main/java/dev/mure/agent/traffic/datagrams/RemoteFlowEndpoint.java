package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;

/**
 * The end of a flow that another agent has.
 *
 * @param flow
 *            its number on the connection to that agent
 * @param whenOver
 *            told when this side has no more to say
 */
public record RemoteFlowEndpoint(Channel channel, int flow, Runnable whenOver) implements FlowEndpoint {

    @Override
    public void take(ByteBuf datagram) {
        new Datagram(flow, datagram).passOn(channel);
    }

    @Override
    public void end() {
        whenOver.run();
    }
}
