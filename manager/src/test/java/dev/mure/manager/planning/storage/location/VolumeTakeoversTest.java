package dev.mure.manager.planning.storage.location;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeTakeover;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests from which task, and at which paths, a single replica's next task takes over anonymous volumes. */
class VolumeTakeoversTest {

    private static final List<String> PATHS = List.of("/data", "/var/lib/db", "/var/www/html");

    private final Scenario web = Scenario.nodes(2).create("v1", 1).settleFor(6_000);

    private Task runWithVolumes() {
        web.runningWith(web.newest(1), ContainerStatus.newBuilder().setStarted(true).addAllImageVolumes(PATHS).build());
        return web.newest(1);
    }

    /** The fixture's images declare nothing, unless they are unknown. */
    private Optional<VolumeTakeover> takeover() {
        web.commit(Mutation.newBuilder().setPutRevision(
                web.state().currentRevision(web.service()).orElseThrow().toBuilder().clearImageDetails()));
        return VolumeTakeovers.of(web.state(), web.newest(1));
    }

    @Test
    void anUpdateKeepsOnlyDataFromAnotherImageAndNothingThatIsListed() {
        Task old = runWithVolumes();

        web.update(spec -> {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setTarget("/var/lib/db");
            return spec;
        });

        assertThat(takeover()).contains(VolumeTakeover.newBuilder().setTaskId(old.getId()).addPaths("/data")
                .addPaths("/var/www/html").addLastingPaths("/data").build());
    }

    @Test
    void aRollbackKeepsNothingFromAnotherImage() {
        web.update("v2").settleFor(12_000);
        runWithVolumes();

        web.rollback();

        assertThat(takeover().orElseThrow()).returns(3, VolumeTakeover::getPathsCount).returns(0,
                VolumeTakeover::getLastingPathsCount);
    }

    @Test
    void severalReplicasAndStartFirstTakeNothingOver() {
        runWithVolumes();
        assertThat(VolumeTakeovers.donorOf(web.state(), "web", 1)).isPresent();

        assertThat(VolumeTakeovers.donorOf(web.scale(3).state(), "web", 1)).isEmpty();
        web.scale(1).updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST));
        assertThat(VolumeTakeovers.donorOf(web.state(), "web", 1)).isEmpty();
    }

    @Test
    void theNextTaskStaysOnABusierNodeAndFindsTheOldOneWithoutAHistory() {
        Task old = runWithVolumes();
        web.updateCluster(cluster -> cluster.setTaskHistoryLimit(0)).availability("n2", Node.Availability.PAUSE).commit(
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("load").setNumber(1)),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("load").setName("load").setRevision(1)
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(3))))
                .settle().availability("n2", Node.Availability.ACTIVE);

        web.update("v2");
        assertThat(web.newest(1).getNodeId()).isEqualTo(old.getNodeId());
        web.observe(1, TaskState.TASK_STATE_READY).shutDownWith(old, old.getStatus().getContainer());
        assertThat(web.state().task(old.getId())).isPresent();

        assertThat(web.settle().state().task(old.getId())).isEmpty();
    }
}
