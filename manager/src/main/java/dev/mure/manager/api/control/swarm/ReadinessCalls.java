package dev.mure.manager.api.control.swarm;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.explain.NodeReadiness;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.CheckReadiness;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetNodeReadinessRequest;
import dev.mure.v1.GetNodeReadinessResponse;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.Node;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Handles GetNodeReadiness, which a client polls while it waits for a node to be back in service. */
public record ReadinessCalls(AgentQueries agents, DescribeSwarm swarm, LongSupplier stateClock)
        implements
            ControlMethods.MethodGroup {

    private static final Duration AGENT_TIMEOUT = Duration.ofSeconds(2);
    private static final AgentQuery QUERY =
            AgentQuery.newBuilder().setCheckReadiness(CheckReadiness.getDefaultInstance()).build();

    @Override
    public void addTo(ControlMethods methods) {
        methods.read(ControlGrpc.getGetNodeReadinessMethod(), this::check);
    }

    private GetNodeReadinessResponse check(GetNodeReadinessRequest request, ClusterState state)
            throws RejectedException, InterruptedException {
        Node node = ObjectLookup.node(state, request.getNode());
        if (node.getAvailability() != Node.Availability.ACTIVE) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "node " + node.getName() + " is no longer active: it was drained or paused");
        }
        AgentResult result = agents.tryQuery(node.getId(), QUERY, AGENT_TIMEOUT);
        NodeReadiness readiness = new NodeReadiness(state, node, stateClock.getAsLong(),
                result.hasResponse() ? Optional.of(result.response()) : Optional.empty());
        return GetNodeReadinessResponse.newBuilder().addAllAwaited(
                readiness.findAwaited(swarm.describe(GetSwarmStatusRequest.getDefaultInstance()),
                        request.getMinIndex()))
                .build();
    }
}
