package dev.mure.manager.lifecycle.recovery;

import static dev.mure.manager.NodeMutations.manager;
import static dev.mure.manager.NodeMutations.node;
import static dev.mure.manager.NodeMutations.session;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Transaction;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class PostRecoveryTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void raisesTheEpochAndKeepsOnlyTheSurvivingManager() throws RejectedException {
        ClusterState before = apply(ClusterState.empty(), List.of(
                Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c").setEpoch(4)).build(),
                node("left"), manager("left"),
                node("gone"), manager("gone"),
                node("both"), manager("both"), session("both", "left"),
                node("agent"), session("agent", "left")));

        ClusterState after = apply(before, PostRecovery.decision("left-1", false, NOW).decide(before, 1).mutations());

        assertThat(after.cluster().orElseThrow().getEpoch())
                .as("above that of an earlier recovery from another manager").isEqualTo(NOW.getEpochSecond());
        assertThat(after.nodes()).extracting(Node::getId).containsExactly("agent", "both", "left");
        assertThat(after.nodes()).filteredOn(Node::hasManager).extracting(Node::getId).containsExactly("left");
        assertThat(after.node("both").orElseThrow().getSession())
                .isEqualTo(before.node("both").orElseThrow().getSession());
    }

    @Test
    void waitsForTheAgentsOfAManagerWhoseAddressChanged() throws RejectedException {
        ClusterState before = apply(ClusterState.empty(), List.of(
                Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c").setEpoch(4)).build(),
                node("left"), manager("left"), node("agent"), session("agent", "left")));

        ClusterState after =
                apply(before, PostRecovery.decision("left-1", true, NOW).decide(before, 1_000).mutations());

        assertThat(after.cluster().orElseThrow().getAgentsAwaitedUntilClockMillis()).isEqualTo(301_000);
        assertThat(after.node("agent").orElseThrow().getSession().getManagerId())
                .as("a node that is no longer a manager")
                .isEmpty();
        assertThat(PostRecovery.decision("left-1", false, NOW).decide(before, 1_000).mutations()).hasSize(1);
    }

    private static ClusterState apply(ClusterState state, List<Mutation> mutations) {
        return Applier.applyAhead(state, Transaction.newBuilder().addAllMutations(mutations).build()).state();
    }
}
