package dev.mure.agent.dockerapi;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.util.List;

/**
 * Decodes requests until one is routed to the engine. All bytes after that request's headers pass through undecoded.
 */
final class RequestDecoder extends HttpRequestDecoder {

    /** The engine's limit. */
    private static final int MAX_HEAD_BYTES = 1 << 20;

    private boolean tunnelling;

    RequestDecoder() {
        super(new HttpDecoderConfig().setMaxInitialLineLength(MAX_HEAD_BYTES).setMaxHeaderSize(MAX_HEAD_BYTES));
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf buffer, List<Object> out) throws Exception {
        if (tunnelling) {
            out.add(buffer.readRetainedSlice(buffer.readableBytes()));
            return;
        }
        super.decode(context, buffer, out);
        tunnelling = !out.isEmpty() && out.getFirst() instanceof HttpRequest head
                && head.decoderResult().isSuccess() && RequestRoute.of(ProxyRequest.of(head)) == RequestRoute.ENGINE;
    }

    @Override
    protected void decodeLast(ChannelHandlerContext context, ByteBuf buffer, List<Object> out) throws Exception {
        if (!tunnelling) {
            super.decodeLast(context, buffer, out);
        }
    }
}
