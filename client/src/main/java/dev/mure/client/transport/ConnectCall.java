package dev.mure.client.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One call of the Control API at one manager, over the Connect protocol and on its own connection. Never retries. An
 * error response is thrown as an {@link RpcException}; any other {@link IOException} is a failure of the connection.
 */
public final class ConnectCall implements Closeable {
    /** The path of a method is this prefix followed by its name. */
    public static final String PATH_PREFIX = "/mure.v1.Control/";
    /** Each message of a stream is preceded by one byte of flags and four bytes of length. */
    public static final int ENVELOPE_BYTES = 5;
    /** The codec for binary protobuf messages. */
    public static final String PROTO = "proto";
    /** The codec for JSON messages. */
    public static final String JSON = "json";

    private static final int FIRST_BUFFER_BYTES = 1 << 20;
    private static final int COMPRESSED = 1;
    private static final int END_OF_STREAM = 2;
    /** Mure's extension: a keep-alive on a bidirectional stream. */
    private static final int PING = 4;

    private final HttpTarget target;
    private final String method;
    private final HttpConnection connection;

    private ConnectCall(HttpTarget target, String method, HttpConnection connection) {
        this.target = target;
        this.method = method;
        this.connection = connection;
    }

    /**
     * Connects to a manager. The caller then sends the request with {@link #unary}, {@link #startStream} or
     * {@link #startDuplex}.
     *
     * @param timeout covers a whole unary call, or a stream up to its response headers
     */
    public static ConnectCall connect(HttpTarget target, String method, Duration timeout) throws UnreachableException {
        return new ConnectCall(target, method, HttpConnection.open(target, timeout));
    }

    /**
     * Calls a unary method and returns the response message.
     *
     * @param serverTimeoutMillis time after which the manager may abandon the call; 0 for no limit
     */
    public ByteString unary(String codec, ByteString message, long serverTimeoutMillis) throws IOException {
        String contentType = "application/" + codec;
        HttpConnection.Request request = post(method, contentType, message);
        if (serverTimeoutMillis > 0) {
            request = request.withHeader("Connect-Timeout-Ms", Long.toString(serverTimeoutMillis));
        }
        int status = connection.send(request);
        if (status != 200 || !connection.contentType().equals(contentType)) {
            throw readError(status);
        }
        return connection.readBody();
    }

    /** Starts a server-streaming call. Closes the connection if that fails. */
    public ConnectCall startStream(String codec, ByteString message) throws IOException {
        return start(streamRequest(method, codec, message), 200, "application/connect+" + codec);
    }

    /** Like {@link #startStream}, for a caller with a {@link StreamMonitor}: asks for heartbeats. */
    public ConnectCall startMonitoredStream(String codec, ByteString message) throws IOException {
        return start(streamRequest(method, codec, message).withHeader(StreamMonitor.HEARTBEATS_HEADER, "true"), 200,
                "application/connect+" + codec);
    }

    /** Starts a bidirectional call by upgrading the connection. Closes the connection if that fails. */
    public ConnectCall startDuplex() throws IOException {
        return start(HttpConnection.Request.post(PATH_PREFIX + method)
                .withBody("application/connect+" + PROTO, ByteString.EMPTY)
                .withHeader("Connection", "Upgrade")
                .withHeader("Upgrade", "mure-stream"), 101, null);
    }

    private ConnectCall start(HttpConnection.Request request, int expectedStatus, @Nullable String expectedType)
            throws IOException {
        try {
            int status = connection.send(request);
            if (status != expectedStatus || (expectedType != null && !connection.contentType().equals(expectedType))) {
                throw readError(status);
            }
            connection.clearTimeout();
            return this;
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Builds the HTTP request of a server-streaming call. */
    public static HttpConnection.Request streamRequest(String method, String codec, ByteString message) {
        return post(method, "application/connect+" + codec, ByteString.copyFrom(envelope(0, message)));
    }

    private static HttpConnection.Request post(String method, String contentType, ByteString body) {
        return HttpConnection.Request.post(PATH_PREFIX + method)
                .withBody(contentType, body)
                .withHeader("Connect-Protocol-Version", "1")
                .withHeader("Connection", "close");
    }

    private RpcException readError(int status) throws IOException {
        return RpcException.ofResponse(target, method, status, connection.readBody().toStringUtf8());
    }

    /**
     * Reads the next message of a stream. Returns null once the stream has completed successfully.
     *
     * @param idleTimeout maximum time without data; the stream is unusable after it expires
     */
    public @Nullable ByteString next(Duration idleTimeout) throws IOException {
        try {
            while (true) {
                ByteBuffer envelope = readFully(ENVELOPE_BYTES, idleTimeout).asReadOnlyByteBuffer();
                int flags = envelope.get();
                int length = envelope.getInt();
                if ((flags & COMPRESSED) != 0 || length < 0 || length > HttpConnection.MAX_BODY_BYTES) {
                    throw new IOException("malformed message envelope");
                }
                ByteString message = readFully(length, idleTimeout);
                if ((flags & END_OF_STREAM) != 0) {
                    RpcException error = RpcException.ofEndOfStream(message.toStringUtf8());
                    if (error != null) {
                        throw error;
                    }
                    return null;
                }
                if ((flags & PING) == 0) {
                    return message;
                }
            }
        } finally {
            // The time that the caller spends on a message does not count against the manager.
            connection.clearTimeout();
        }
    }

    /** True if at least the start of another message has been received. */
    public boolean hasBufferedInput() throws IOException {
        return connection.body().available() > 0;
    }

    /** A large message may be slow. Its buffer grows as it arrives, so that a bogus length costs little memory. */
    private ByteString readFully(int length, Duration idleTimeout) throws IOException {
        byte[] bytes = new byte[Math.min(length, FIRST_BUFFER_BYTES)];
        for (int size = 0; size < length;) {
            if (size == bytes.length) {
                bytes = Arrays.copyOf(bytes, Math.min(length, 2 * size));
            }
            connection.setTimeout(idleTimeout);
            int count = connection.body().read(bytes, size, Math.min(bytes.length - size, FIRST_BUFFER_BYTES));
            if (count < 0) {
                throw new EOFException("the stream ended unexpectedly");
            }
            size += count;
        }
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** Sends a message on a bidirectional stream. Thread-safe, as are {@link #halfClose} and {@link #ping}. */
    public void send(ByteString message) throws IOException {
        write(0, message);
    }

    /** Signals that no more messages will be sent. */
    public void halfClose() throws IOException {
        write(END_OF_STREAM, ByteString.EMPTY);
    }

    /** Sends a keep-alive. */
    public void ping() throws IOException {
        write(PING, ByteString.EMPTY);
    }

    private synchronized void write(int flags, ByteString message) throws IOException {
        connection.write(envelope(flags, message));
    }

    private static ByteBuffer envelope(int flags, ByteString message) {
        ByteBuffer bytes =
                ByteBuffer.allocate(ENVELOPE_BYTES + message.size()).put((byte) flags).putInt(message.size());
        message.copyTo(bytes);
        return bytes.flip();
    }

    @Override
    public void close() {
        connection.close();
    }
}
