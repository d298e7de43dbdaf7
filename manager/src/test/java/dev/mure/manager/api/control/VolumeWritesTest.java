package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.manager.api.control.object.VolumeCalls;
import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.operations.object.RemoveVolume;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ListVolumesRequest;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import org.junit.jupiter.api.Test;

/** Tests removing and releasing the volume of a database that runs on node n1. */
class VolumeWritesTest {

    private final Scenario web = Scenario.nodes(2)
            .create("db:1", 0)
            .update(spec -> {
                spec.getContainerBuilder()
                        .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"));
                return spec;
            })
            .scale(1)
            .settleFor(6_000);

    private <R> R decide(Decision<R> decision) throws RejectedException {
        var result = decision.decide(web.state(), web.now());
        web.commit(result.mutations().stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
        return result.response();
    }

    private void assertRejected(Decision<?> decision, String message) {
        assertThatExceptionOfType(RejectedException.class).isThrownBy(() -> decide(decision)).withMessage(message);
    }

    private VolumeNode onlyVolumeNode() throws RejectedException {
        VolumeView view =
                VolumeCalls.list(ListVolumesRequest.getDefaultInstance(), web.state()).elements().getFirst();
        assertThat(view.getNodesCount()).isEqualTo(1);
        return view.getNodes(0);
    }

    @Test
    void rejectsRemovingOrReleasingAVolumeInUse() throws Exception {
        assertThat(onlyVolumeNode().getUsersList()).containsExactly("web.1");
        assertRejected(new RemoveVolume("data"),
                "volume data is in use by service web: remove the service, or its mount, first");
        assertRejected(new ReleaseVolume("data"),
                "volume data blocks no task: every task that uses it runs on a node that has its data");
        assertRejected(new RemoveVolume("none"), "no such volume: none");
        assertRejected(new ReleaseVolume("none"), "no such volume: none");
    }

    @Test
    void releaseUnblocksAWaitingService() throws Exception {
        web.nodeDown("n1").settleFor(1_000);
        decide(new ReleaseVolume("data"));
        web.settleFor(6_000);
        assertThat(web.placement()).isEqualTo("1@n2");
    }

    /**
     * One service uses the volume on a node that accepts no new tasks, so a second service that needs the volume cannot
     * be scheduled.
     */
    @Test
    void releaseUnblocksAServiceWaitingForAVolumeThatAnotherUses() throws Exception {
        web.commit(Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("job").setNumber(1)
                .setTask(web.state().currentRevision(web.service()).orElseThrow().getTask())),
                Mutation.newBuilder()
                        .setPutNode(PutNode.newBuilder().setId("n1").setName("n1")
                                .setAvailability(Node.Availability.PAUSE)),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("job").setName("job").setRevision(1)
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))));
        assertThat(jobTask().getStatus().getError()).startsWith("its data (data) is on n1, which is paused; 'mure");
        decide(new ReleaseVolume("data"));
        assertThat(jobTask().getNodeId()).isEqualTo("n2");
        assertThat(web.settleFor(1_000).placement()).as("task placement").isEqualTo("1@n1");
    }

    private Task jobTask() {
        return web.state().tasksOfService("job").getFirst();
    }

    @Test
    void unusedVolumeIsDeletedAfterItsOldTasks() throws Exception {
        web.update(spec -> {
            spec.getContainerBuilder().clearMounts();
            return spec;
        });
        assertRejected(new RemoveVolume("data"),
                "volume data is in use by service web: remove the service, or its mount, first");
        web.settleFor(10_000);
        assertThat(web.tasks(1)).hasSize(2);
        assertThat(decide(new RemoveVolume("data")).getAwaitedNodesList()).isEmpty();
        assertThat(web.tasks(1)).as("its container must be removed first").hasSize(1);
        assertThat(onlyVolumeNode().getDeleting()).isTrue();
        assertThat(onlyVolumeNode().getUsersList()).isEmpty();
    }

    @Test
    void removalResponseListsNodesThatAreDown() throws Exception {
        web.nodeDown("n1").settleFor(1_000).remove().settleFor(1_000);
        assertThat(decide(new RemoveVolume("data")).getAwaitedNodesList()).containsExactly("n1");
        web.removeNode("n1").settle();
        assertThat(web.state().objects(NamedObject.KindCase.VOLUME)).as("removed with its node").isEmpty();
        assertThat(web.state().tasks()).noneMatch(task -> task.getDesired().getState() == TaskState.TASK_STATE_RUNNING);
    }
}
