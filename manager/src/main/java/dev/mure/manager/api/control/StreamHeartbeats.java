package dev.mure.manager.api.control;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.forwarding.Quorum;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Adds heartbeats to each stream whose response has a {@code heartbeat} field, so that a client can tell a quiet stream
 * from a manager that hangs or is partitioned. Clients opt in with a header, because others would take a heartbeat for
 * data.
 */
public final class StreamHeartbeats implements ServerInterceptor {

    public static final Metadata.Key<String> HEADER =
            Metadata.Key.of("mure-heartbeats", Metadata.ASCII_STRING_MARSHALLER);
    private static final String FIELD = "heartbeat";
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Quorum quorum;

    public StreamHeartbeats(Quorum quorum) {
        this.quorum = quorum;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (!"true".equals(headers.get(HEADER))
                || MethodSchema.of(call.getMethodDescriptor()).getOutputType().findFieldByName(FIELD) == null) {
            return next.startCall(call, headers);
        }
        HeartbeatCall<Q, R> stream = new HeartbeatCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(stream, headers)) {
            @Override
            public void onHalfClose() {
                super.onHalfClose();
                // A watch starts with its first message: until then, it may wait for a leader, and its client should
                // time out. A log may never have a message.
                if (!MethodSchema.isWatch(call.getMethodDescriptor())) {
                    stream.startHeartbeats();
                }
            }

            @Override
            public void onCancel() {
                stream.ended.countDown();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                stream.ended.countDown();
                super.onComplete();
            }
        };
    }

    private final class HeartbeatCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

        private final CountDownLatch ended = new CountDownLatch(1);
        private boolean headersSent;
        private boolean started;

        HeartbeatCall(ServerCall<Q, R> call) {
            super(call);
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!headersSent) {
                headersSent = true;
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(R message) {
            super.sendMessage(message);
            startHeartbeats();
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            ended.countDown();
            super.close(status, trailers);
        }

        /** Sends the first heartbeat at once, because it tells the client to expect more. */
        synchronized void startHeartbeats() {
            if (!started) {
                started = true;
                sendHeartbeat();
                StreamThread.start("heartbeats", this::sendPeriodically);
            }
        }

        private void sendPeriodically() {
            try {
                while (!ended.await(INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
                    // Nothing is queued for a client that has yet to read earlier messages.
                    if (isReady()) {
                        sendHeartbeat();
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private synchronized void sendHeartbeat() {
            if (ended.getCount() > 0) {
                sendHeaders(new Metadata());
                super.sendMessage(heartbeat());
            }
        }

        @SuppressWarnings("unchecked") // The builder builds a message of the response's own type.
        private R heartbeat() {
            Message prototype = (Message) Objects.requireNonNull(
                    ((PrototypeMarshaller<R>) getMethodDescriptor().getResponseMarshaller()).getMessagePrototype());
            Descriptor type = prototype.getDescriptorForType();
            Message.Builder heartbeat = prototype.newBuilderForType().setField(type.findFieldByName(FIELD), true);
            Freshness freshness = Freshness.ofStream(quorum.leaderlessSince(), quorum.lossReason());
            if (freshness.stale()) {
                heartbeat.setField(type.findFieldByName("stale"), true)
                        .setField(type.findFieldByName("staleness"), freshness.staleness());
            }
            return (R) heartbeat.build();
        }
    }
}
