package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Serves the requests of an HTTP/1 connection, one after another. */
final class Http1Downstream extends Downstream {
    private final StrictRequestDecoder decoder;
    private final HttpResponseEncoder encoder = new HttpResponseEncoder() {
        @Override
        protected boolean isContentAlwaysEmpty(HttpResponse response) {
            return isHead() || super.isContentAlwaysEmpty(response);
        }
    };
    /** Pipelined requests that have not been started. */
    private final Deque<ProxyExchange> queued = new ArrayDeque<>(1);
    private @Nullable ProxyExchange current;
    /** The exchange whose request body is arriving. */
    private @Nullable ProxyExchange receiving;
    private boolean clientKeepsAlive;
    /** True if no further request is served. */
    private boolean closing;
    /** True while the rest of a request is discarded after its response. */
    private boolean lingering;
    private boolean aborting;
    private boolean awaitingRestOfHead;
    private boolean starting;
    private boolean raw;
    private boolean halfClosed;
    private boolean hasNewInput;
    /** The last time at which input had been handled, or at which reading resumed. */
    private long inputNanos;
    /** The write that ended the latest response. */
    private ChannelFuture responseWritten;

    private Http1Downstream(InboundConnection connection) {
        super(connection, connection.channel);
        decoder = new StrictRequestDecoder(connection);
        responseWritten = channel.newSucceededFuture();
    }

    static Http1Downstream install(InboundConnection connection) {
        Http1Downstream downstream = new Http1Downstream(connection);
        connection.channel.pipeline().addLast(downstream.decoder, downstream.encoder, downstream);
        connection.channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        downstream.awaitRequest();
        return downstream;
    }

    /** Leaves a connection from which nothing has been read to another protocol. */
    void uninstall() {
        timer.close();
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        channel.pipeline().remove(this).remove(encoder).remove(decoder);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        hasNewInput = true;
        if (message instanceof HttpRequest request) {
            onRequest(request);
            ReferenceCountUtil.release(message);
        } else if (message instanceof HttpContent content && receiving != null) {
            ProxyExchange exchange = receiving;
            receiving = content instanceof LastHttpContent ? null : exchange;
            exchange.onRequestContent(content);
        } else if (message instanceof ByteBuf bytes && current != null) {
            current.onRawBytes(bytes);
        } else {
            ReferenceCountUtil.release(message);
        }
    }

    private void onRequest(HttpRequest request) {
        awaitingRestOfHead = false;
        if (closing || !channel.isActive()) {
            return;
        }
        ProxyExchange exchange = new ProxyExchange(this, request);
        boolean waits = current != null || !queued.isEmpty();
        queued.add(exchange);
        receiving = exchange.isRequestComplete() ? null : exchange;
        if (waits && (!exchange.isAdmitted() || queued.size() > HttpLimits.PIPELINED_REQUESTS)) {
            closing = true;
            connection.reset();
        } else {
            startQueued();
        }
    }

