package dev.mure.manager.api.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which failures permit a repeat. Manager m2 queries an agent whose session is on m1, over real gRPC. */
class AgentQueryRouterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private InMemoryManager holder;
    private InMemoryManager caller;

    @BeforeEach
    void start() throws IOException {
        holder = new InMemoryManager("m1", new FakeState(), TIMEOUT);
        caller = new InMemoryManager("m2", holder.state, TIMEOUT);
        holder.initialise();
        holder.registerManager(caller);
        holder.state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n1").setName("n1")).build());
        connectAgent(FeatureLevel.MINIMUM);
    }

    private void connectAgent(int level) {
        holder.state.apply(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("s1").setManagerId("m1")
                        .setDescription(NodeDescription.newBuilder().setFeatureLevel(level)))
                .build());
    }

    @AfterEach
    void stop() {
        holder.close();
        caller.close();
    }

    @Test
    void aQueryForADeadManagerWasNotSent() throws InterruptedException {
        holder.close();

        assertThat(query().getDescription()).isEqualTo(AgentQueries.noSession("n1").getDescription());
    }

    @Test
    void aQueryThatReachedTheManagerKeepsItsFailure() throws InterruptedException {
        holder.agents = (_, _, _) -> {
            throw Status.UNAVAILABLE.withDescription("the agent's session ended").asException();
        };

        assertThat(query().getDescription()).isEqualTo("the agent's session ended");
    }

    @Test
    void anAgentThatIsTooOldGetsNoQuery() throws InterruptedException {
        connectAgent(FeatureLevel.MINIMUM - 1);
        holder.agents = (_, _, _) -> AgentResponse.getDefaultInstance();

        assertThat(query()).returns(Status.Code.FAILED_PRECONDITION, Status::getCode)
                .returns("the agent of node n1 is too old: upgrade Mure there", Status::getDescription);
    }

    private Status query() throws InterruptedException {
        NodeTls tls = new NodeTls(InMemoryManager.TRUST.credentials("m2", NodeRole.MANAGER));
        try (ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime)) {
            return new AgentQueryRouter("m2", caller.state, caller.agents, channels)
                    .tryQuery("n1", AgentQuery.getDefaultInstance(), TIMEOUT).status();
        }
    }
}
