package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;

/**
 * One end of a UDP flow, either the client or the task, as seen by the proxy. Must be used on the flow's event loop.
 */
public interface FlowEndpoint {

    /** Sends a datagram to this endpoint and releases the buffer. */
    void send(ByteBuf datagram);

    /** Signals that the other side of the flow has closed: it neither receives nor sends any more. Idempotent. */
    void onPeerClosed();
}
