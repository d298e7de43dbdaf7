package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;

import dev.mure.v1.PassageAnswer;
import dev.mure.v1.PassageRequest;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A connection to another agent's tunnel server, which carries one proxied connection at a time and is then reused.
 * Must be used on its event loop.
 */
public final class TunnelConnection extends ChannelInboundHandlerAdapter {

    private final Channel channel;
    private final Consumer<TunnelConnection> whenFree;
    private Optional<CompletableFuture<Void>> question = Optional.empty();
    private boolean through;
    /** True if this side has finished the proxied connection. */
    private boolean left;
    /** True if the other agent has finished the proxied connection. */
    private boolean released;

    /**
     * @param onIdle called each time the connection becomes available for another request
     */
    TunnelConnection(Channel channel, Consumer<TunnelConnection> whenFree) {
        this.channel = channel;
        this.whenFree = whenFree;
    }

    Channel channel() {
        return channel;
    }

    /**
     * Requests a connection to a task. When the future completes, the channel is connected to the task. Fails with the
     * other agent's reason for a rejection.
     */
    CompletableFuture<Void> ask(PassageRequest request) {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        if (channel.isActive()) {
            question = Optional.of(answer);
            var _ = channel.writeAndFlush(request);
        } else {
            answer.completeExceptionally(new IOException("its agent has ended the connection"));
        }
        return answer;
    }

    /** Releases the tunnel after both sides of the proxied connection have half-closed. */
    void leave() {
        left = true;
        channel.config().setAutoRead(true); // To receive the peer's release, and later its close.
        beFree();
    }

    private void beFree() {
        if (left && released) {
            through = false;
            left = false;
            released = false;
            whenFree.accept(this);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof PassageAnswer answer && question.isPresent()) {
            hear(answer, question.get());
        } else if (message instanceof PassageAnswer && through) {
            released = true;
            channel.pipeline().get(TunnelFrameDecoder.class).beginAnew();
            beFree();
        } else if (through) {
            context.fireChannelRead(message);
        } else {
            ReferenceCountUtil.release(message);
            ProxyChannels.close(channel);
        }
    }

    private void hear(PassageAnswer answer, CompletableFuture<Void> asked) {
        question = Optional.empty();
        if (answer.getRefusal().isEmpty()) {
            through = true;
            asked.complete(null);
        } else {
            channel.pipeline().get(TunnelFrameDecoder.class).beginAnew();
            asked.completeExceptionally(new IOException(answer.getRefusal()));
            whenFree.accept(this);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        question.ifPresent(asked -> asked.completeExceptionally(new IOException("its agent ended the connection")));
        context.fireChannelInactive();
    }
}
