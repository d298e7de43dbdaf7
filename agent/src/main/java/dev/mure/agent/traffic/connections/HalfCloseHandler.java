package dev.mure.agent.traffic.connections;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;

/** Translates between the TCP half-close of a plain socket and a {@link HalfClose} message, in both directions. */
public final class HalfCloseHandler extends ChannelDuplexHandler {

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            context.fireChannelRead(HalfClose.END);
            context.fireChannelReadComplete();
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    /**
     * Suppresses reads after the end of the input: there is nothing to read, and the epoll transport fails on such a
     * read.
     */
    @Override
    public void read(ChannelHandlerContext context) {
        if (!((DuplexChannel) context.channel()).isInputShutdown()) {
            context.read();
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message == HalfClose.END) {
            // Shut down the output only after all earlier writes, which are still queued, have reached the socket.
            var _ = context.write(Unpooled.EMPTY_BUFFER)
                    .addListener(_ -> {
                        var _ = ((DuplexChannel) context.channel()).shutdownOutput(promise);
                    });
        } else if (message == HalfClose.LAST) {
            var _ = context.write(Unpooled.EMPTY_BUFFER, promise);
        } else {
            var _ = context.write(message, promise);
        }
    }
}
