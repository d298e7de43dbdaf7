package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.PutNode;
import dev.mure.v1.Transaction;
import org.junit.jupiter.api.Test;

class StateDigestTest {

    @Test
    void anyDifferenceInStateChangesTheDigest() {
        ClusterState state = withNode("n1", 1000);
        ClusterState restored = ClusterState.restore(state.snapshotHeader().build(), state.records().iterator());
        assertThat(StateDigest.of(restored).size()).isEqualTo(32);
        assertThat(StateDigest.of(restored)).isEqualTo(StateDigest.of(state));
        assertThat(StateDigest.of(withNode("n2", 1000))).isNotEqualTo(StateDigest.of(state));
        assertThat(StateDigest.of(withNode("n1", 1001))).as("its clock").isNotEqualTo(StateDigest.of(state));
    }

    private static ClusterState withNode(String id, long clockMillis) {
        Transaction transaction = Transaction.newBuilder()
                .setClockMillis(clockMillis)
                .addMutations(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(id).setName(id)))
                .build();
        return Applier.applyAhead(ClusterState.empty(), transaction).state();
    }
}
