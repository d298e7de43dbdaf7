package dev.mure.agent.traffic.connections;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;

/**
 * Relays data between two channels, with backpressure, until both have half-closed. If one fails, the other is reset,
 * so that a truncated stream is not mistaken for a complete one. Both channels must belong to one event loop, on which
 * all methods run.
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
     * Starts relaying. No data from either channel may have been read and discarded before.
     *
     * @return a future that completes when both sides have half-closed, leaving the channels open, and fails if the
     *     channels were reset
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

    /** Forwards the inbound data of one channel to the other. */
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
