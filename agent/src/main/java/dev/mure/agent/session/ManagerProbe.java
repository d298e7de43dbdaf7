package dev.mure.agent.session;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Detects a manager that has gone silent. Otherwise a suspended process or a network partition would go unnoticed for
 * at least 10 s, the minimum keep-alive time that gRPC allows. Every message shows that the manager is alive. Only
 * when none arrives is it probed, with a standard gRPC health check on the session's connection.
 */
final class ManagerProbe {

    /**
     * Uses empty messages instead of the standard ones: the check covers the whole server, so their fields are
     * irrelevant.
     */
    private static final MethodDescriptor<Empty, Empty> CHECK = MethodDescriptor.<Empty, Empty>newBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .setRequestMarshaller(ProtoUtils.marshaller(Empty.getDefaultInstance()))
            .setResponseMarshaller(ProtoUtils.marshaller(Empty.getDefaultInstance()))
            .build();

    /** The timeout is waited for in steps, so that a pause of this process uses up only one of them. */
    private static final int TIMEOUT_STEPS = 5;

    private final Channel channel;
    private final Duration interval;
    private final Duration timeout;
    private volatile long lastHeardNanos = System.nanoTime();

    ManagerProbe(Channel channel, Duration interval, Duration timeout) {
        this.channel = channel;
        this.interval = interval;
        this.timeout = timeout;
    }

    /** Records a message from the manager. Thread-safe. */
    void onMessage() {
        lastHeardNanos = System.nanoTime();
    }

    /** Blocks for as long as the manager is responsive. */
    void awaitSilence() throws InterruptedException {
        while (true) {
            long heardNanos = lastHeardNanos;
            Duration remaining = interval.minusNanos(System.nanoTime() - heardNanos);
            if (remaining.isPositive()) {
                Thread.sleep(remaining);
            } else if (responds(heardNanos)) {
                onMessage();
            } else {
                return;
            }
        }
    }

    private boolean responds(long heardNanos) throws InterruptedException {
        Future<Empty> response =
                ClientCalls.futureUnaryCall(channel.newCall(CHECK, CallOptions.DEFAULT), Empty.getDefaultInstance());
        try {
            for (int step = 0; step < TIMEOUT_STEPS; step++) {
                if (awaitResponse(response) || lastHeardNanos != heardNanos) {
                    return true;
                }
            }
            return false;
        } finally {
            response.cancel(true);
        }
    }

    /** Any response counts, even that the service is not implemented. */
    private boolean awaitResponse(Future<Empty> response) throws InterruptedException {
        try {
            Empty _ = response.get(timeout.toNanos() / TIMEOUT_STEPS, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            Status.Code code = Status.fromThrowable(e).getCode();
            return code != Status.Code.DEADLINE_EXCEEDED && code != Status.Code.UNAVAILABLE
                    && code != Status.Code.CANCELLED;
        }
    }
}