    /** Waits for the client to read earlier responses first, so that they cannot pile up. */
    private void startQueued() {
        if (starting) {
            return; // An exchange has ended within start().
        }
        starting = true;
        while (current == null && !closing && !queued.isEmpty() && channel.isWritable()) {
            current = queued.remove();
            clientKeepsAlive = HttpUtil.isKeepAlive(current.request());
            resumeReading();
            if (halfClosed) {
                current.onClientHalfClosed();
            }
            current.start();
        }
        starting = false;
        if (!queued.isEmpty() && !closing) {
            channel.config().setAutoRead(false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (current != null) {
            current.flushRequest();
        } else if (lingering) {
            timer.restartAfter(responseWritten, HttpLimits.LINGER_TIMEOUT);
        } else if (!closing && !awaitingRestOfHead && decoder.hasPartialInput()) {
            awaitingRestOfHead = true;
            timer.restart(HttpLimits.HEAD_TIMEOUT);
        }
        if (hasNewInput) {
            hasNewInput = false;
            inputNanos = System.nanoTime();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (current != null) {
            current.onClientWritabilityChanged();
        } else {
            startQueued();
        }
    }

    @Override
    void setReading(boolean reading) {
        if (reading && queued.isEmpty()) {
            resumeReading();
        } else {
            channel.config().setAutoRead(false);
        }
    }

    private void resumeReading() {
        if (!channel.config().isAutoRead()) {
            inputNanos = System.nanoTime();
            channel.config().setAutoRead(true);
        }
    }

    private boolean isHead() {
        return current != null && current.request().method().equals(HttpMethod.HEAD);
    }

    @Override
    void prepareResponse(HttpResponse response) {
        ProxyExchange exchange = Objects.requireNonNull(current);
        boolean chunks = exchange.request().protocolVersion().equals(HttpVersion.HTTP_1_1);
        int status = response.status().code();
        boolean needsFraming = !isHead() && status != HttpResponseStatus.NO_CONTENT.code()
                && status != HttpResponseStatus.NOT_MODIFIED.code() && !HttpUtil.isContentLengthSet(response);
        response.setProtocolVersion(HttpVersion.HTTP_1_1).headers().remove(HttpHeaderNames.TRANSFER_ENCODING);
        if (needsFraming && chunks) {
            response.headers().set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
        }
        closing = !clientKeepsAlive || connection.proxy.isDraining() || (needsFraming && !chunks)
                || !exchange.isRequestComplete();
        if (closing || !chunks) {
            response.headers().set(HttpHeaderNames.CONNECTION,
                    closing ? HttpHeaderValues.CLOSE : HttpHeaderValues.KEEP_ALIVE);
        }
    }

    @Override
    void onResponseEnd(ChannelFuture written) {
        ProxyExchange ended = Objects.requireNonNull(current);
        current = null;
        ended.close();
        resumeReading();
        responseWritten = written;
        closing |= raw || (halfClosed && queued.isEmpty());
        if (!closing) {
            awaitRequest();
            startQueued();
            return;
        }
        timer.restartUntilStalled();
        var _ = written.addListener(_ -> {
            if (ended.isRequestComplete()) {
                ProxyChannels.close(channel);
            } else {
                linger();
            }
        });
    }

    /**
     * Signals the end, but reads on while the client sends: closing with unread data would send a reset that destroys
     * the response.
     */
    private void linger() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        var _ = tls == null ? ((DuplexChannel) channel).shutdownOutput() : tls.closeOutbound();
        lingering = true;
        timer.restartAfter(responseWritten, HttpLimits.LINGER_TIMEOUT);
    }

    private void awaitRequest() {
        timer.restartAfter(responseWritten,
                connection.proxy.isDraining() ? HttpLimits.DRAIN_GRACE : HttpLimits.IDLE_TIMEOUT);
    }

    @Override
    void switchToRawBytes() {
        raw = true;
        if (queued.isEmpty()) {
            channel.pipeline().remove(encoder).remove(decoder);
        } else {
            abort();
        }
    }

    @Override
    void abort() {
        closing = true;
        connection.reset();
    }

    @Override
    void abortAfterDelivery() {
        closing = true;
        resumeReading(); // The client may read only after it has finished writing.
        aborting = true;
        timer.restartAfter(channel.writeAndFlush(Unpooled.EMPTY_BUFFER), Duration.ZERO);
    }

    @Override
    void onTimeout() {
        if (aborting) {
            abort();
        } else if (current != null) {
            current.onTimeout();
        } else {
            ProxyChannels.close(channel);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        // Closing an idle connection at once would lose a request that is on its way.
        if (event == InboundConnection.Event.DRAIN && current == null && !closing) {
            awaitRequest();
        } else if (event == ChannelInputShutdownEvent.INSTANCE) {
            onInputEnded();
        } else if (event instanceof SslCloseCompletionEvent) {
            // The TLS engine sends nothing more after the client's close_notify.
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        } else if (event instanceof IdleStateEvent && current != null && !aborting && channel.isWritable()) {
            abort(); // In the other cases, the timer waits for the client.
        }
    }

    /** TCP does not tell a half-close from a client that has left, whose request should be cancelled. */
    private void onInputEnded() {
        boolean followsRequest =
                receiving == null && System.nanoTime() - inputNanos < HttpLimits.HALF_CLOSE_WINDOW.toNanos();
        if (current == null && queued.isEmpty()) {
            var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        } else if (raw || followsRequest) {
            halfClosed = true;
            // From now on, only a write can reveal that the client is gone.
            channel.pipeline().addFirst(new IdleStateHandler(0, (int) HttpLimits.SILENCE_TIMEOUT.toSeconds(), 0));
            if (current != null) {
                current.onClientHalfClosed();
            }
        } else {
            ProxyChannels.close(channel);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closing = true;
        if (current != null) {
            current.close();
        }
        queued.forEach(ProxyExchange::close);
        timer.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.logFailure(cause);
        abort();
    }
}
