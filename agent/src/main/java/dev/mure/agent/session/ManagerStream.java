package dev.mure.agent.session;

import dev.mure.node.ReconnectSchedule.Failure;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.ManagerMessage;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A blocking wrapper around the gRPC stream to one manager, and the only class that handles gRPC's callbacks. The
 * callbacks fill a queue, which cannot overflow because flow control requests no more messages than the queue can hold.
 */
final class ManagerStream implements AutoCloseable {

    private static final int QUEUE_CAPACITY = 16;

    private final BlockingQueue<Event> events = new ArrayBlockingQueue<>(QUEUE_CAPACITY + 1);
    private final AtomicReference<@Nullable SessionEndedException> endCause = new AtomicReference<>();
    private final Callbacks callbacks = new Callbacks();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition ready = lock.newCondition();
    // Guarded by lock.
    private Optional<ClientCallStreamObserver<AgentMessage>> call = Optional.empty();

    private sealed interface Event {

        record Message(ManagerMessage message) implements Event {}

        record End(SessionEndedException cause) implements Event {}
    }

    private ManagerStream() {}

    static ManagerStream open(Channel channel) {
        ManagerStream stream = new ManagerStream();
        var _ = DispatchGrpc.newStub(channel).connect(stream.callbacks);
        return stream;
    }

    /**
     * Sends a message, waiting until the transport is ready.
     *
     * @throws SessionEndedException if the stream has ended, or the transport was not ready within the timeout
     */
    void send(AgentMessage message, Duration timeout) throws SessionEndedException, InterruptedException {
        long remainingNanos = timeout.toNanos();
        lock.lock();
        try {
            while (endCause.get() == null && !call.map(ClientCallStreamObserver::isReady).orElse(false)) {
                if (remainingNanos <= 0) {
                    throw new SessionEndedException(
                            "the manager accepted no messages for " + timeout.toMillis() + " ms", Failure.SILENT);
                }
                remainingNanos = ready.awaitNanos(remainingNanos);
            }
            SessionEndedException cause = endCause.get();
            if (cause != null) {
                throw cause;
            }
            call.orElseThrow().onNext(message);
        } finally {
            lock.unlock();
        }
    }

    /** Returns the next message; empty on timeout. Only one thread may call this at a time. */
    Optional<ManagerMessage> receive(Duration timeout) throws SessionEndedException, InterruptedException {
        return switch (events.poll(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            case null -> Optional.empty();
            case Event.Message(ManagerMessage message) -> {
                // The queue now has space for one more message.
                lock.lock();
                try {
                    call.orElseThrow().request(1);
                } finally {
                    lock.unlock();
                }
                yield Optional.of(message);
            }
            case Event.End(SessionEndedException cause) -> throw cause;
        };
    }

    /** Cancels the stream. The receiving thread gets the given exception. */
    void fail(SessionEndedException cause) {
        callbacks.end(cause);
        lock.lock();
        try {
            call.ifPresent(activeCall -> activeCall.cancel(cause.reason(), null));
        } finally {
            lock.unlock();
        }
    }

    /** Half-closes the stream, so that the manager notices the end of the session immediately. */
    @Override
    public void close() {
        lock.lock();
        try {
            if (endCause.get() == null) {
                call.ifPresent(ClientCallStreamObserver::onCompleted);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Called on gRPC's threads. */
    private final class Callbacks implements ClientResponseObserver<AgentMessage, ManagerMessage> {

        @Override
        public void beforeStart(ClientCallStreamObserver<AgentMessage> requests) {
            requests.disableAutoRequestWithInitial(QUEUE_CAPACITY);
            requests.setOnReadyHandler(this::wakeSender);
            lock.lock();
            try {
                call = Optional.of(requests);
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onNext(ManagerMessage message) {
            if (!events.offer(new Event.Message(message))) {
                throw new IllegalStateException("the manager sent more messages than requested");
            }
        }

        @Override
        public void onError(Throwable error) {
            end(new SessionEndedException(Status.fromThrowable(error)));
        }

        @Override
        public void onCompleted() {
            end(new SessionEndedException("the manager ended the session"));
        }

        void end(SessionEndedException cause) {
            if (endCause.compareAndSet(null, cause)) {
                boolean _ = events.offer(new Event.End(cause)); // The extra queue slot is reserved for this event.
            }
            wakeSender();
        }

        private void wakeSender() {
            lock.lock();
            try {
                ready.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }
}
