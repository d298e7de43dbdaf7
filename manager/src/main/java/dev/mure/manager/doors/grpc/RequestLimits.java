package dev.mure.manager.doors.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.spec.SpecLimits;
import dev.mure.spec.SpecValidation;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Refuses requests that are larger than any sensible one, whatever they ask: in all, in the length of a list, in the length of a text.
 * Handlers behind it may go through lists without counting.
 */
public final class RequestLimits implements ServerInterceptor {

    /** Nothing in a message can have more elements, or longer texts, than the message has bytes. */
    private static final int HARMLESS_BYTES = Math.min(SpecLimits.ELEMENTS, SpecLimits.TEXT_BYTES);

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean refused;

            @Override
            public void onMessage(Q message) {
                Optional<String> fault = refused ? Optional.empty() : fault((Message) message);
                if (fault.isPresent()) {
                    refused = true;
                    call.close(Status.INVALID_ARGUMENT.withDescription(fault.get()), new Metadata());
                } else if (!refused) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }

    /** What is wrong with a request; empty if nothing is. */
    static Optional<String> fault(Message request) {
        int size = request.getSerializedSize();
        if (size > SpecLimits.REQUEST_BYTES) {
            return Optional.of("the request has " + size + " bytes: at most " + SpecLimits.REQUEST_BYTES
                    + " (1 MiB) are allowed");
        }
        return size > HARMLESS_BYTES ? inside(request) : Optional.empty();
    }

    private static Optional<String> inside(Message message) {
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            Collection<?> values = field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
            if (values.size() > SpecLimits.ELEMENTS) {
                return Optional.of(field.getKey().getName() + ": has " + values.size() + " elements: at most "
                        + SpecLimits.ELEMENTS + " are allowed");
            }
            for (Object value : values) {
                Optional<String> fault = switch (value) {
                    case Message inner -> inside(inner);
                    case String text when isTooLong(text) -> Optional.of(field.getKey().getName() + ": "
                            + SpecValidation.quoted(text) + " is too long: at most " + SpecLimits.TEXT_BYTES
                            + " bytes are allowed");
                    default -> Optional.empty();
                };
                if (fault.isPresent()) {
                    return fault;
                }
            }
        }
        return Optional.empty();
    }

    /** A character has at most three bytes per UTF-16 unit, so most texts need not be looked at. */
    private static boolean isTooLong(String text) {
        return text.length() > SpecLimits.TEXT_BYTES / 3
                && text.getBytes(StandardCharsets.UTF_8).length > SpecLimits.TEXT_BYTES;
    }
}
