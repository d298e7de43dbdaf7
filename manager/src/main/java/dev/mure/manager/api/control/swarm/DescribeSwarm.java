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
    public interface View {
        GetSwarmStatusResponse look();
    }

    private static final Duration ASK = Duration.ofMillis(800);

    private final LeaderClient leader;
    private final View own;

    public DescribeSwarm(LeaderClient leader, View own) {
        this.leader = leader;
        this.own = own;
    }

    GetSwarmStatusResponse look(GetSwarmStatusRequest request) throws InterruptedException {
        if (!request.getOwnView() && leader.address().isPresent()) {
            var answer = leader.ask(ControlGrpc.getGetSwarmStatusMethod(),
                    GetSwarmStatusRequest.newBuilder().setOwnView(true).build(), ASK);
            if (answer instanceof LeaderClient.Outcome.Answered<GetSwarmStatusResponse>(GetSwarmStatusResponse seen)) {
                return withSelf(seen);
            }
        }
        return own.look();
    }

    /**
     * Marks this manager as {@code self}, because the leader's response marks the leader and not the manager that the
     * client called.
     */
    private GetSwarmStatusResponse withSelf(GetSwarmStatusResponse seen) {
        GetSwarmStatusResponse.Builder answer = seen.toBuilder();
        answer.getManagersBuilderList()
                .forEach(manager -> manager.setSelf(manager.getNodeId().equals(leader.selfId())));
        return answer.build();
    }
}
