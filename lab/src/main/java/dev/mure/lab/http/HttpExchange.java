package dev.mure.lab.http;

import dev.mure.client.transport.HttpConnection;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/**
 * An HTTP response whose body is still being received.
 *
 * @deprecated use {@link HttpConnection#send} and {@link HttpConnection#body}
 */
@Deprecated
public final class HttpExchange implements Closeable {

    private final HttpConnection connection;
    private final int status;

    HttpExchange(HttpConnection connection, int status) {
        this.connection = connection;
        this.status = status;
    }

    /** Returns the status code. */
    public int status() {
        return status;
    }

    /** Returns the body, without its transfer coding. */
    public InputStream body() {
        return connection.body();
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
