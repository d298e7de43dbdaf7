package dev.mure.manager.api.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.v1.RequestId;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.slf4j.event.Level;

/**
 * Logs each unary call with its caller, method and outcome. Client writes are logged at INFO with the client's request
 * id, both on the receiving manager and on the leader; other calls are logged at DEBUG. Messages that a handler logs on
 * its own thread also carry the request id, under the MDC key {@link #REQUEST}.
 */
public final class CallLogger implements ServerInterceptor {

    /** MDC key of the request id. */
    static final String REQUEST = "request";

    /** Is notified of every completed call. Must not block. */
    public interface Listener {

        /**
         * Called when a call has completed.
         *
         * @param method {@code Service/Method}, without the service's package
         * @param latency the time from the complete request to the end of the response
         */
        void onCompleted(String method, Status.Code code, Duration latency);
    }

    private static final Logger log = LoggerFactory.getLogger(CallLogger.class);

    private static final double TENTH_OF_A_MILLI = TimeUnit.MICROSECONDS.toNanos(100);
    private static final int MAX_ID_LENGTH = 64;
    /** Prevents log injection through a client's request id. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[^\\x21-\\x7e]");

    private final Listener listener;
    private final LongSupplier nanoTime;

    /**
     * Creates a logger.
     *
     * @param nanoTime monotonic time in nanoseconds
     */
    public CallLogger(Listener listener, LongSupplier nanoTime) {
        this.listener = listener;
        this.nanoTime = nanoTime;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (call.getMethodDescriptor().getType() != MethodType.UNARY) {
            return next.startCall(call, headers);
        }
        LoggingCall<Q, R> loggingCall = new LoggingCall<>(call, headers.containsKey(LeaderClient.FORWARDED));
        return new LoggingListener<>(next.startCall(loggingCall, headers), loggingCall);
    }

    /** Returns the sanitized request id, if the message has such a field. */
    private static Optional<String> requestId(Object message) {
        if (message instanceof Message request) {
            FieldDescriptor field = request.getDescriptorForType().findFieldByName(REQUEST);
            if (field != null && !field.isRepeated() && request.getField(field) instanceof RequestId id) {
                String printable = UNPRINTABLE.matcher(id.getId()).replaceAll("_");
                return Optional.of(printable.substring(0, Math.min(MAX_ID_LENGTH, printable.length())));
            }
        }
        return Optional.empty();
    }

    private final class LoggingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

        private final Caller caller = Caller.current();
        private final boolean forwarded;
        private final AtomicBoolean ended = new AtomicBoolean();
        private volatile long startNanos = nanoTime.getAsLong();
        private volatile Optional<String> request = Optional.empty();

        LoggingCall(ServerCall<Q, R> call, boolean forwarded) {
            super(call);
            this.forwarded = forwarded;
        }

        void onRequest(Q message) {
            startNanos = nanoTime.getAsLong();
            request = requestId(message);
        }

        /** Runs the handler with the request id in the MDC. */
        void runWithRequestId(Runnable handler) {
            Optional<String> id = request.filter(text -> !text.isEmpty());
            id.ifPresent(text -> MDC.put(REQUEST, text));
            try {
                handler.run();
            } finally {
                id.ifPresent(_ -> MDC.remove(REQUEST));
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            super.close(status, trailers);
            end(status);
        }

        void end(Status status) {
            if (!ResponseBudget.willRepeatCurrentCall() && ended.compareAndSet(false, true)) {
                Duration latency = Duration.ofNanos(nanoTime.getAsLong() - startNanos);
                String method = method();
                listener.onCompleted(method, status.getCode(), latency);
                Level level = request.isPresent() ? Level.INFO : Level.DEBUG;
                if (log.isEnabledForLevel(level)) {
                    runWithRequestId(() -> log.atLevel(level).log("{} of {}{}: {} in {} ms", method, caller.describe(),
                            forwarded ? ", forwarded by another manager" : "", outcome(status),
                            Math.round(latency.toNanos() / TENTH_OF_A_MILLI) / 10.0));
                }
            }
        }

        private String method() {
            String full = getMethodDescriptor().getFullMethodName();
            return full.substring(full.lastIndexOf('.') + 1);
        }

        private static String outcome(Status status) {
            String description = status.getDescription();
            return status.isOk() || description == null
                    ? status.getCode().name()
                    : status.getCode() + ", " + description;
        }
    }

    private static final class LoggingListener<Q> extends SimpleForwardingServerCallListener<Q> {

        private final CallLogger.LoggingCall<Q, ?> loggingCall;

        LoggingListener(ServerCall.Listener<Q> delegate, CallLogger.LoggingCall<Q, ?> loggingCall) {
            super(delegate);
            this.loggingCall = loggingCall;
        }

        @Override
        public void onMessage(Q message) {
            loggingCall.onRequest(message);
            super.onMessage(message);
        }

        @Override
        public void onHalfClose() {
            loggingCall.runWithRequestId(super::onHalfClose);
        }

        @Override
        public void onCancel() {
            loggingCall.end(Status.CANCELLED);
            super.onCancel();
        }
    }
}
