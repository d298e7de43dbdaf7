package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelOption;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.util.ReferenceCountUtil;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves the request of one HTTP/2 stream, and at its end releases it from {@link HttpBudget#streams}. */
final class Http2Downstream extends Downstream {
    static final ChannelHandler CODEC = new Http2StreamFrameToHttpObjectCodec(true);
    private static final Pattern DEBIAN_12_GIT = Pattern.compile("git/2\\.39\\.[0-9]+");
    /** The window that libcurl announces up to version 8.0. */
    private static final int OLD_LIBCURL_WINDOW_BYTES = 32 << 20;

    private @Nullable ProxyExchange exchange;
    private boolean responded;
    private boolean aborting;

    Http2Downstream(InboundConnection connection, Http2StreamChannel stream) {
        super(connection, stream);
        timer.restart(HttpLimits.SILENCE_TIMEOUT);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request && exchange == null) {
            ReferenceCountUtil.release(message);
            onRequest(request);
        } else if (message instanceof HttpContent content && !(message instanceof HttpRequest) && exchange != null) {
            exchange.onRequestContent(content);
        } else {
            ReferenceCountUtil.release(message);
            if (message instanceof HttpRequest) {
                reset(Http2Error.PROTOCOL_ERROR);
            }
        }
    }

    private void onRequest(HttpRequest request) {
        ProxyExchange candidate = new ProxyExchange(this, request);
        if (!candidate.isAdmitted()) {
            refuse(); // Keeps no reference: this handler outlives the stream, and the headers are not charged.
            return;
        }
        exchange = candidate;
        if (startsUnreliableGitPush(request)) {
            reset(Http2Error.HTTP_1_1_REQUIRED);
        } else {
            candidate.start();
        }
    }

    /**
     * The libcurl 7.88 of Debian 12's git cannot upload reliably over HTTP/2, with any server. If its socket is full,
     * it may send data twice; a window small enough to prevent that makes it hang at the end (curl#12363). Told so at
     * the first request of a push, it continues on a connection with HTTP/1.1.
     */
    private boolean startsUnreliableGitPush(HttpRequest request) {
        return request.uri().endsWith("/info/refs?service=git-receive-pack")
                && DEBIAN_12_GIT.matcher(request.headers().get(HttpHeaderNames.USER_AGENT, "")).matches()
                && connection.channel.pipeline().get(Http2FrameCodec.class).encoder().flowController()
                        .initialWindowSize() == OLD_LIBCURL_WINDOW_BYTES;
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.flushRequest();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.onClientWritabilityChanged();
        }
    }

    /** Withholds the window but reads on: unread frames would be queued one by one, however tiny they are. */
    @Override
    void setReading(boolean reading) {
        channel.config().setOption(Http2StreamChannelOption.AUTO_STREAM_FLOW_CONTROL, reading);
    }

    @Override
    void prepareResponse(HttpResponse response) {
        // Frames delimit the body.
    }

    /** The stream closes by itself once both sides have ended. Until then its request stays charged to the budget. */
    @Override
    void onResponseEnd(ChannelFuture written) {
        responded = true;
        if (channel.isActive()) {
            setReading(true);
            timer.restartUntilStalled();
        }
        if (exchange != null && !exchange.isRequestComplete()) {
            var _ = written.addListener(_ -> timer.restart(HttpLimits.LINGER_TIMEOUT));
        }
    }

    @Override
    void abort() {
        reset(Http2Error.INTERNAL_ERROR);
    }

    /** A reset would discard the frames that wait for the client's window, so it follows an empty frame. */
    @Override
    void abortAfterDelivery() {
        aborting = true;
        setReading(true);
        timer.restartUntilStalled();
        // Deferred, because the codec completes a write in the middle of its flow control.
        var _ = channel.writeAndFlush(new DefaultHttpContent(Unpooled.EMPTY_BUFFER))
                .addListener(_ -> channel.eventLoop().execute(this::abort));
    }

    /** Tells the client that the request was not processed, and is safe to retry. */
    void refuse() {
        reset(Http2Error.REFUSED_STREAM);
    }

    @Override
    void switchToRawBytes() {
        abort(); // Unreachable: the codec refuses the Upgrade header.
    }

    @Override
    void onTimeout() {
        if (aborting) {
            abort();
        } else if (exchange != null && !responded) {
            exchange.onTimeout();
        } else {
            reset(exchange != null && !exchange.isRequestComplete() ? Http2Error.NO_ERROR : Http2Error.CANCEL);
        }
    }

    private void reset(Http2Error error) {
        if (channel.isActive()) {
            var _ = channel.writeAndFlush(new DefaultHttp2ResetFrame(error));
            ProxyChannels.close(channel);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.close();
        }
        timer.close();
        connection.proxy.budget.streams.release(1);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.logFailure(cause);
        Http2Exception violation = Http2CodecUtil.getEmbeddedHttp2Exception(cause);
        reset(violation != null
                ? violation.error()
                : cause instanceof DecoderException ? Http2Error.PROTOCOL_ERROR : Http2Error.INTERNAL_ERROR);
    }
}
