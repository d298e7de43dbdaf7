package dev.mure.manager.planning.explain.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.Mutation;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PortConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClosedPortsTest {

    private static final ClosedPort CLOSED =
            ClosedPort.newBuilder().setProtocol(PortConfig.Protocol.TCP).setNumber(8080)
                    .setReason("java (process 4711) has it").build();

    private final Scenario scenario = Scenario.nodes(3).create("v1", 0).publish(8080).settle();

    private void reportClosedPorts(String node, String address, ClosedPort... closed) {
        scenario.commit(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder()
                        .setNodeId(node)
                        .setSessionId(node + "'")
                        .setManagerId("m1")
                        .setDescription(NodeMutations.agent().setTrafficAddress(address)
                                .addAllClosedPorts(List.of(closed)))));
    }

    private String message() {
        ClusterState state = scenario.state();
        return ClosedPorts.describe(state, state.services().iterator().next());
    }

    @Test
    void theFirstAgentOnAHostServesThePortForAllAgentsOnIt() {
        reportClosedPorts("n1", "10.0.0.1:7001");
        reportClosedPorts("n2", "10.0.0.1:7002", CLOSED);
        reportClosedPorts("n3", "10.0.0.3:7001");
        assertThat(message()).isEmpty();

        reportClosedPorts("n1", "10.0.0.1:7001", CLOSED);
        assertThat(message()).isEqualTo("port 8080 does not answer on n1, n2: java (process 4711) has it");
    }

    @Test
    void aPortIsClosedAtAnAddressThatNoAgentOfTheHostServes() {
        reportClosedPorts("n1", "10.0.0.1:7001", CLOSED.toBuilder().addAddresses("10.0.0.1").build());
        reportClosedPorts("n2", "10.0.0.1:7002", CLOSED.toBuilder().addAddresses("127.0.0.1").build());
        assertThat(message()).isEmpty();

        reportClosedPorts("n2", "10.0.0.1:7002", CLOSED);
        assertThat(message()).isEqualTo("port 8080 does not answer on n1, n2: java (process 4711) has it at 10.0.0.1");
    }

    @Test
    void aPortIsClosedIfNoNodeHasItsBindAddress() {
        var service = scenario.service().toBuilder();
        service.getEndpointBuilder().getPortsBuilder(0).setOnlyAt("10.9.9.9");
        scenario.commit(Mutation.newBuilder().setPutService(service));
        for (String node : List.of("n1", "n2", "n3")) {
            assertThat(message()).as("%s may have it", node).isEmpty();
            scenario.commit(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node)
                    .setSessionId(node + "'").setManagerId("m1")
                    .setDescription(NodeMutations.agent().addMissingPortAddresses("10.9.9.9"))));
        }

        assertThat(message()).isEqualTo("port 8080 does not answer: it is bound to 10.9.9.9, which no ready node has");
        assertThat(new PortAdvice(scenario.state())
                .forClosed(scenario.service(), ClosedPorts.of(scenario.state(), scenario.service()).getFirst())
                .command()).endsWith("--publish-add published=8080,target=80,protocol=tcp,only-at=ADDRESS web");
    }
}
