package dev.mure.manager.api.grpc;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ServerCall;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Gives calls access to their connection, which gRPC's public API hides. It is the handler next to the socket, because
 * the handlers behind it close gracefully, and so wait for a client that may never read.
 */
final class GrpcConnection extends ChannelDuplexHandler {

    private static final Attributes.Key<GrpcConnection> KEY = Attributes.Key.create("mure-connection");

    /** More than pings and other control frames add up to. */
    private static final int PROGRESS_BYTES = 16 << 10;

    /** The number of open calls that {@link ReadCallLimit} counts. */
    final AtomicInteger reads = new AtomicInteger();

    private final ChannelHandler next;
    private volatile @Nullable ChannelHandlerContext context;
    private volatile long progressNanos = System.nanoTime();
    private long bytesSinceProgress;

    /** @param next negotiates the protocol */
    GrpcConnection(ChannelHandler next) {
        this.next = next;
    }

    static GrpcConnection of(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(KEY));
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        added.pipeline().addAfter(added.name(), null, next);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        ctx.fireUserEventTriggered(event instanceof ProtocolNegotiationEvent negotiation
                ? InternalProtocolNegotiationEvent.withAttributes(negotiation,
                        InternalProtocolNegotiationEvent.getAttributes(negotiation).toBuilder().set(KEY, this).build())
                : event);
    }

    /** HTTP/2 writes data only while the socket and the client's window accept it. */
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        bytesSinceProgress += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        if (bytesSinceProgress >= PROGRESS_BYTES) {
            bytesSinceProgress = 0;
            progressNanos = System.nanoTime();
        }
        var _ = ctx.write(message, promise);
    }

    /** Returns the {@link System#nanoTime} at which the client last accepted data. */
    long progressNanos() {
        return progressNanos;
    }

    /** Runs an action once the current call has ended, and its response is out of memory. */
    void afterCall(Runnable action) {
        Context.current().addListener(call -> {
            if (call.cancellationCause() == null) {
                action.run();
            } else {
                // The data of a cancelled call stays queued until the socket has accepted the reset.
                var _ = Objects.requireNonNull(context).writeAndFlush(Unpooled.EMPTY_BUFFER)
                        .addListener(_ -> action.run());
            }
        }, Runnable::run);
    }

    /** Closes the socket at once. */
    void disconnect() {
        var _ = Objects.requireNonNull(context).close();
    }
}
