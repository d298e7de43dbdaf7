package dev.mure.manager.api.grpc;

import dev.mure.manager.api.common.AppliedState;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A streaming call that ends when its caller's certificate is revoked. The handler sees a cancellation at once: gRPC
 * would tell it only after the client has read the status, which a client need never do.
 */
final class RevocableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

    private final Supplier<Optional<Status>> revocation;
    private boolean closed;
    private volatile boolean revoked;

    private RevocableCall(ServerCall<Q, R> call, Supplier<Optional<Status>> revocation) {
        super(call);
        this.revocation = revocation;
    }

    /** @param revocation supplies the status for the client, once the certificate is revoked */
    static <Q, R> ServerCall.Listener<Q> start(AppliedState state, Supplier<Optional<Status>> revocation,
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        RevocableCall<Q, R> revocable = new RevocableCall<>(call, revocation);
        Context.CancellableContext context = Context.current().withCancellation();
        RevocableCall<Q, R>.Handler handler =
                revocable.new Handler(Contexts.interceptCall(context, revocable, headers, next));
        Thread watcher = Thread.ofVirtual().name("revocation").start(() -> {
            Optional<Status> status = await(state, revocation);
            if (status.isPresent() && revocable.revoke(status.get())) {
                context.cancel(status.get().asException());
                handler.onCancel();
            }
        });
        Context.current().addListener(_ -> {
            if (!revocable.revoked) {
                watcher.interrupt();
            }
        }, Runnable::run);
        return handler;
    }

    private static Optional<Status> await(AppliedState state, Supplier<Optional<Status>> revocation) {
        try (AppliedState.ChangeSubscription changes =
                state.subscribe("revocation", delta -> delta.cluster() || delta.restored())) {
            Optional<Status> status = revocation.get();
            while (status.isEmpty() && changes.next().isPresent()) {
                status = revocation.get();
            }
            return status;
        } catch (InterruptedException e) {
            return Optional.empty(); // The call has ended.
        }
    }

    /** Returns false if the call has ended already. */
    private synchronized boolean revoke(Status status) {
        revoked = !closed;
        close(status, new Metadata());
        return revoked;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!closed) {
            super.sendHeaders(headers);
        }
    }

    /** Sends nothing that is newer than the revocation, even before the call is closed. */
    @Override
    public synchronized void sendMessage(R message) {
        if (!closed && revocation.get().isEmpty()) {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!closed) {
            closed = true;
            // A stream that lacks messages must not end as if it were complete.
            super.close(status.isOk() ? revocation.get().orElse(status) : status, trailers);
        }
    }

    @Override
    public boolean isCancelled() {
        return revoked || super.isCancelled();
    }

    /** Passes the events on one at a time, and nothing but the cancellation after a revocation. */
    private final class Handler extends ServerCall.Listener<Q> {
        private final ServerCall.Listener<Q> delegate;
        private boolean ended;

        Handler(ServerCall.Listener<Q> delegate) {
            this.delegate = delegate;
        }

        @Override
        public void onMessage(Q message) {
            deliver(() -> delegate.onMessage(message));
        }

        @Override
        public void onHalfClose() {
            deliver(delegate::onHalfClose);
        }

        @Override
        public void onReady() {
            deliver(delegate::onReady);
        }

        @Override
        public void onComplete() {
            deliver(delegate::onComplete);
        }

        @Override
        public synchronized void onCancel() {
            if (!ended) {
                ended = true;
                delegate.onCancel();
            }
        }

        private synchronized void deliver(Runnable event) {
            if (!revoked && !ended) {
                event.run();
            }
        }
    }
}
