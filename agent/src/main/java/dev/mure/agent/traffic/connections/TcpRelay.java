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

    private final Channel first;
    private final Channel second;
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private int openDirections = 2;

    private TcpRelay(Channel first, Channel second) {
        this.first = first;
        this.second = second;
    }

    /**
     * Starts relaying. No data from either channel may have been read and discarded before.
     *
     * @return a future that completes when both sides have half-closed, leaving the channels open, and fails if the
     *     channels were reset
     */
    public static CompletableFuture<Void> between(Channel first, Channel second) {
        TcpRelay relay = new TcpRelay(first, second);
        first.pipeline().addLast(relay.new Forwarder(second));
        second.pipeline().addLast(relay.new Forwarder(first));
        if (first.isActive() && second.isActive()) {
            first.config().setAutoRead(second.isWritable());
            second.config().setAutoRead(first.isWritable());
        } else {
            relay.abort(new ClosedChannelException());
        }
        return relay.end;
    }

    private void onHalfCloseWritten(ChannelFuture written) {
        if (!written.isSuccess()) {
            abort(written.cause());
        } else if (--openDirections == 0 && !end.isDone()) {
            first.pipeline().remove(Forwarder.class);
            second.pipeline().remove(Forwarder.class);
            end.complete(null);
        }
    }

    private void abort(Throwable cause) {
        if (!end.isDone()) {
            end.completeExceptionally(cause);
            ProxyChannels.reset(first);
            ProxyChannels.reset(second);
        }
    }

    /** Forwards the inbound data of one channel to the other. */
    private final class Forwarder extends ChannelInboundHandlerAdapter {

        private final Channel destination;

        Forwarder(Channel destination) {
            this.destination = destination;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message == HalfClose.END) {
                HalfClose end = openDirections == 1 ? HalfClose.LAST : HalfClose.END;
                var _ = destination.writeAndFlush(end)
                        .addListener((ChannelFuture written) -> onHalfCloseWritten(written));
            } else {
                var _ = destination.write(message);
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            destination.flush();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            destination.config().setAutoRead(context.channel().isWritable());
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            abort(new ClosedChannelException());
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            abort(cause);
        }
    }
}
