package dev.mure.manager.planning.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.Explanation;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetManagerRole;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the findings about the names and addresses of nodes. */
class NodeIdentityCausesTest {

    private final Scenario cluster = Scenario.nodes(3);

    @Test
    void notesASharedHostnameWhileBothNodesAreUp() {
        cluster.commit(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId("n2").setName("n1").setAvailability(Node.Availability.ACTIVE)));
        assertThat(explain(ManagerObservations.HEALTHY)).extracting(Explanation::getSummary).singleElement().asString()
                .startsWith("2 nodes have the hostname n1");

        cluster.nodeDown("n1");
        assertThat(explain(ManagerObservations.HEALTHY)).extracting(Explanation::getCause).containsExactly("node-down");
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.2, 10.0.0.9, manager-moved", "[fd00::2], [fd00::9], manager-moved",
        "10.0.0.2, 10.0.0.2, manager-silent", "[fd00::2], [fd00:0::2], manager-silent",
        "m2.test, 10.0.0.9, manager-silent", "10.0.0.2, 127.0.0.1, manager-silent"})
    void anUnreachableManagerHasMovedIfItsAgentHasAnotherAddress(String manager, String agent, String cause) {
        addManagers(manager, agent);

        assertThat(explain(ManagerObservations.HEALTHY)).isEmpty();
        assertThat(explain(secondUnreachable(Optional.empty()))).extracting(Explanation::getCause)
                .containsExactly(cause);
    }

    @Test
    void advisesNoDemotionWithoutAQuorum() {
        addManagers("10.0.0.2", "10.0.0.9");

        assertThat(explain(secondUnreachable(Optional.of("no quorum"))).getLast().getStep())
                .contains("old address back");
    }

    private void addManagers(String secondManager, String secondAgent) {
        cluster.commit(role("n1", "10.0.0.1"), role("n2", secondManager))
                .report("n2", node -> node.setTrafficAddress(secondAgent + ":7373"));
    }

    private static Mutation.Builder role(String node, String host) {
        return Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(node)
                .setRole(ManagerRole.newBuilder().setRaftPeerId(node + "-1").setGrpcAddress(host + ":7370")));
    }

    private static ManagerObservations secondUnreachable(Optional<String> quorumLost) {
        return new ManagerObservations(quorumLost, Optional.empty(), Map.of("n2", Instant.EPOCH), Optional.empty());
    }

    private List<Explanation> explain(ManagerObservations managers) {
        return new Explanations(cluster.state(), cluster.now(), managers).all();
    }
}
