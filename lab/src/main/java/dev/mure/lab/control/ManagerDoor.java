package dev.mure.lab.control;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.mure.client.transport.ConnectCall;
import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.RpcException;
import dev.mure.lab.http.HttpAnswer;
import dev.mure.lab.http.HttpBody;
import dev.mure.lab.http.HttpExchange;
import dev.mure.lab.http.KeptConnection;
import dev.mure.lab.http.SocketHttp;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * The HTTP API of one manager.
 *
 * @deprecated use {@link ManagerApi}
 */
@Deprecated
public final class ManagerDoor {

    private final Path socket;

    public ManagerDoor(Path socket) {
        this.socket = socket;
    }

    /** See {@link ManagerApi#call}. */
    public <T> T call(String method, MessageLite request, Parser<T> parser, Duration timeout) throws IOException {
        return new ManagerApi(socket).call(method, request, parser, timeout);
    }

    /** See {@link ManagerApi#connect}. */
    public KeptConnection connect() throws IOException {
        return KeptConnection.unix(socket);
    }

    /** See {@link ManagerApi#exchange}. */
    public HttpAnswer exchange(String method, String path, HttpBody body, Duration timeout) throws IOException {
        return SocketHttp.unix(socket).exchange(method, path, body, timeout);
    }

    /** See {@link ManagerApi#watch}. */
    public ServiceProgress watch(WatchServiceRequest request, Predicate<ServiceProgress> until, Duration timeout)
            throws IOException {
        return new ManagerApi(socket).watch(request, until, timeout);
    }

    /** Starts {@code ReadLogs}. The caller reads the raw body and closes it. See {@link ManagerApi#stream}. */
    public HttpExchange readLogs(ReadLogsRequest request, Duration timeout) throws IOException {
        HttpConnection.Request post = ConnectCall.streamRequest("ReadLogs", ConnectCall.PROTO, request.toByteString());
        HttpExchange exchange = SocketHttp.unix(socket)
                .open(post.method(), post.path(), new HttpBody("application/connect+proto", post.body()), timeout);
        if (exchange.status() != 200) {
            try (exchange) {
                throw ControlException.of(RpcException.ofResponse(HttpTarget.unix(socket), "ReadLogs",
                        exchange.status(), ByteString.readFrom(exchange.body()).toStringUtf8()));
            }
        }
        return exchange;
    }

    @Override
    public String toString() {
        return socket.toString();
    }
}
