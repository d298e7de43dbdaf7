package dev.mure.manager.api.http;

import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.state.limits.Limits;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Writes the body of a response in slices. A write blocks until the connection has accepted the data, so a slow client
 * applies backpressure to the writer, and a client that stops reading is detected.
 */
final class ResponseBody implements ResponseBudget.Client {

    private static final int SLICE_BYTES = 32 << 10;

    /** A part of a body, which is serialized while it is sent. */
    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    private final Request request;
    private final Response response;
    private final EndPoint connection;
    private volatile OptionalLong blockedSinceNanos = OptionalLong.empty();

    ResponseBody(Request request, Response response) {
        this.request = request;
        this.response = response;
        connection = request.getConnectionMetaData().getConnection().getEndPoint();
    }

    /** Sets the status and the headers that all responses have. */
    void setHead(int status, String contentType) {
        response.setStatus(status);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, contentType);
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
    }

    /** Sends a part of the body, or just the headers if it is empty. Closes the connection after the timeout. */
    void write(Content part, Duration timeout) throws IOException {
        send(part, false, timeout);
    }

    /** Sends the rest of the body, and completes the callback. */
    void finish(Content rest, Duration timeout, Callback callback) {
        try {
            send(rest, true, timeout);
        } catch (IOException e) {
            callback.failed(e);
            return;
        }
        callback.succeeded();
    }

    private void send(Content content, boolean last, Duration timeout) throws IOException {
        try (ConnectionTimeout _ = ConnectionTimeout.of(request, timeout)) {
            Slices slices = new Slices();
            content.writeTo(slices);
            slices.send(last);
        }
    }

    @Override
    public boolean isStalled() {
        long now = System.nanoTime();
        return now - blockedSinceNanos.orElse(now) > Limits.RESPONSE_STALL.toNanos();
    }

    @Override
    public void disconnect() {
        connection.close();
    }

    private final class Slices extends OutputStream {

        /** Grows on demand, because most bodies are short. */
        private byte[] pending = new byte[0];
        private int size;

        @Override
        public void write(int value) throws IOException {
            write(new byte[]{(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int written = 0;
            while (written < length) {
                if (size == SLICE_BYTES) {
                    send(false);
                }
                int count = Math.min(length - written, SLICE_BYTES - size);
                if (size + count > pending.length) {
                    pending = Arrays.copyOf(pending, Math.min(SLICE_BYTES, Math.max(size + count, 2 * size)));
                }
                System.arraycopy(bytes, offset + written, pending, size, count);
                size += count;
                written += count;
            }
        }

        void send(boolean last) throws IOException {
            if (!last && !response.isCommitted() && !response.getHeaders().contains(HttpHeader.CONTENT_LENGTH)
                    && request.getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_1_1) {
                // Even on a connection that ends with the response: only chunks show that a body is truncated, and
                // docker-py treats a stream that is not chunked as an error.
                response.getHeaders().put(HttpHeader.TRANSFER_ENCODING, "chunked");
            }
            Callback.Completable written = new Callback.Completable();
            blockedSinceNanos = OptionalLong.of(System.nanoTime());
            // Not after the wait below: on a busy manager, this thread may resume late.
            Callback unblock = Callback.from(() -> blockedSinceNanos = OptionalLong.empty(), written);
            response.write(last, ByteBuffer.wrap(pending, 0, size), unblock);
            size = 0;
            try {
                written.get();
            } catch (ExecutionException e) {
                throw new IOException("the client disconnected", e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }
    }
}
