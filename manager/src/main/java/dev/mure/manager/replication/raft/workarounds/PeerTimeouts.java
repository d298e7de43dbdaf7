package dev.mure.manager.replication.raft.workarounds;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * The election timeouts of the other members, which they announce in their pings. Ratis assumes that all members have
 * the same timeout. A follower with a shorter one than its leader would keep starting elections between two heartbeats.
 * Thread-safe.
 */
public final class PeerTimeouts {

    /** The timeout that is assumed until a peer announces its own. */
    static final Duration UNANNOUNCED = Duration.ofMillis(150);

    private static final RaftGroupIdProto NO_GROUP =
            RaftGroupIdProto.newBuilder().setId(RaftGroupId.valueOf(new UUID(0, 1)).toByteString()).build();

    private final Map<String, Duration> announced = new ConcurrentHashMap<>();

    /** Builds a ping: a pre-vote for a nonexistent group, which Ratis rejects without side effects. */
    public static RequestVoteRequestProto ping(String from, String to, Duration electionTimeout) {
        RaftRpcRequestProto header = RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftPeerId.valueOf(from).toByteString())
                .setReplyId(RaftPeerId.valueOf(to).toByteString())
                .setRaftGroupId(NO_GROUP)
                .setTimeoutMs(electionTimeout.toMillis())
                .build();
        return RequestVoteRequestProto.newBuilder().setServerRequest(header).setPreVote(true).build();
    }

    public static boolean isPing(RaftRpcRequestProto header) {
        return header.getRaftGroupId().equals(NO_GROUP);
    }

    /** Returns a peer's minimum election timeout. */
    Duration of(String peerId) {
        return announced.getOrDefault(peerId, UNANNOUNCED);
    }

    /** Returns a customization of the services that records the timeouts in incoming pings. */
    public GrpcServices.Customizer recorder(GrpcServices.Customizer delegate) {
        return new GrpcServices.Customizer() {
            @Override
            public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
                return delegate.customize(builder, types).intercept(new Interceptor());
            }
        };
    }

    /** Records the timeout in a request's header, if the request is a ping. */
    void record(RaftRpcRequestProto header) {
        if (isPing(header)) {
            announced.put(header.getRequestorId().toStringUtf8(),
                    header.getTimeoutMs() > 0 ? Duration.ofMillis(header.getTimeoutMs()) : UNANNOUNCED);
        }
    }

    private final class Interceptor implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                ServerCallHandler<Q, A> next) {
            return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
                @Override
                public void onMessage(Q message) {
                    if (message instanceof RequestVoteRequestProto vote) {
                        record(vote.getServerRequest());
                    }
                    super.onMessage(message);
                }
            };
        }
    }
}
