package dev.mure.agent.session;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A channel on which streams stay open but unary calls time out, as with a manager whose process is suspended. */
final class StalledChannel extends ManagedChannel {

    private final ManagedChannel delegate;
    private final BooleanSupplier stalled;

    /**
     * @param stalled while false, unary calls pass
     */
    StalledChannel(ManagedChannel delegate, BooleanSupplier stalled) {
        this.delegate = delegate;
        this.stalled = stalled;
    }

    @Override
    public <I, O> ClientCall<I, O> newCall(MethodDescriptor<I, O> method, CallOptions options) {
        return method.getType() == MethodDescriptor.MethodType.UNARY && stalled.getAsBoolean()
                ? new DeadlineExceeded<>()
                : delegate.newCall(method, options);
    }

    @Override
    public String authority() {
        return delegate.authority();
    }

    @Override
    public ManagedChannel shutdown() {
        delegate.shutdown();
        return this;
    }

    @Override
    public boolean isShutdown() {
        return delegate.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return delegate.isTerminated();
    }

    @Override
    public ManagedChannel shutdownNow() {
        delegate.shutdownNow();
        return this;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return delegate.awaitTermination(timeout, unit);
    }

    private static final class DeadlineExceeded<I, O> extends ClientCall<I, O> {

        @Override
        public void start(Listener<O> listener, Metadata headers) {
            listener.onClose(Status.DEADLINE_EXCEEDED, new Metadata());
        }

        @Override
        public void request(int messages) {
            // No response is ever delivered.
        }

        @Override
        public void cancel(@org.jspecify.annotations.Nullable String message,
                @org.jspecify.annotations.Nullable Throwable cause) {
            // The call is already closed.
        }

        @Override
        public void halfClose() {
            // The call is already closed.
        }

        @Override
        public void sendMessage(I message) {
            // The message is discarded.
        }
    }
}
