package dev.mure.manager.api.grpc;

import dev.mure.manager.state.limits.Limits;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Limits the open reads of the Control API, each of which has a thread or an unread response. It decides on the
 * connection's event loop, and rejects there too, so that a burst of calls cannot queue up for threads.
 */
final class ReadCallLimit implements ServerCallExecutorSupplier, ServerInterceptor {

    /** Carries the decision to the interceptor. A client that sends it has only its own call rejected. */
    private static final Metadata.Key<String> REJECTED =
            Metadata.Key.of("mure-too-many-reads", Metadata.ASCII_STRING_MARSHALLER);

    private final Executor handlers;
    private final AtomicInteger open = new AtomicInteger();

    /** @param handlers runs all calls that are not rejected */
    ReadCallLimit(Executor handlers) {
        this.handlers = handlers;
    }

    @Override
    public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
        if (!BudgetInterceptor.isControlRead(call.getMethodDescriptor())) {
            return handlers;
        }
        GrpcConnection connection = GrpcConnection.of(call);
        if (open.get() >= Limits.READS && connection.reads.get() >= Limits.GUARANTEED_READS) {
            headers.put(REJECTED, "1");
            return null;
        }
        open.incrementAndGet();
        connection.reads.incrementAndGet();
        connection.afterCall(() -> {
            open.decrementAndGet();
            connection.reads.decrementAndGet();
        });
        return handlers;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (!headers.containsKey(REJECTED)) {
            return next.startCall(call, headers);
        }
        call.close(Status.UNAVAILABLE.withDescription("this manager has " + Limits.READS
                + " reads in progress: try again, or use another manager"), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
