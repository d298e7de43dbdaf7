package dev.mure.agent.traffic.datagrams;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.WriteBufferWaterMark;

/**
 * A datagram of a UDP flow, as tunnelled between agents.
 *
 * @param flow the flow's id on the tunnel connection
 */
public record Datagram(int flow, ByteBuf content) {

    /** The size of the frame header (the flow id) that precedes the payload. */
    static final int HEADER_BYTES = Integer.BYTES;
    static final int MAX_BYTES = 0xFFFF;
    /** Holds the bursts that flows have buffered while the tunnel opened, which a new connection cannot send at once. */
    private static final WriteBufferWaterMark TUNNEL_QUEUE = new WriteBufferWaterMark(960 << 10, 1 << 20);

    /** Makes a tunnel connection carry datagrams from now on. */
    public static void prepareTunnel(Channel channel) {
        channel.pipeline().get(TunnelFrameDecoder.class).expectDatagrams();
        channel.config().setWriteBufferWaterMark(TUNNEL_QUEUE);
    }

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
