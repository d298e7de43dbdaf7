package dev.mure.manager.api.peer;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.api.forwarding.SentTracer;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.AskAgentRequest;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.Session;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Routes a query to an agent through the manager that holds the agent's session. */
public record AgentQueryRouter(String selfId, AppliedState state, AgentQueries local, ManagerChannels channels)
        implements
            AgentQueries {

    @Override
    public AgentResponse query(String nodeId, AgentQuery query, Duration timeout)
            throws StatusException, InterruptedException {
        Optional<Node> target = state.current().node(nodeId);
        // Such an agent would ignore parts of the query, so its response could be wrong.
        if (target.filter(NodeConditions::isAgentTooOld).isPresent()) {
            throw Status.FAILED_PRECONDITION
                    .withDescription("the agent of node " + target.get().getName() + " is too old: upgrade Mure there")
                    .asException();
        }
        String managerId = target.map(Node::getSession).map(Session::getManagerId).orElse("");
        if (managerId.equals(selfId)) {
            return local.query(nodeId, query, timeout);
        }
        String address = state.current().node(managerId).map(node -> node.getManager().getGrpcAddress()).orElse("");
        if (address.isEmpty()) {
            throw AgentQueries.noSession(nodeId).asException();
        }
        SentTracer sent = new SentTracer();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .withStreamTracerFactory(sent);
        try {
            return ClientCalls.blockingUnaryCall(channels.to(address), PeerGrpc.getAskAgentMethod(), options,
                    AskAgentRequest.newBuilder().setNodeId(nodeId).setQuery(query).build()).getResponse();
        } catch (StatusRuntimeException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException("querying node " + nodeId);
            }
            // The state names a dead manager until the agent has connected to another.
            if (e.getStatus().getCode() == Status.Code.UNAVAILABLE && !sent.wasSent()) {
                throw AgentQueries.noSession(nodeId).withCause(e).asException();
            }
            throw e.getStatus().asException();
        }
    }
}
