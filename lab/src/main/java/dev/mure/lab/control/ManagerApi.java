package dev.mure.lab.control;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.mure.client.transport.ConnectCall;
import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.RpcException;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchServiceRequest;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;

/** The HTTP API of one manager, at its Unix socket. Never retries. */
public final class ManagerApi {

    private final HttpTarget target;

    public ManagerApi(Path socket) {
        this.target = HttpTarget.unix(socket);
    }

    /**
     * Calls a unary method of the Control API.
     *
     * @throws IOException if there was no response, so that the outcome is unknown
     * @throws ControlException if the response is an error
     */
    public <T> T call(String method, MessageLite request, Parser<T> parser, Duration timeout) throws IOException {
        try (ConnectCall call = ConnectCall.connect(target, method, timeout)) {
            return parser.parseFrom(call.unary(ConnectCall.PROTO, request.toByteString(), 0));
        } catch (RpcException e) {
            throw ControlException.of(e);
        }
    }

    /** Starts a server-streaming method of the Control API. The caller reads the messages and closes the call. */
    public ConnectCall stream(String method, MessageLite request, Duration timeout) throws IOException {
        try {
            return ConnectCall.connect(target, method, timeout).startStream(ConnectCall.PROTO, request.toByteString());
        } catch (RpcException e) {
            throw ControlException.of(e);
        }
    }

    /**
     * Watches a service and returns the first message that satisfies a condition.
     *
     * @throws IOException if the stream ends or the timeout expires before
     */
    public ServiceProgress watch(WatchServiceRequest request, Predicate<ServiceProgress> until, Duration timeout)
            throws IOException {
        long start = System.nanoTime();
        try (ConnectCall call = stream("WatchService", request, timeout)) {
            while (true) {
                ByteString message = call.next(timeout.minusNanos(System.nanoTime() - start));
                if (message == null) {
                    throw new EOFException("the stream ended");
                }
                ServiceProgress progress = ServiceProgress.parseFrom(message);
                if (until.test(progress)) {
                    return progress;
                }
            }
        }
    }

    /** Sends any HTTP request, for example for {@code /metrics}, and returns the response whatever its status. */
    public HttpConnection.Response exchange(HttpConnection.Request request, Duration timeout) throws IOException {
        return HttpConnection.exchange(target, request, timeout);
    }

    /** Opens a keep-alive connection without a timeout. */
    public HttpConnection connect() throws IOException {
        return HttpConnection.open(target, null);
    }

    @Override
    public String toString() {
        return target.toString();
    }
}
