package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.FullHttpResponse;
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
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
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
    private boolean awaitingRestOfHead;
    private boolean starting;
    private boolean raw;

    private Http1Downstream(InboundConnection connection) {
        super(connection, connection.channel);
        decoder = new StrictRequestDecoder(connection);
    }

    static void install(InboundConnection connection) {
        Http1Downstream downstream = new Http1Downstream(connection);
        connection.channel.pipeline().addLast(downstream.decoder, downstream.encoder, downstream);
        downstream.awaitRequest();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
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
            channel.config().setAutoRead(true);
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
        } else if (!closing && !awaitingRestOfHead && decoder.hasPartialInput()) {
            awaitingRestOfHead = true;
            timer.restart(HttpLimits.HEAD_TIMEOUT);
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
        channel.config().setAutoRead(reading && queued.isEmpty());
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
                || (response instanceof FullHttpResponse && !exchange.isRequestComplete());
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
        channel.config().setAutoRead(true);
        closing |= raw || !ended.isRequestComplete();
        if (!closing) {
            awaitRequest();
            startQueued();
            return;
        }
        timer.restart(HttpLimits.SILENCE_TIMEOUT);
        var _ = written.addListener(_ -> {
            if (ended.isRequestComplete()) {
                ProxyChannels.close(channel);
            } else {
                linger();
            }
        });
    }

    /** Signals the end, but reads on: closing with unread data would send a reset that destroys the response. */
    private void linger() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        var _ = tls == null ? ((DuplexChannel) channel).shutdownOutput() : tls.closeOutbound();
        timer.restart(HttpLimits.LINGER_TIMEOUT);
    }

    private void awaitRequest() {
        timer.restart(connection.proxy.isDraining() ? HttpLimits.DRAIN_GRACE : HttpLimits.IDLE_TIMEOUT);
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
    void onTimeout() {
        if (current != null) {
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
