package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.ReferenceCountUtil;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The task's side of an exchange: an HTTP/1 connection or an HTTP/2 stream. Runs on its event loop. */
abstract class Upstream extends ChannelInboundHandlerAdapter {
    private final HttpBudget budget;
    private @Nullable ProxyExchange exchange;
    private boolean writeFailed;

    Upstream(HttpBudget budget) {
        this.budget = budget;
    }

    abstract Channel channel();

    /** Tells why the exchange has ended without a response. */
    abstract RetryRule.Failure failure();

    /** True if a write that has failed in this way is followed by the task's remaining data, and then by the end. */
    abstract boolean isReadableAfter(Throwable writeFailure);

    /** Gives the connection back for other requests. */
    abstract void release();

    /** Ends the connection normally. */
    abstract void finish();

    /** Ends the connection in the middle of an exchange. */
    abstract void abort();

    /** Exchanges raw bytes from now on, after an upgrade. */
    abstract void switchToRawBytes();

    /** Half-closes an upgraded connection. */
    abstract void endOutput();

    /** Aborts with a reset, which frees the task's socket even if the task never reads from it. */
    final void reset() {
        ProxyChannels.reset(channel());
        abort();
    }

    final void attach(ProxyExchange next) {
        exchange = next;
    }

    final void detach() {
        exchange = null;
    }

    /** True if the task can take more, or takes nothing any more, so that the rest of the request is discarded. */
    final boolean isWritable() {
        return writeFailed || channel().isWritable();
    }

    final boolean hasWriteFailed() {
        return writeFailed;
    }

    /** A failure is reported later, because the exchange may be in the middle of a step. */
    final void write(Object message) {
        if (writeFailed) {
            ReferenceCountUtil.release(message);
            return;
        }
        ProxyExchange writer = exchange;
        var _ = channel().write(message).addListener(written -> {
            if (!written.isSuccess() && !writeFailed) {
                writeFailed = true;
                channel().eventLoop().execute(() -> onWriteFailed(writer, written.cause()));
            }
        });
    }

    private void onWriteFailed(@Nullable ProxyExchange writer, Throwable cause) {
        if (writer == null || !writer.equals(exchange)) {
            return;
        }
        if (channel().isActive() && isReadableAfter(cause)) {
            writer.flushRequest(); // The task may have responded early, and that response has yet to be read.
        } else {
            onClosed();
        }
    }

    /** Handles the end of the connection, or an error on it. */
    final void onClosed() {
        if (exchange == null) {
            abort();
        } else {
            exchange.onUpstreamClosed();
        }
    }

    /** Handles the task's half-close during an exchange. */
    final void onEnded() {
        Objects.requireNonNull(exchange).onUpstreamEnded();
    }

    final boolean isAttached() {
        return exchange != null;
    }

    final boolean isAttachedToHeadRequest() {
        return exchange != null && exchange.request().method().equals(HttpMethod.HEAD);
    }

    @Override
    public final void channelRead(ChannelHandlerContext context, Object message) {
        if (exchange != null && budget.hasBufferSpace()) {
            exchange.onResponsePart(message);
            return;
        }
        ReferenceCountUtil.release(message);
        if (exchange == null) {
            onUnsolicitedData();
        } else {
            exchange.fail(HttpResponseStatus.SERVICE_UNAVAILABLE);
        }
    }

    /** Handles data that belongs to no exchange. */
    abstract void onUnsolicitedData();

    @Override
    public final void channelReadComplete(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.flushResponse();
        }
    }

    @Override
    public final void channelWritabilityChanged(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.flushRequest();
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext context) {
        onClosed();
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        onClosed();
    }
}
