package dev.mure.manager.api.common;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.function.Function;

/** Lets a test set the caller's identity on a server without TLS. */
public final class TestCallers {

    private TestCallers() {}

    /** Returns a caller that is authenticated as a worker. */
    public static Caller worker(String nodeId) {
        return new Caller(Caller.Kind.WORKER, nodeId);
    }

    /** Returns an interceptor that derives the caller from the request headers. */
    public static ServerInterceptor fromHeaders(Function<Metadata, Caller> resolver) {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
                    ServerCallHandler<Q, R> next) {
                return Contexts.interceptCall(Context.current().withValue(Caller.CONTEXT_KEY, resolver.apply(headers)),
                        call,
                        headers, next);
            }
        };
    }
}
