package dev.mure.manager.api.common;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The response to a unary call, held back by an interceptor that may run the handler again. */
public record CapturedResponse<R>(Metadata headers, Optional<R> message, Status status, Metadata trailers) {

    /** Returns a listener that waits for the complete request, then handles it on the call's (virtual) thread. */
    public static <Q> ServerCall.Listener<Q> onRequest(ServerCall<Q, ?> call, Consumer<Q> handler) {
        // Request one more message than a unary call may have, so that a second one is delivered too.
        call.request(2);
        return new ServerCall.Listener<>() {
            private @Nullable Q request;

            @Override
            public void onMessage(Q message) {
                request = message;
            }

            @Override
            public void onHalfClose() {
                if (request == null) {
                    Status empty = Status.INVALID_ARGUMENT.withDescription("the request has no message");
                    call.close(empty, Statuses.nothingChanged(empty));
                } else {
                    handler.accept(request);
                }
            }
        };
    }

    /** Runs a handler, which must respond before it returns. */
    public static <Q, R> CapturedResponse<R> of(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next,
            Q request) {
        CapturingCall<Q, R> capturing = new CapturingCall<>(call);
        ServerCall.Listener<Q> listener = next.startCall(capturing, headers);
        listener.onMessage(request);
        listener.onHalfClose();
        return capturing.response == null
                ? failure(Status.INTERNAL.withDescription("the request got no response"), new Metadata())
                : capturing.response;
    }

    public static <R> CapturedResponse<R> success(R message) {
        return new CapturedResponse<>(new Metadata(), Optional.of(message), Status.OK, new Metadata());
    }

    public static <R> CapturedResponse<R> failure(Status status, Metadata trailers) {
        return new CapturedResponse<>(new Metadata(), Optional.empty(), status, trailers);
    }

    /** Sends the response. */
    public void replay(ServerCall<?, R> call) {
        if (call.isCancelled()) {
            return;
        }
        if (message.isPresent()) {
            call.sendHeaders(headers);
            call.sendMessage(message.get());
        }
        call.close(status, trailers);
    }

    private static final class CapturingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

        private Metadata headers = new Metadata();
        private Optional<R> message = Optional.empty();
        private @Nullable CapturedResponse<R> response;

        CapturingCall(ServerCall<Q, R> call) {
            super(call);
        }

        @Override
        public void request(int numMessages) {
            // The message has already been received.
        }

        @Override
        public void sendHeaders(Metadata headers) {
            this.headers = headers;
        }

        @Override
        public void sendMessage(R message) {
            this.message = Optional.of(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            response = new CapturedResponse<>(headers, message, status, trailers);
        }
    }
}
