package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests which updates start a new run of a job and which continue the current run. */
class JobUpdatesTest {

    private final FakeState state = new FakeState();

    private void decide(Decision<?> decision) throws RejectedException {
        state.apply(decision.decide(state.current(), state.current().clockMillis()).mutations()
                .toArray(Mutation[]::new));
    }

    private ServiceView job() {
        return new ServiceViews(state.current()).service(state.current().serviceByName("seed").orElseThrow());
    }

    private long runAfter(Consumer<TaskSpec.Builder> change) throws RejectedException {
        ServiceSpec.Builder spec = job().getSpec().toBuilder();
        change.accept(spec.getTaskBuilder());
        decide(new UpdateService(UpdateServiceRequest.newBuilder().setService("seed")
                .setSpecVersion(job().getSpecVersion()).setSpec(spec).build(), ResolvedImage.NONE));
        return job().getJobRun();
    }

    @Test
    void placementAndRestartChangesContinueTheRunAndOthersStartANewOne() throws RejectedException {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
        ServiceSpec.Builder spec = SpecSamples.redis("seed", "redis:1").toBuilder().clearUpdate().clearRollback();
        spec.getReplicatedJobBuilder().setTotalCompletions(1).setMaxConcurrent(1);
        decide(new CreateService("id", spec.build(), new RequestLogin(Optional.empty()), ResolvedImage.NONE));

        assertThat(runAfter(task -> task.getPlacementBuilder().addConstraints("node.role==worker"))).isEqualTo(1);
        assertThat(runAfter(task -> task.clearPlacement().getRestartBuilder().setDelay(Durations.fromSeconds(9))))
                .isEqualTo(1);
        assertThat(job().getRevision()).isEqualTo(3);
        assertThat(runAfter(task -> task.setForceUpdate(1).getPlacementBuilder().setMaxReplicas(1))).isEqualTo(4);
        assertThat(runAfter(TaskSpec.Builder::clearPlacement)).isEqualTo(4);
        assertThat(runAfter(task -> task.getContainerBuilder().setImage("redis:2"))).isEqualTo(6);
    }
}
