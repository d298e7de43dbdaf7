package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.object.CancelVolumeMove;
import dev.mure.manager.operations.object.MoveStart;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeRestore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests deployments while a long restore keeps all tasks off the volume. */
class StackVolumeMoveTest {

    private final StackScenario stack = new StackScenario();

    @BeforeEach
    void startRestore() throws Exception {
        stack.cluster.reportVolumeSupport("n1", "");
        VolumeMove restore = VolumeMove.newBuilder().addVolumes("data").setTargetNodeId("n1")
                .setRestore(VolumeRestore.newBuilder().setVolume("data").setNodeId("n1")).build();
        stack.cluster.commit(MoveStart.mutations(stack.state(), "m", restore, stack.cluster.now()).stream()
                .map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
    }

    private static ServiceSpec.Builder mount(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data")
                .setTarget("/data");
        return spec;
    }

    private void waitAnHour() {
        stack.advance(1).cluster.advance(60 * 60_000);
        assertThat(stack.advance(1).view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_UPDATING);
    }

    @Test
    void aNewServiceGetsItsFullDeadlineAfterwards() throws Exception {
        stack.service("db", "db:1", StackVolumeMoveTest::mount).deploy();
        waitAnHour();
        stack.decide(new CancelVolumeMove("data"));
        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void theWaitForAJobHasNoDeadlineMeanwhile() throws Exception {
        stack.service("job", "job:1", spec -> StackScenario.job().apply(mount(spec))).deploy();
        stack.advance(1).service("job", "job:2", spec -> StackScenario.job().apply(mount(spec))).deploy();
        waitAnHour();
    }
}
