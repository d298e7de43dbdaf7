package dev.mure.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/** The transport to one manager. Never retries; every failure is a {@link StatusRuntimeException}. */
interface ManagerTransport extends AutoCloseable {

    /** Maximum size of a response message. */
    int MAX_MESSAGE_BYTES = 16 << 20;

    /** Calls a unary method. */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline deadline);

    /**
     * Calls a server-streaming method.
     *
     * @param heartbeats true to ask for heartbeats, which arrive among the messages
     */
    <Q, R> Responses<R> open(MethodDescriptor<Q, R> method, Q request, boolean heartbeats);

    /** Creates a call of a bidirectional method. */
    <Q, R> ClientCall<Q, R> duplex(MethodDescriptor<Q, R> method, CallOptions options);

    @Override
    void close();

    /** The messages of a server stream. */
    interface Responses<R> extends AutoCloseable {

        /** Returns null after the last message. Throws DEADLINE_EXCEEDED at the deadline, which ends the stream. */
        @Nullable R next(Deadline deadline);

        @Override
        void close();
    }
}
