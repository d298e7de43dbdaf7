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

/** A connection to another agent's door, which serves one passage after the other. Used on its event loop. */
public final class TunnelConnection extends ChannelInboundHandlerAdapter {

    private final Channel channel;
    private final Consumer<TunnelConnection> whenFree;
    private Optional<CompletableFuture<Void>> question = Optional.empty();
    private boolean through;
    /** The passage has ended for us. */
    private boolean left;
    /** It has for the other agent. */
    private boolean released;

    /** @param whenFree told each time that another passage may be asked for */
    TunnelConnection(Channel channel, Consumer<TunnelConnection> whenFree) {
        this.channel = channel;
        this.whenFree = whenFree;
    }

    Channel channel() {
        return channel;
    }

    /** Asks for a passage: when it is granted, the channel leads to the task. Fails with the other agent's reason. */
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

    /** Both sides of the passage have said all. */
    void leave() {
        left = true;
        channel.config().setAutoRead(true); // To hear that it is free, and later when it is closed.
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
