package dev.mure.client.transport;

import com.google.protobuf.ByteString;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A blocking HTTP/1.1 client connection over a Unix domain socket, TCP or TLS. One thread sends and reads; another may
 * close the connection, or write to it after an upgrade. An expired timeout closes the connection and is reported as a
 * {@link java.net.SocketTimeoutException}.
 */
public final class HttpConnection implements Closeable {
    /** A list of 200,000 tasks takes a third of this. */
    static final int MAX_BODY_BYTES = 256 * 1024 * 1024;

    /**
     * An HTTP request.
     *
     * @param headers header lines other than {@code Host} and {@code Content-Length}, each ending in CRLF
     */
    public record Request(String method, String path, String headers, ByteString body) {

        /** A request without a body. */
        public static Request of(String method, String path) {
            return new Request(method, path, "", ByteString.EMPTY);
        }

        public static Request get(String path) {
            return of("GET", path);
        }

        public static Request post(String path) {
            return of("POST", path);
        }

        public Request withHeader(String name, String value) {
            return new Request(method, path, headers + name + ": " + value + "\r\n", body);
        }

        public Request withBody(String contentType, ByteString bytes) {
            return new Request(method, path, headers, bytes).withHeader("Content-Type", contentType);
        }

        public Request withJson(String json) {
            return withBody("application/json", ByteString.copyFromUtf8(json));
        }
    }

    /** A complete HTTP response. */
    public record Response(int status, ByteString body) {

        /** Returns the body decoded as UTF-8. */
        public String text() {
            return body.toStringUtf8();
        }
    }

    private final HttpTarget target;
    private final ByteChannel channel;
    private final Watchdog watchdog;
    private final ResponseDecoder decoder;

    private HttpConnection(HttpTarget target, ByteChannel channel, Watchdog watchdog) {
        this.target = target;
        this.channel = channel;
        this.watchdog = watchdog;
        this.decoder = new ResponseDecoder(channel, watchdog);
    }

    /**
     * Connects to a server.
     *
     * @param timeout covers connecting and all later I/O, until {@link #setTimeout} replaces it; null for none
     */
    public static HttpConnection open(HttpTarget target, @Nullable Duration timeout) throws UnreachableException {
        target.prepare();
        SocketAddress address = target.address();
        boolean unix = address instanceof UnixDomainSocketAddress;
        SocketChannel channel;
        try {
            channel = unix ? SocketChannel.open(StandardProtocolFamily.UNIX) : SocketChannel.open();
        } catch (IOException e) {
            throw new UnreachableException(e);
        }
        Watchdog watchdog = new Watchdog(channel);
        HttpConnection connection = null;
        try {
            if (timeout != null) {
                watchdog.arm(timeout);
            }
            if (!unix) {
                channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            }
            channel.connect(address);
            connection = new HttpConnection(target, target.handshake(channel), watchdog);
            return connection;
        } catch (IOException e) {
            throw new UnreachableException(watchdog.explain(e));
        } catch (UnresolvedAddressException e) {
            throw new UnreachableException(e);
        } finally {
            if (connection == null) {
                close(channel, watchdog);
            }
        }
    }

    /** Sends one request on a new connection and reads the complete response, whatever its status. */
    public static Response exchange(HttpTarget target, Request request, Duration timeout) throws IOException {
        try (HttpConnection connection = open(target, timeout)) {
            return connection.exchange(request.withHeader("Connection", "close"));
        }
    }

    /** Sends a request and reads the complete response. The connection stays open for the next request. */
    public Response exchange(Request request) throws IOException {
        int status = send(request);
        return new Response(status, readBody());
    }

    /** Sends a request, reads the response headers and returns the status. The caller then reads the body. */
    public int send(Request request) throws IOException {
        ByteString body = request.body();
        byte[] head = (request.method() + " " + request.path() + " HTTP/1.1\r\nHost: " + target.hostHeader() + "\r\n"
                + request.headers() + "Content-Length: " + body.size() + "\r\n\r\n")
                .getBytes(StandardCharsets.ISO_8859_1);
        ByteBuffer bytes = ByteBuffer.allocate(head.length + body.size()).put(head);
        body.copyTo(bytes);
        try {
            write(bytes.flip());
        } catch (IOException e) {
            // A server may reject a request before it has read the body. Its response can still be read.
            if (!String.valueOf(e.getMessage()).contains("Broken pipe")) {
                throw e;
            }
        }
        return decoder.readHead();
    }

    /** Returns the body of the current response, without its transfer coding. */
    public InputStream body() {
        return decoder;
    }

    /** Returns the media type of the current response, in lower case and without parameters. */
    String contentType() {
        return decoder.contentType();
    }

    ByteString readBody() throws IOException {
        byte[] body = decoder.readNBytes(MAX_BODY_BYTES);
        if (decoder.read() >= 0) {
            throw new IOException("the response is larger than " + MAX_BODY_BYTES + " bytes");
        }
        return ByteString.copyFrom(body);
    }

    void write(ByteBuffer bytes) throws IOException {
        try {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        } catch (IOException e) {
            throw watchdog.explain(e);
        }
    }

    /** Replaces the timeout with one that counts from now. */
    void setTimeout(Duration timeout) {
        watchdog.arm(timeout);
    }

    void clearTimeout() {
        watchdog.disarm();
    }

    @Override
    public void close() {
        close(channel, watchdog);
    }

    private static void close(ByteChannel channel, Watchdog watchdog) {
        watchdog.stop();
        try {
            channel.close();
        } catch (IOException e) {
            // Nothing is left to send or receive.
        }
    }
}
