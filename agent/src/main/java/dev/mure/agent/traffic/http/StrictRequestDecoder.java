package dev.mure.agent.traffic.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import java.util.List;

/**
 * Decodes HTTP/1 requests. Refuses those whose end two parsers could see in different places, and charges incomplete
 * heads to the connection.
 */
final class StrictRequestDecoder extends HttpRequestDecoder {
    private static final int MAX_CHUNK_BYTES = 64 << 10;

    private final InboundConnection connection;
    private final LimitedHeaders headers;
    /** The bytes consumed since the last decoded object. */
    private int pendingBytes;
    /** The decoder's line buffer grows by doubling, and never shrinks. */
    private int lineBufferBytes;

    StrictRequestDecoder(InboundConnection connection) {
        this(connection, new LimitedHeaders());
    }

    private StrictRequestDecoder(InboundConnection connection, LimitedHeaders headers) {
        super(new HttpDecoderConfig().setMaxInitialLineLength(HttpLimits.REQUEST_LINE_BYTES)
                .setMaxHeaderSize(HttpLimits.HEADER_BYTES).setMaxChunkSize(MAX_CHUNK_BYTES).setStrictLineParsing(true)
                .setHeadersFactory(headers).setTrailersFactory(headers));
        this.connection = connection;
        this.headers = headers;
    }

    /** True if a part of a head or of a chunk's framing has arrived. */
    boolean hasPartialInput() {
        return pendingBytes > 0 || actualReadableBytes() > 0;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
        int start = in.readerIndex();
        super.decode(context, in, out);
        pendingBytes += in.readerIndex() - start;
        if (out.isEmpty()) {
            return;
        }
        if (out.getFirst() instanceof HttpContent content) {
            pendingBytes -= content.content().readableBytes();
        }
        lineBufferBytes = Math.max(lineBufferBytes, Math.min(2 * pendingBytes, 2 * HttpLimits.HEADER_BYTES));
        pendingBytes = 0;
        headers.fields = 0;
        if (out.getFirst() instanceof HttpRequest request && request.decoderResult().isSuccess()
                && isAmbiguous(request)) {
            request.setDecoderResult(DecoderResult.failure(new CorruptedFrameException("ambiguous request")));
        }
    }

    private static boolean isAmbiguous(HttpRequest request) {
        HttpHeaders fields = request.headers();
        boolean current = request.protocolVersion().equals(HttpVersion.HTTP_1_1);
        // HTTP/1.0 needs no Host, and the health checks of HAProxy have none.
        int hosts = fields.getAll(HttpHeaderNames.HOST).size();
        if (current ? hosts != 1 : hosts > 1 || !request.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
            return true;
        }
        if (!fields.contains(HttpHeaderNames.TRANSFER_ENCODING)) {
            // Netty reads a body after these headers of an obsolete WebSocket handshake.
            return fields.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY1);
        }
        List<String> codings = fields.getAll(HttpHeaderNames.TRANSFER_ENCODING);
        return !current || codings.size() > 1 || !codings.getFirst().equalsIgnoreCase("chunked")
                || fields.contains(HttpHeaderNames.CONTENT_LENGTH);
    }

    @Override
    protected void handleTransferEncodingChunkedWithContentLength(HttpMessage message) {
        throw new CorruptedFrameException("both Transfer-Encoding and Content-Length");
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        connection.charge(lineBufferBytes + 3L * pendingBytes + (long) HttpBudget.HEADER_FIELD_COST * headers.fields);
        super.channelReadComplete(context);
    }

    /** Limits the number of fields while they are parsed, because a tiny field occupies many times its size. */
    private static final class LimitedHeaders implements HttpHeadersFactory {
        int fields;

        @Override
        public HttpHeaders newHeaders() {
            return new DefaultHttpHeaders() {
                @Override
                public HttpHeaders add(CharSequence name, Object value) {
                    // Above the limit by the fields that the proxy adds; the router enforces the limit itself.
                    if (size() > 2 * HttpLimits.HEADER_FIELDS) {
                        throw new TooLongHttpHeaderException("too many header fields");
                    }
                    fields = size();
                    return super.add(name, value);
                }
            };
        }

        @Override
        public HttpHeaders newEmptyHeaders() {
            return newHeaders();
        }
    }
}
