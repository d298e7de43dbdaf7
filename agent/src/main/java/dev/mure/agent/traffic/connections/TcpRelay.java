package dev.mure.agent.traffic.connections;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;

/**
 * Passes on what two connections say to each other, until both have said all: each as fast as the other one listens. When one breaks off, the
 * other one is broken off as well, so that nobody takes half of something for the whole. Both belong to one event loop, on which all of this
 * happens.
 */
public final class TcpRelay {

    private final Channel one;
    private final Channel other;
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private int speaking = 2;

    private TcpRelay(Channel one, Channel other) {
        this.one = one;
        this.other = other;
    }

    /**
     * Begins. Neither connection may have been read from in vain before.
     *
     * @return done when both have said all, and are left open; failed when they were broken off
     */
    public static CompletableFuture<Void> between(Channel one, Channel other) {
        TcpRelay relay = new TcpRelay(one, other);
        one.pipeline().addLast(relay.new Side(other));
        other.pipeline().addLast(relay.new Side(one));
        if (one.isActive() && other.isActive()) {
            one.config().setAutoRead(other.isWritable());
            other.config().setAutoRead(one.isWritable());
        } else {
            relay.breakOff(new ClosedChannelException());
        }
        return relay.end;
    }

    private void saidAll(ChannelFuture passedOn) {
        if (!passedOn.isSuccess()) {
            breakOff(passedOn.cause());
        } else if (--speaking == 0 && !end.isDone()) {
            one.pipeline().remove(Side.class);
            other.pipeline().remove(Side.class);
            end.complete(null);
        }
    }

    private void breakOff(Throwable why) {
        if (!end.isDone()) {
            end.completeExceptionally(why);
            ProxyChannels.reset(one);
            ProxyChannels.reset(other);
        }
    }

    /** Hears what one of them says. */
    private final class Side extends ChannelInboundHandlerAdapter {

        private final Channel listener;

        Side(Channel listener) {
            this.listener = listener;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message == HalfClose.END) {
                HalfClose end = speaking == 1 ? HalfClose.LAST : HalfClose.END;
                var _ = listener.writeAndFlush(end).addListener((ChannelFuture passedOn) -> saidAll(passedOn));
            } else {
                var _ = listener.write(message);
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            listener.flush();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            listener.config().setAutoRead(context.channel().isWritable());
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            breakOff(new ClosedChannelException());
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            breakOff(cause);
        }
    }
}
