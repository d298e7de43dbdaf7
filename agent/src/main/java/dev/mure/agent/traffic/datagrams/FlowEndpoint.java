package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;

/** The client or the task of a flow, for those who pass on its datagrams. Used on the flow's event loop. */
public interface FlowEndpoint {

    /** Takes one, and releases it. */
    void take(ByteBuf datagram);

    /** The other side takes no more, and has no more to say. Again is harmless. */
    void end();
}
