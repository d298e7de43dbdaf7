package dev.mure.manager.api.common;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Adds the reason why this manager cannot serve to gRPC health responses, which carry only a status, as the trailer
 * {@code mure-not-ready}. Anonymous callers do not get the reason, because it names managers and their addresses.
 */
public final class HealthReasonInterceptor implements ServerInterceptor {

    static final Metadata.Key<String> NOT_READY =
            Metadata.Key.of("mure-not-ready", Metadata.ASCII_STRING_MARSHALLER);

    /** Characters that are not allowed in a header. */
    private static final Pattern NOT_ASCII = Pattern.compile("[^\\x20-\\x7e]");

    private final Supplier<Optional<String>> notReadyReason;

    public HealthReasonInterceptor(Supplier<Optional<String>> notReadyReason) {
        this.notReadyReason = notReadyReason;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (Caller.current().kind() == Caller.Kind.NOBODY) {
            return next.startCall(call, headers);
        }
        return next.startCall(new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
                notReadyReason.get().ifPresent(
                        reason -> trailers.put(NOT_READY, NOT_ASCII.matcher(reason).replaceAll("?")));
                super.close(status, trailers);
            }
        }, headers);
    }
}
