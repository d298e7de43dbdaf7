package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;

/**
 * A datagram of a UDP flow, as tunnelled between agents.
 *
 * @param flow the flow's id on the tunnel connection
 */
public record Datagram(int flow, ByteBuf content) {

    /** The size of the frame header (the flow id) that precedes the payload. */
    static final int HEADER_BYTES = Integer.BYTES;
    static final int MAX_BYTES = 0xFFFF;

    static boolean isValidLength(int frameBytes) {
        return frameBytes >= HEADER_BYTES && frameBytes <= HEADER_BYTES + MAX_BYTES;
    }

    /** Reads the next frame. */
    static Datagram read(ByteBuf in, int frameBytes) {
        return new Datagram(in.readInt(), in.readRetainedSlice(frameBytes - HEADER_BYTES));
    }

    /** Sends the datagram, or drops it if the other agent cannot keep up, as any network may. */
    void sendOrDrop(Channel channel) {
        if (channel.isWritable()) {
            var _ = channel.writeAndFlush(this);
        } else {
            content.release();
        }
    }
}
