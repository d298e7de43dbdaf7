package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenStream;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskCommand;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class AgentStreamsTest {

    private static final String AGENT_RESPONSE = "no such executable";

    @Test
    void abortsAConnectionAfterTheClientsCallWasCancelled() throws Exception {
        List<String> aborted = new ArrayList<>();
        AgentStreams streams = new AgentStreams("m1", new FakeState(), (_, query, _) -> {
            // Like a call to the manager that holds the agent's session.
            if (Context.current().isCancelled()) {
                throw Status.CANCELLED.asException();
            }
            aborted.add(query.getAbortConnection());
            return AgentResponse.getDefaultInstance();
        }, () -> "stream");
        Context.CancellableContext clientCall = Context.current().withCancellation();
        clientCall.close();

        clientCall.call(() -> {
            streams.abortConnection(Task.getDefaultInstance(), "stream");
            return null;
        });

        assertThat(aborted).containsExactly("stream");
    }

    @Test
    void aCommandWaitsForAnAgentThatReconnects() {
        Status failure = openCommand(NodeState.NODE_STATE_READY, AgentQueries.noSession("n1"));

        assertThat(failure.getDescription()).isEqualTo(AGENT_RESPONSE);
    }

    @Test
    void aCommandDoesNotWaitForANodeThatIsDown() {
        Status failure = openCommand(NodeState.NODE_STATE_DOWN, AgentQueries.noSession("n1"));

        assertThat(failure.getDescription()).isEqualTo("the agent of node n1 has no session");
    }

    @Test
    void aCommandThatMayHaveStartedIsNotRepeated() {
        Status failure = openCommand(NodeState.NODE_STATE_READY, Status.UNAVAILABLE.withDescription("session ended"));

        assertThat(failure.getDescription()).isEqualTo("session ended");
    }

    @Test
    void aCommandDoesNotStartAfterItsClientHasGone() throws Exception {
        Context.CancellableContext clientCall = Context.current().withCancellation();
        clientCall.close();

        Status failure = clientCall.call(() -> openCommand(NodeState.NODE_STATE_READY, AgentQueries.noSession("n1")));

        assertThat(failure.getDescription()).isEqualTo("the agent of node n1 has no session");
    }

    /** The first query fails. The agent refuses the next one, which shows that it has arrived. */
    private static Status openCommand(NodeState nodeState, Status firstFailure) {
        FakeState state = new FakeState();
        ClusterState _ = state.apply(
                Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n1").setName("n1")).build(),
                Mutation.newBuilder().setSetNodeState(SetNodeState.newBuilder().setNodeId("n1").setState(nodeState))
                        .build());
        AtomicBoolean failed = new AtomicBoolean();
        AgentStreams streams = new AgentStreams("m1", state, (_, _, _) -> {
            if (!failed.getAndSet(true)) {
                throw firstFailure.asException();
            }
            return AgentResponse.newBuilder().setError(AGENT_RESPONSE).build();
        }, () -> "stream");
        Task task = Task.newBuilder().setId("task").setNodeId("n1").build();

        return catchThrowableOfType(StatusException.class, () -> streams.openWhenConnected(task,
                OpenStream.newBuilder().setCommand(TaskCommand.getDefaultInstance()))).getStatus();
    }
}
