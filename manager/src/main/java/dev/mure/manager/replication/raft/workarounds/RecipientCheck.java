package dev.mure.manager.replication.raft.workarounds;

import java.util.EnumSet;
import java.util.Optional;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Rejects messages that are addressed to another peer id. Ratis does not check the recipient: a member that lost its
 * disk and rejoined at its old address under a new id would also vote and acknowledge entries for the old id, and so
 * count twice.
 */
public final class RecipientCheck implements GrpcServices.Customizer {

    private final ByteString self;
    private final String peerId;
    private final GrpcServices.Customizer delegate;

    /**
     * Creates the check.
     *
     * @param delegate further customization of the services
     */
    public RecipientCheck(String peerId, GrpcServices.Customizer delegate) {
        this.peerId = peerId;
        this.delegate = delegate;
        self = ByteString.copyFromUtf8(peerId);
    }

    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        return delegate.customize(builder, types).intercept(new Interceptor());
    }

    private final class Interceptor implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                ServerCallHandler<Q, A> next) {
            return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
                private boolean rejected;

                @Override
                public void onMessage(Q message) {
                    if (!rejected && isForSelf(message)) {
                        super.onMessage(message);
                    } else if (!rejected) {
                        rejected = true;
                        call.close(Status.NOT_FOUND.withDescription("this is " + peerId), new Metadata());
                    }
                }

                @Override
                public void onHalfClose() {
                    if (!rejected) {
                        super.onHalfClose();
                    }
                }
            };
        }
    }

    private boolean isForSelf(Object message) {
        return header(message).filter(header -> !header.getReplyId().equals(self)).isEmpty();
    }

    private static Optional<RaftRpcRequestProto> header(Object message) {
        return switch (message) {
            case AppendEntriesRequestProto append -> Optional.of(append.getServerRequest());
            case RequestVoteRequestProto vote -> Optional.of(vote.getServerRequest());
            case InstallSnapshotRequestProto install -> Optional.of(install.getServerRequest());
            case StartLeaderElectionRequestProto transfer -> Optional.of(transfer.getServerRequest());
            case ReadIndexRequestProto read -> Optional.of(read.getServerRequest());
            default -> Optional.empty();
        };
    }
}
