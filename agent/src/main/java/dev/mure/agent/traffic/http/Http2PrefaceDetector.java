package dev.mure.agent.traffic.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.List;

/** Switches a plain connection to HTTP/2 if the client starts with that protocol, as gRPC and load balancers do. */
final class Http2PrefaceDetector extends ByteToMessageDecoder {
    private static final ByteBuf PREFACE = Http2CodecUtil.connectionPrefaceBuf();

    private final InboundConnection connection;
    /** Installed from the start, so that its timeouts also apply to a client that sends nothing. */
    private final Http1Downstream http1;

    private Http2PrefaceDetector(InboundConnection connection, Http1Downstream http1) {
        this.connection = connection;
        this.http1 = http1;
    }

    /** Serves both versions of HTTP on the connection. */
    static void install(InboundConnection connection) {
        Http2PrefaceDetector detector = new Http2PrefaceDetector(connection, Http1Downstream.install(connection));
        ChannelPipeline pipeline = connection.channel.pipeline();
        pipeline.addBefore(pipeline.context(StrictRequestDecoder.class).name(), null, detector);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        int length = Math.min(in.readableBytes(), PREFACE.readableBytes());
        if (!ByteBufUtil.equals(in, in.readerIndex(), PREFACE, PREFACE.readerIndex(), length)) {
            context.pipeline().remove(this);
        } else if (length == PREFACE.readableBytes()) {
            http1.uninstall();
            Http2ServerConnection.install(connection);
            context.pipeline().remove(this);
        }
    }
}
