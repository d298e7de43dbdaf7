package dev.mure.manager.replication.raft.workarounds;

import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Ratis' gRPC transport between members, using {@link PeerLogAppender}. Public, because Ratis instantiates it by class
 * name.
 */
public final class PeerRpc implements RpcType {

    private static final String TIMEOUTS_KEY = PeerTimeouts.class.getName();
    private static final String COMMITS_KEY = FollowerCommits.class.getName();

    /** Configures a server to use this transport. */
    public static void configure(RaftProperties properties, Parameters parameters, PeerTimeouts timeouts,
            FollowerCommits commits) {
        parameters.put(COMMITS_KEY, commits, FollowerCommits.class);
        parameters.put(TIMEOUTS_KEY, timeouts, PeerTimeouts.class);
        RaftConfigKeys.Rpc.setType(properties, new PeerRpc());
    }

    /** True if a call failed without any response from the peer. */
    public static boolean isNoResponse(Exception failure) {
        return isConnectionFailure(failure) || code(failure) == Status.Code.DEADLINE_EXCEEDED;
    }

    /** True if a call failed because there was no connection. */
    public static boolean isConnectionFailure(Exception failure) {
        return code(failure) == Status.Code.UNAVAILABLE;
    }

    private static Status.Code code(Exception failure) {
        return Status.fromThrowable(failure).getCode();
    }

    @Override
    public String name() {
        return PeerRpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        PeerTimeouts timeouts = parameters.getNonNull(TIMEOUTS_KEY, PeerTimeouts.class);
        FollowerCommits commits = parameters.getNonNull(COMMITS_KEY, FollowerCommits.class);
        return new GrpcFactory(parameters) {
            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
                return new PeerLogAppender(server, state, follower, timeouts, commits);
            }
        };
    }
}
