package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.ProxyChannels;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.LastHttpContent;
import org.jspecify.annotations.Nullable;

/**
 * Collects the part of a request's body that has not been sent to the task. One buffer holds it, because a client may
 * split its body into any number of tiny chunks.
 */
final class RequestBodyBuffer {
    private @Nullable ByteBuf data;
    private @Nullable HttpHeaders trailers;

    /** Takes over the content. */
    void add(HttpContent content) {
        if (content.content().isReadable()) {
            if (data == null) {
                data = ProxyChannels.ALLOCATOR.ioBuffer(content.content().readableBytes());
            }
            data.writeBytes(content.content());
        }
        if (content instanceof LastHttpContent last) {
            trailers = last.trailingHeaders();
        }
        content.release();
    }

    boolean isEmpty() {
        return data == null && trailers == null;
    }

    /** Removes and returns all that was collected. */
    HttpContent take() {
        ByteBuf bytes = data == null ? Unpooled.EMPTY_BUFFER : data;
        HttpContent content = trailers == null ? new DefaultHttpContent(bytes) : last(bytes, trailers);
        data = null;
        trailers = null;
        return content;
    }

    private static LastHttpContent last(ByteBuf bytes, HttpHeaders trailers) {
        if (!trailers.isEmpty()) {
            // A task may merge trailers into the headers.
            ProxyHeaders.removeForwarding(trailers);
            trailers.remove(HttpHeaderNames.HOST).remove(HttpHeaderNames.CONTENT_LENGTH)
                    .remove(HttpHeaderNames.TRANSFER_ENCODING);
        }
        return new DefaultLastHttpContent(bytes, trailers);
    }

    void discard() {
        if (!isEmpty()) {
            take().release();
        }
    }
}
