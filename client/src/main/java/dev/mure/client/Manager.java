package dev.mure.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/** The way to one manager. Tries nothing twice; whatever fails is a {@link StatusRuntimeException}. */
interface Manager extends AutoCloseable {

    /** The most that a manager sends at once. */
    int MESSAGE_BYTES = 16 << 20;

    /** Calls a method that answers once. */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline deadline);

    /** Calls a method whose answers come bit by bit. */
    <Q, R> Answers<R> open(MethodDescriptor<Q, R> method, Q request);

    /** For a method that streams both ways. */
    <Q, R> ClientCall<Q, R> duplex(MethodDescriptor<Q, R> method, CallOptions options);

    @Override
    void close();

    /** What a manager streams. */
    interface Answers<R> extends AutoCloseable {

        /** Null after the last; DEADLINE_EXCEEDED if none comes in time, which is the end too. */
        @Nullable R next(Deadline deadline);

        @Override
        void close();
    }
}
