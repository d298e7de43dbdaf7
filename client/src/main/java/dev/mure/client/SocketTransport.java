package dev.mure.client;

import com.google.protobuf.ByteString;
import dev.mure.client.transport.ConnectCall;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.RpcException;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Calls a local manager at its Unix domain socket, over the Connect protocol and with one connection per call. */
final class SocketTransport implements ManagerTransport {

    private final Path socket;
    private final Set<ConnectCall> activeCalls = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    SocketTransport(Path socket) {
        this.socket = socket;
    }

    @Override
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline deadline) {
        try (Responses<R> responses = open(method, request, false)) {
            return Objects.requireNonNull(responses.next(deadline));
        }
    }

    @Override
    public <Q, R> Responses<R> open(MethodDescriptor<Q, R> method, Q request, boolean heartbeats) {
        return new Exchange<>(method, request, heartbeats);
    }

    @Override
    public <Q, R> ClientCall<Q, R> duplex(MethodDescriptor<Q, R> method, CallOptions options) {
        throw Status.UNIMPLEMENTED
                .withDescription(method.getBareMethodName() + " needs a manager's port: use MureClient.connect")
                .asRuntimeException();
    }

    @Override
    public void close() {
        closed = true;
        activeCalls.forEach(ConnectCall::close);
    }

    @Override
    public String toString() {
        return socket.toString();
    }

    /** Connects on the first read, which is when the deadline is known. */
    private final class Exchange<Q, R> implements Responses<R> {
        private final MethodDescriptor<Q, R> method;
        private final Q request;
        private final boolean heartbeats;
        private @Nullable ConnectCall call;

        Exchange(MethodDescriptor<Q, R> method, Q request, boolean heartbeats) {
            this.method = method;
            this.request = request;
            this.heartbeats = heartbeats;
        }

        @Override
        public @Nullable R next(Deadline deadline) {
            try {
                ByteString message = call == null ? start(deadline) : call.next(Failover.remaining(deadline));
                if (message != null && message.size() > MAX_MESSAGE_BYTES) {
                    throw Status.RESOURCE_EXHAUSTED.withDescription("the response is too large: set a page_size")
                            .asRuntimeException();
                }
                return message == null ? null : method.parseResponse(message.newInput());
            } catch (IOException e) {
                if (e instanceof RpcException error && error.isFromManager()) {
                    throw Failures.toStatus(error);
                }
                throw deadline.isExpired()
                        ? Failures.timedOut(e)
                        : Status.UNAVAILABLE.withDescription("no response").withCause(e).asRuntimeException();
            }
        }

        private @Nullable ByteString start(Deadline deadline) throws IOException {
            ByteString message = ByteString.readFrom(method.streamRequest(request));
            Duration timeout = Failover.remaining(deadline);
            ConnectCall started = ConnectCall.connect(HttpTarget.unix(socket),
                    Objects.requireNonNull(method.getBareMethodName()), timeout);
            call = started;
            activeCalls.add(started);
            if (closed) {
                throw Failures.closed();
            }
            if (method.getType().serverSendsOneMessage()) {
                return started.unary(ConnectCall.PROTO, message, Math.max(1, timeout.toMillis()));
            }
            return (heartbeats
                    ? started.startMonitoredStream(ConnectCall.PROTO, message)
                    : started.startStream(ConnectCall.PROTO, message)).next(Failover.remaining(deadline));
        }

        @Override
        public void close() {
            if (call != null) {
                activeCalls.remove(call);
                call.close();
            }
        }
    }
}
