package dev.mure.lab.http;

import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpTarget;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A keep-alive connection without a timeout. Not thread-safe.
 *
 * @deprecated use {@link HttpConnection}
 */
@Deprecated
public final class KeptConnection implements Closeable {

    private final HttpConnection connection;

    private KeptConnection(HttpTarget target) throws IOException {
        connection = SocketHttp.connect(target, null);
    }

    /** Connects to a Unix domain socket. */
    public static KeptConnection unix(Path socket) throws IOException {
        return new KeptConnection(HttpTarget.unix(socket));
    }

    /** Connects to a port of this host. */
    public static KeptConnection loopback(int port) throws IOException {
        return new KeptConnection(HttpTarget.loopback(port));
    }

    /** Sends a request and reads the complete response. */
    public HttpAnswer exchange(String method, String path, HttpBody body) throws IOException {
        HttpConnection.Response response = connection.exchange(body.toRequest(method, path, "keep-alive"));
        return new HttpAnswer(response.status(), response.body());
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
