package dev.mure.manager.replication.raft.workarounds;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Reports when a peer's call fails in a way that may come from this member's disk. Ratis merely returns a failed write
 * of a snapshot's chunk to the peer, with the same exception as some protocol errors.
 *
 * @param onFailed called on Ratis' threads; must not block
 * @param delegate further customization of the services
 */
public record FailedCallNotifier(Runnable onFailed, GrpcServices.Customizer delegate)
        implements
            GrpcServices.Customizer {

    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        return delegate.customize(builder, types).intercept(new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                    ServerCallHandler<Q, A> next) {
                return next.startCall(new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void close(Status status, Metadata trailers) {
                        if (isIoError(status)) {
                            onFailed.run();
                        }
                        super.close(status, trailers);
                    }
                }, headers);
            }
        });
    }

    private static boolean isIoError(Status status) {
        Throwable cause = status.getCause();
        return cause instanceof UncheckedIOException
                || (cause instanceof IOException && !(cause instanceof RaftException));
    }
}
