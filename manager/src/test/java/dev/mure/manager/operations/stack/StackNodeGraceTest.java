package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.RolloutState;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests deployments while a silent node keeps its tasks. */
class StackNodeGraceTest {

    private final StackScenario stack = new StackScenario();

    @BeforeEach
    void extendGrace() {
        stack.cluster.updateCluster(cluster -> cluster.setExtendedNodeGrace(Durations.fromHours(1)));
    }

    @Test
    void neitherScalingNorItsRollbackWaitsForTheSilentSlot() throws RejectedException {
        stack.service("web", "web:1", StackScenario.replicas(3)).deploySuccessfully();
        stack.cluster.nodeDown("n2");

        stack.service("web", "web:1", StackScenario.replicas(4)).deploy();
        assertThat(stack.advance(5).view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(stack.runningImages()).isEqualTo("web=web:1,web:1,web:1");

        stack.rollBack();
        assertThat(stack.advance(5).view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void aSilentSlotIsNoEvidenceForANewService() throws RejectedException {
        stack.service("web", "web:1", spec -> {
            spec.getUpdateBuilder().setMonitor(Durations.fromSeconds(30));
            return spec;
        }).deploy();

        stack.advance(1).cluster.nodeDown("n1");

        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }
}
