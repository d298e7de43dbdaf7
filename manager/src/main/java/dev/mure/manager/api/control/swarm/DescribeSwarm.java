package dev.mure.manager.api.control.swarm;

import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import java.time.Duration;

/** Reports the status of the managers: the leader's view if a leader responds, otherwise this manager's own. */
public final class DescribeSwarm {

    /** A manager's local view. A port, implemented on top of {@code raft} and the peer health checks. */
    @FunctionalInterface
    public interface LocalView {
        GetSwarmStatusResponse describe();
    }

    private static final Duration LEADER_QUERY_TIMEOUT = Duration.ofMillis(800);

    private final LeaderClient leader;
    private final LocalView local;

    public DescribeSwarm(LeaderClient leader, LocalView local) {
        this.leader = leader;
        this.local = local;
    }

    GetSwarmStatusResponse describe(GetSwarmStatusRequest request) throws InterruptedException {
        if (!request.getOwnView() && leader.address().isPresent()) {
            var result = leader.call(ControlGrpc.getGetSwarmStatusMethod(),
                    GetSwarmStatusRequest.newBuilder().setOwnView(true).build(), LEADER_QUERY_TIMEOUT);
            if (result instanceof LeaderClient.Outcome.Succeeded<GetSwarmStatusResponse>(GetSwarmStatusResponse leaderView)) {
                return withSelf(leaderView);
            }
        }
        return local.describe();
    }

    /**
     * Marks this manager as {@code self}, because the leader's response marks the leader and not the manager that the
     * client called.
     */
    private GetSwarmStatusResponse withSelf(GetSwarmStatusResponse leaderView) {
        GetSwarmStatusResponse.Builder result = leaderView.toBuilder();
        result.getManagersBuilderList()
                .forEach(manager -> manager.setSelf(manager.getNodeId().equals(leader.selfId())));
        return result.build();
    }
}
