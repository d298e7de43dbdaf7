package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelOption;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/** Serves the request of one HTTP/2 stream. */
final class Http2Downstream extends Downstream {
    static final ChannelHandler CODEC = new Http2StreamFrameToHttpObjectCodec(true);

    private @Nullable ProxyExchange exchange;
    private boolean responded;

    Http2Downstream(InboundConnection connection, Http2StreamChannel stream) {
        super(connection, stream);
        timer.restart(HttpLimits.SILENCE_TIMEOUT);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request && exchange == null) {
            exchange = new ProxyExchange(this, request);
            ReferenceCountUtil.release(message);
            if (exchange.isAdmitted()) {
                exchange.start();
            } else {
                refuse();
            }
        } else if (message instanceof HttpContent content && !(message instanceof HttpRequest) && exchange != null) {
            exchange.onRequestContent(content);
        } else {
            ReferenceCountUtil.release(message);
            if (message instanceof HttpRequest) {
                reset(Http2Error.PROTOCOL_ERROR);
            }
        }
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
            timer.restart(HttpLimits.SILENCE_TIMEOUT);
        }
        if (exchange != null && !exchange.isRequestComplete()) {
            var _ = written.addListener(_ -> timer.restart(HttpLimits.LINGER_TIMEOUT));
        }
    }

    @Override
    void abort() {
        reset(Http2Error.INTERNAL_ERROR);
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
        if (exchange != null && !responded) {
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
