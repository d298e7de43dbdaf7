package dev.mure.lab.http;

import com.google.protobuf.ByteString;
import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.UnreachableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to one address, each on its own connection. Thread-safe.
 *
 * @deprecated use {@link HttpConnection#exchange(HttpTarget, HttpConnection.Request, Duration)}
 */
@Deprecated
public final class SocketHttp {

    private final HttpTarget target;

    private SocketHttp(HttpTarget target) {
        this.target = target;
    }

    /** A client of a Unix domain socket. */
    public static SocketHttp unix(Path socket) {
        return new SocketHttp(HttpTarget.unix(socket));
    }

    /** A client of a port of this host. */
    public static SocketHttp loopback(int port) {
        return new SocketHttp(HttpTarget.loopback(port));
    }

    /**
     * Sends a request and reads the complete response, whatever its status.
     *
     * @throws IOException if the response is not complete within the timeout
     */
    public HttpAnswer exchange(String method, String path, HttpBody body, Duration timeout) throws IOException {
        try (HttpExchange exchange = open(method, path, body, timeout)) {
            return new HttpAnswer(exchange.status(), ByteString.readFrom(exchange.body()));
        }
    }

    /** Sends a request and reads the response headers. The caller reads the body within the timeout, and closes it. */
    public HttpExchange open(String method, String path, HttpBody body, Duration timeout) throws IOException {
        HttpConnection connection = connect(target, timeout);
        try {
            return new HttpExchange(connection, connection.send(body.toRequest(method, path, "close")));
        } catch (IOException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** Throws the JDK's own exception, such as {@link java.net.ConnectException}, which existing callers may catch. */
    static HttpConnection connect(HttpTarget target, @Nullable Duration timeout) throws IOException {
        try {
            return HttpConnection.open(target, timeout);
        } catch (UnreachableException e) {
            throw e.getCause() instanceof IOException cause ? cause : e;
        }
    }
}
