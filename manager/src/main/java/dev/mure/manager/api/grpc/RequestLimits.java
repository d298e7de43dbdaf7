package dev.mure.manager.api.grpc;

import com.google.protobuf.Message;
import dev.mure.manager.api.common.Statuses;
import dev.mure.spec.InvalidSpecException;
import dev.mure.spec.RequestSizes;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Optional;

/**
 * Rejects unreasonably large requests to any method, by total size, list length and string length. Handlers behind this
 * interceptor can iterate over lists without checking their size.
 */
public final class RequestLimits implements ServerInterceptor {

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean rejected;

            @Override
            public void onMessage(Q message) {
                Optional<String> error = rejected ? Optional.empty() : validate((Message) message);
                if (error.isPresent()) {
                    rejected = true;
                    Status tooLarge = Status.INVALID_ARGUMENT.withDescription(error.get());
                    call.close(tooLarge, Statuses.nothingChanged(tooLarge));
                } else if (!rejected) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onHalfClose() {
                if (!rejected) {
                    super.onHalfClose();
                }
            }
        };
    }

    /** Returns the limit that the request exceeds, as an error message; empty if there is none. */
    static Optional<String> validate(Message request) {
        try {
            RequestSizes.check(request);
            return Optional.empty();
        } catch (InvalidSpecException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }
}
