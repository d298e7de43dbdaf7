package dev.mure.manager.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Transaction;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests node lookup when several nodes have the same name. */
class ObjectLookupTest {

    private static final ClusterState STATE = Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder()
            .addAllMutations(node("old1", "n2", NodeState.NODE_STATE_DOWN))
            .addAllMutations(node("new1", "n2", NodeState.NODE_STATE_READY))
            .addAllMutations(node("one", "twin", NodeState.NODE_STATE_READY))
            .addAllMutations(node("two", "twin", NodeState.NODE_STATE_READY))
            .addAllMutations(node("gone1", "n3", NodeState.NODE_STATE_DOWN))
            .build()).state();

    @Test
    void nameResolvesToTheNodeThatIsNotDown() throws RejectedException {
        assertThat(ObjectLookup.node(STATE, "n2").getId()).isEqualTo("new1");
        assertThat(ObjectLookup.node(STATE, "old1").getId()).isEqualTo("old1");
        assertThat(ObjectLookup.node(STATE, "n3").getId()).isEqualTo("gone1");
    }

    @Test
    void ambiguousNameListsTheMatchingIds() {
        assertThatThrownBy(() -> ObjectLookup.node(STATE, "twin")).isInstanceOf(RejectedException.class)
                .hasMessage("node twin is ambiguous (2 matches found): use the id, one or two");
        assertThatThrownBy(() -> ObjectLookup.unambiguousNode(STATE, "n2")).isInstanceOf(RejectedException.class)
                .hasMessage("node n2 is ambiguous (2 matches found): use the id, new1 or old1 (down)");
    }

    private static Iterable<Mutation> node(String id, String name, NodeState state) {
        return List.of(
                Mutation.newBuilder()
                        .setPutNode(PutNode.newBuilder().setId(id).setName(name)
                                .setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder().setSetNodeState(SetNodeState.newBuilder().setNodeId(id).setState(state)).build());
    }
}
