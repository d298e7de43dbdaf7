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
    /** True while the next two fields hold everything that was taken. */
    private boolean rewindable;
    private @Nullable ByteBuf sentData;
    private @Nullable HttpHeaders sentTrailers;

    /** Keeps a copy of what is taken, as long as it is small. */
    void retainSent() {
        rewindable = true;
    }

    void releaseSent() {
        rewindable = false;
        if (sentData != null) {
            sentData.release();
            sentData = null;
        }
    }

    boolean isRewindable() {
        return rewindable;
    }

    /** Puts back the copy of what was taken. */
    void rewind() {
        if (sentData != null) {
            if (data != null) {
                sentData.writeBytes(data);
                data.release();
            }
            data = sentData;
            sentData = null;
        }
        if (trailers == null) {
            trailers = sentTrailers;
        }
    }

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
        if (rewindable) {
            copyToSent();
        }
        ByteBuf bytes = data == null ? Unpooled.EMPTY_BUFFER : data;
        HttpContent content = trailers == null ? new DefaultHttpContent(bytes) : last(bytes, trailers);
        data = null;
        trailers = null;
        return content;
    }

    private void copyToSent() {
        sentTrailers = trailers;
        if (data == null) {
            return;
        }
        if (data.readableBytes() + (sentData == null ? 0 : sentData.readableBytes()) > HttpLimits.RETRIED_BODY_BYTES) {
            releaseSent();
        } else if (sentData == null) {
            sentData = data.copy();
        } else {
            sentData.writeBytes(data, data.readerIndex(), data.readableBytes());
        }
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
        releaseSent();
        if (!isEmpty()) {
            take().release();
        }
    }
}
