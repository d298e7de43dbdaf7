package dev.mure.agent.session;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a manager is alive, with a standard gRPC health check on the session's connection. Otherwise a suspended
 * process or a network partition would go unnoticed for at least 10 s, the minimum keep-alive time that gRPC allows.
 * Any response counts as alive, even that the service is not implemented.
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

    private ManagerProbe() {}

    /** Returns true if the manager responds within the timeout. Blocks. */
    static boolean isResponsive(Channel channel, Duration timeout) {
        try {
            Empty _ = ClientCalls.blockingUnaryCall(channel, CHECK,
                    CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS),
                    Empty.getDefaultInstance());
            return true;
        } catch (StatusRuntimeException e) {
            Status.Code code = e.getStatus().getCode();
            return code != Status.Code.DEADLINE_EXCEEDED && code != Status.Code.UNAVAILABLE
                    && code != Status.Code.CANCELLED;
        }
    }
}
