package dev.mure.agent.traffic.connections;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;

/** Turns the end of a plain socket's stream into an {@link HalfClose}, and the other way round. */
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

    /** Behind the end there is nothing to read, and Linux' own interface fails when it is asked to. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (!((DuplexChannel) context.channel()).isInputShutdown()) {
            context.read();
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message == HalfClose.END) {
            // After all that was written before, of which the socket knows nothing yet.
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
