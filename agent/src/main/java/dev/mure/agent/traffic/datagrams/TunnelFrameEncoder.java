package dev.mure.agent.traffic.datagrams;

import com.google.protobuf.MessageLite;
import dev.mure.agent.traffic.connections.HalfClose;
import dev.mure.agent.traffic.connections.TunnelNotice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/** Encodes the frames that {@link TunnelFrameDecoder} decodes. */
public final class TunnelFrameEncoder extends ChannelOutboundHandlerAdapter {

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        switch (message) {
            case HalfClose _ -> {
                var _ = context.write(lengthPrefix(context, 0), promise);
            }
            case TunnelNotice _ -> {
                var _ = context.write(lengthPrefix(context, TunnelFrameDecoder.SHUTDOWN_NOTICE), promise);
            }
            case Datagram(int flow, ByteBuf content) -> {
                var _ = context
                        .write(lengthPrefix(context, Datagram.HEADER_BYTES + content.readableBytes()).writeInt(flow));
                var _ = context.write(content, promise);
            }
            case MessageLite controlMessage -> {
                var _ = context.write(lengthPrefix(context, controlMessage.getSerializedSize()));
                var _ = context.write(Unpooled.wrappedBuffer(controlMessage.toByteArray()), promise);
            }
            case ByteBuf bytes -> {
                if (bytes.isReadable()) { // An empty frame would signal a half-close.
                    var _ = context.write(lengthPrefix(context, bytes.readableBytes()));
                }
                var _ = context.write(bytes, promise);
            }
            default -> {
                var _ = context.write(message, promise);
            }
        }
    }

    private static ByteBuf lengthPrefix(ChannelHandlerContext context, int bytes) {
        return context.alloc().buffer(2 * Integer.BYTES).writeInt(bytes);
    }
}
