package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;
import dev.mure.v1.TunnelRequest;
import dev.mure.v1.TunnelResponse;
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
    private final Consumer<TunnelConnection> onIdle;
    private Optional<CompletableFuture<Void>> pendingRequest = Optional.empty();
    private boolean relaying;
    /** True if this side has finished the proxied connection. */
    private boolean releasedLocally;
    /** True if the other agent has finished the proxied connection. */
    private boolean releasedByPeer;

    /**
     * @param onIdle called each time the connection becomes available for another request
     */
    TunnelConnection(Channel channel, Consumer<TunnelConnection> onIdle) {
        this.channel = channel;
        this.onIdle = onIdle;
    }

    Channel channel() {
        return channel;
    }

    /**
     * Requests a connection to a task. When the future completes, the channel is connected to the task. Fails with the
     * other agent's reason for a rejection.
     */
    CompletableFuture<Void> sendRequest(TunnelRequest request) {
        CompletableFuture<Void> response = new CompletableFuture<>();
        if (channel.isActive()) {
            pendingRequest = Optional.of(response);
            var _ = channel.writeAndFlush(request);
        } else {
            response.completeExceptionally(new IOException("its agent has closed the connection"));
        }
        return response;
    }

    /** Releases the tunnel after both sides of the proxied connection have half-closed. */
    void release() {
        releasedLocally = true;
        channel.config().setAutoRead(true); // To receive the peer's release, and later its close.
        recycleIfReleased();
    }

    private void recycleIfReleased() {
        if (releasedLocally && releasedByPeer) {
            relaying = false;
            releasedLocally = false;
            releasedByPeer = false;
            onIdle.accept(this);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof TunnelResponse response && pendingRequest.isPresent()) {
            onResponse(response, pendingRequest.get());
        } else if (message instanceof TunnelResponse && relaying) {
            releasedByPeer = true;
            channel.pipeline().get(TunnelFrameDecoder.class).expectMessage();
            recycleIfReleased();
        } else if (relaying) {
            context.fireChannelRead(message);
        } else {
            ReferenceCountUtil.release(message);
            ProxyChannels.close(channel);
        }
    }

    private void onResponse(TunnelResponse response, CompletableFuture<Void> pending) {
        pendingRequest = Optional.empty();
        if (response.getRefusal().isEmpty()) {
            relaying = true;
            pending.complete(null);
        } else {
            channel.pipeline().get(TunnelFrameDecoder.class).expectMessage();
            pending.completeExceptionally(response.getRefusedByTask()
                    ? new TaskRefusedException(response.getRefusal())
                    : new IOException(response.getRefusal()));
            onIdle.accept(this);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        pendingRequest
                .ifPresent(
                        pending -> pending.completeExceptionally(new IOException("its agent closed the connection")));
        context.fireChannelInactive();
    }
}
