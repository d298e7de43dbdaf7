package dev.mure.manager.api.dispatcher;

import dev.mure.v1.AgentMessage;
import dev.mure.v1.ManagerMessage;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Adapts one agent's gRPC stream from callbacks to polling. At most one message is buffered, because the next is
 * requested only when the buffered message is taken. A single thread takes and sends messages; gRPC's threads only
 * store the message and wake that thread.
 */
final class AgentStream implements StreamObserver<AgentMessage> {

    /** Callbacks from gRPC's threads. Must not block. */
    interface Listener {

        /** Called when the stream is ready to send again. */
        void wake();

        /** Called when a message from the agent is ready to be taken. */
        void onActivity();

        /** Called when the stream ends on the agent's side. */
        void onEnded(String reason);
    }

    private final ServerCallStreamObserver<ManagerMessage> out;
    private final AtomicReference<@Nullable AgentMessage> received = new AtomicReference<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private @Nullable Listener listener;

    AgentStream(ServerCallStreamObserver<ManagerMessage> out) {
        this.out = out;
    }

    /** Starts receiving. Must be called from the gRPC method that opens the stream. */
    void start(Listener listener) {
        this.listener = listener;
        out.disableAutoRequest();
        out.setOnReadyHandler(listener::wake);
        out.setOnCancelHandler(() -> listener.onEnded("the agent disconnected"));
        out.request(1);
    }

    /** Returns the buffered message, if any, and requests the next. */
    Optional<AgentMessage> take() {
        AgentMessage message = received.getAndSet(null);
        if (message != null) {
            out.request(1);
        }
        return Optional.ofNullable(message);
    }

    /** True if a message can be sent without being buffered. */
    boolean isReady() {
        return out.isReady();
    }

    void send(ManagerMessage message) {
        if (!closed.get() && !out.isCancelled()) {
            out.onNext(message);
        }
    }

    /** Closes the stream. Idempotent. */
    void close(Status status) {
        if (closed.compareAndSet(false, true) && !out.isCancelled()) {
            if (status.isOk()) {
                out.onCompleted();
            } else {
                out.onError(status.asRuntimeException());
            }
        }
    }

    @Override
    public void onNext(AgentMessage message) {
        received.set(message);
        requireListener().onActivity();
    }

    @Override
    public void onError(Throwable t) {
        requireListener().onEnded("the stream broke: " + Status.fromThrowable(t).getCode());
    }

    @Override
    public void onCompleted() {
        requireListener().onEnded("the agent closed the stream");
    }

    private Listener requireListener() {
        Listener current = listener;
        if (current == null) {
            throw new IllegalStateException("received a message before the stream was started");
        }
        return current;
    }
}
