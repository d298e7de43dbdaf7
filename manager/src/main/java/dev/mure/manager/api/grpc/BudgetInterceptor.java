package dev.mure.manager.api.grpc;

import com.google.protobuf.MessageLite;
import dev.mure.manager.api.common.CapturedResponse;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.manager.state.limits.Limits;
import dev.mure.v1.ControlGrpc;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Charges the Control API's responses on the gRPC port to the {@link ResponseBudget}, until they have been sent. */
final class BudgetInterceptor implements ServerInterceptor {

    private final ResponseBudget budget;

    BudgetInterceptor(ResponseBudget budget) {
        this.budget = budget;
    }

    static boolean isControlRead(MethodDescriptor<?, ?> method) {
        return isControl(method) && method.isSafe();
    }

    private static boolean isControl(MethodDescriptor<?, ?> method) {
        return ControlGrpc.SERVICE_NAME.equals(method.getServiceName());
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        boolean unary = method.getType() == MethodType.UNARY;
        if (!isControl(method) || !(unary || MethodSchema.isWatch(method))) {
            return next.startCall(call, headers);
        }
        Receiver receiver = new Receiver(GrpcConnection.of(call));
        Reservation reservation = budget.open(receiver);
        receiver.connection.afterCall(reservation::close);
        if (!unary) {
            return new WatchCall<>(call, reservation, receiver).start(headers, next);
        }
        ServerCallHandler<Q, R> charging =
                (captured, metadata) -> Contexts.interceptCall(reservation.context(), captured, metadata, next);
        return CapturedResponse.onRequest(call, request -> {
            CapturedResponse<R> response = respond(method, reservation,
                    () -> settle(reservation, CapturedResponse.of(call, headers, charging, request)));
            receiver.onSending();
            response.replay(call);
        });
    }

    private static <R> CapturedResponse<R> respond(MethodDescriptor<?, R> method, Reservation reservation,
            Supplier<CapturedResponse<R>> builder) {
        try {
            return method.isSafe() ? reservation.build(builder) : builder.get();
        } catch (StatusException e) {
            return CapturedResponse.failure(e.getStatus(), new Metadata());
        }
    }

    private static <R> CapturedResponse<R> settle(Reservation reservation, CapturedResponse<R> response) {
        try {
            reservation.settle(response.message().map(BudgetInterceptor::size).orElse(0));
            return response;
        } catch (StatusRuntimeException e) {
            return CapturedResponse.failure(e.getStatus(), new Metadata());
        }
    }

    private static int size(Object message) {
        return ((MessageLite) message).getSerializedSize();
    }

    /** The client of one call. */
    private static final class Receiver implements ResponseBudget.Client {

        private final GrpcConnection connection;
        private volatile OptionalLong sendingSinceNanos = OptionalLong.empty();

        Receiver(GrpcConnection connection) {
            this.connection = connection;
        }

        void onSending() {
            if (sendingSinceNanos.isEmpty()) {
                sendingSinceNanos = OptionalLong.of(System.nanoTime());
            }
        }

        void onSent() {
            sendingSinceNanos = OptionalLong.empty();
        }

        /** The connection's progress may be that of other calls, so it extends the time only as far as HTTP's limit. */
        @Override
        public boolean isStalled() {
            long now = System.nanoTime();
            long sending = now - sendingSinceNanos.orElse(now);
            return Math.min(sending, now - connection.progressNanos()) > Limits.RESPONSE_STALL.toNanos()
                    || sending > HttpTimeouts.DEFAULT.response().toNanos();
        }

        @Override
        public void disconnect() {
            connection.disconnect();
        }
    }

    /** A watch, whose messages count until the transport is ready for more. */
    private static final class WatchCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

        private final Reservation reservation;
        private final Receiver receiver;
        private long unsentBytes;
        private volatile boolean closed;

        WatchCall(ServerCall<Q, R> call, Reservation reservation, Receiver receiver) {
            super(call);
            this.reservation = reservation;
            this.receiver = receiver;
        }

        ServerCall.Listener<Q> start(Metadata headers, ServerCallHandler<Q, R> next) {
            return new SimpleForwardingServerCallListener<>(next.startCall(this, headers)) {
                @Override
                public void onReady() {
                    releaseIfSent();
                    super.onReady();
                }
            };
        }

        @Override
        public void sendMessage(R message) {
            if (closed) {
                return;
            }
            int size = size(message);
            try {
                reservation.awaitAndCharge(size);
            } catch (StatusException e) {
                close(e.getStatus(), new Metadata());
                return;
            }
            synchronized (this) {
                if (!closed) {
                    receiver.onSending();
                    super.sendMessage(message);
                    unsentBytes += size;
                    releaseIfSent();
                }
            }
        }

        private synchronized void releaseIfSent() {
            if (isReady()) {
                receiver.onSent();
                reservation.release(unsentBytes);
                unsentBytes = 0;
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                super.close(status, trailers);
            }
        }

        /** Also ends the handler of a watch whose wait has timed out. */
        @Override
        public boolean isCancelled() {
            return closed || super.isCancelled();
        }
    }
}
