package dev.mure.manager.planning.storage.location;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Neighbour;
import dev.mure.v1.NeighbourVolume;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.Placement;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import dev.mure.v1.VolumeHolder;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests volume placement over the lifecycle of a database service, with all planners running. */
class VolumePlannerTest {

    private static Scenario database(int nodes, int replicas) {
        return Scenario.nodes(nodes)
                .create("db:1", 0)
                .update(spec -> {
                    spec.getContainerBuilder()
                            .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/d"));
                    return spec;
                })
                .scale(replicas)
                .settleFor(6_000);
    }

    /** Returns the nodes and slots that hold the volume, for example {@code n1:1 n2:2,3}. */
    private static String holders(Scenario web) {
        return web.state()
                .objectNamed(NamedObject.KindCase.VOLUME, "data")
                .map(volume -> volume.getVolume().getHoldersList())
                .orElse(List.of())
                .stream()
                .map(VolumePlannerTest::format)
                .collect(Collectors.joining(" "));
    }

    private static String format(VolumeHolder holder) {
        return holder.getNodeId() + ":" + holder.getSlotsList()
                .stream()
                .map(slot -> Integer.toString(slot.getSlot()))
                .collect(Collectors.joining(","));
    }

    @Test
    void supportsAVolumePerSlot() {
        Scenario web = Scenario.nodes(3).create("db:1", 0).update(spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data-{{.Task.Slot}}")
                            .setTarget("/d"))
                    .addMounts(
                            Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("of-{{.Node.ID}}").setTarget("/n"));
            return spec;
        }).scale(2).settleFor(6_000);
        assertThat(web.state().objects(NamedObject.KindCase.VOLUME).stream().map(NamedObject::getName))
                .containsExactly("data-1", "data-2");
        web.nodeDown("n2").settleFor(60_000);
        assertThat(web.newest(2).getStatus().getError()).startsWith("its data (data-2) is on n2, down since ");
        assertThat(web.newest(1).getNodeId()).isEqualTo("n1");
    }

    private static Scenario rejoinAsNewNode(Scenario web, String oldNode, String newNode) {
        Neighbour predecessor = Neighbour.newBuilder()
                .setNodeId(oldNode)
                .addVolumes(NeighbourVolume.newBuilder().setName("data").setUser(
                        SlotKey.newBuilder().setServiceId(web.service().getId()).setSlot(1)))
                .build();
        return web.commit(
                PredecessorNodes.takeOver(web.state(), newNode, List.of(predecessor), List.of("data", "unknown"))
                        .stream()
                        .map(Mutation::toBuilder)
                        .toArray(Mutation.Builder[]::new));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void findsTheDataWhenItsHostRejoinsAsANewNode(boolean removed) {
        Scenario web = database(3, 1).nodeDown("n1").settleFor(1_000);
        assertThat(web.newest(1).getNodeId()).isEmpty();
        if (removed) {
            web.availability("n2", Availability.PAUSE).availability("n3", Availability.PAUSE).removeNode("n1");
        }
        rejoinAsNewNode(web, "n1", "n3");
        web.availability("n2", Availability.ACTIVE).availability("n3", Availability.ACTIVE).settleFor(60_000);
        assertThat(holders(web)).isEqualTo("n3:1");
        assertThat(web.newest(1).getNodeId()).isEqualTo("n3");
        assertThat(web.newest(1).getStatus().getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void aSlotThatRestartedElsewhereDoesNotReturnToItsOldData() {
        Scenario web = database(3, 1).nodeDown("n1").settleFor(1_000);
        NamedObject volume = web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow();
        web.put(SlotRelease.of(web.state(), volume)).settleFor(60_000);
        assertThat(holders(web)).endsWith("n2:1");
        rejoinAsNewNode(web, "n1", "n3").settleFor(60_000);
        assertThat(holders(web)).isEqualTo("n2:1 n3:");
    }

    private static TaskSpec mounting(String source, String... options) {
        Mount.Builder mount = Mount.newBuilder().setType(Mount.Type.VOLUME).setSource(source).setTarget("/d");
        for (String option : options) {
            mount.getVolumeOptionsBuilder().getDriverConfigBuilder().addOptions(Label.newBuilder()
                    .setKey(option.substring(0, option.indexOf('=')))
                    .setValue(option.substring(option.indexOf('=') + 1)));
        }
        return TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().addMounts(mount)).build();
    }

    /** Container engines ignore the options of a volume that already exists. */
    @ParameterizedTest
    @ValueSource(strings = {"none", "nfs"})
    void rejectsConflictingOptionsForAnExistingVolume(String type) {
        TaskSpec existing = mounting("files", "type=" + type, "device=/a");
        Scenario web = Scenario.nodes(2).create("db:1", 0).update(spec -> spec.setContainer(
                spec.getContainerBuilder().addAllMounts(existing.getContainer().getMountsList()))).scale(1)
                .settleFor(6_000);
        TaskSpec emptySpec = TaskSpec.getDefaultInstance();
        TaskSpec other = mounting("files", "type=" + type, "device=/b");
        assertThat(VolumeOptionConflicts.conflict(web.state(), existing, other))
                .contains("volume files is there with device=/a, not device=/b: give the new one another name");
        assertThat(VolumeOptionConflicts.conflict(web.state(), emptySpec, other)).isPresent();
        assertThat(VolumeOptionConflicts.conflict(web.state(), other, other)).as("the options are unchanged").isEmpty();
        assertThat(
                VolumeOptionConflicts.conflict(web.state(), emptySpec, mounting("files", "device=/a", "type=" + type)))
                .isEmpty();
        assertThat(VolumeOptionConflicts.conflict(web.state(), emptySpec, mounting("files")))
                .as("uses the existing volume")
                .isEmpty();
        assertThat(VolumeOptionConflicts.conflict(web.state(), emptySpec, mounting("files-2", "device=/b"))).isEmpty();
    }

    @Test
    void activeNodesOnOneHostKeepTheirOwnData() {
        Scenario web = database(2, 1);
        List<Neighbour> neighbours = List.of(Neighbour.newBuilder().setNodeId("n1").build());
        assertThat(PredecessorNodes.takeOver(web.state(), "n2", neighbours, List.of("data"))).isEmpty();
        assertThat(PredecessorNodes.defunctNodes(web.state(), neighbours)).isEmpty();
    }

    @Test
    void recordsTheNodeOnWhichASlotStarted() {
        Scenario web = database(3, 0).scale(2);
        assertThat(holders(web)).as("nothing started yet").isEmpty();
        assertThat(holders(web.settle())).isEqualTo("n1:1,2");
    }

    @Test
    void aTaskThatExitedBeforeItWasObservedRunningCountsAsAWriter() {
        Scenario web = database(2, 0).scale(1).observe(1, TaskState.TASK_STATE_READY);
        assertThat(holders(web.observe(1, TaskState.TASK_STATE_COMPLETE))).isEqualTo("n1:1");
        Scenario rejected = database(2, 0).scale(1).observe(1, TaskState.TASK_STATE_REJECTED);
        assertThat(holders(rejected)).isEmpty();
    }

    @Test
    void aTaskWhoseNodeWasLostDuringStartCountsAsAWriter() {
        Scenario web = database(3, 0).scale(1).observe(1, TaskState.TASK_STATE_STARTING);
        web.nodeDown("n1").settleFor(60_000);
        assertThat(web.newest(1).getStatus().getError()).startsWith("its data (data) is on n1, down since ");
        NamedObject volume = web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow();
        web.put(SlotRelease.of(web.state(), volume)).settleFor(10_000);
        assertThat(holders(web)).isEqualTo("n1: n2:1");
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, true", "STOP_FIRST, false", "START_FIRST, true", "START_FIRST, false", "AUTO, true"})
    void anUpdateFollowsDataThatAReturningNodeReports(Order order, boolean updatedBeforeTheOutage) {
        Scenario web = database(3, 0).updatePolicy(policy -> policy.setOrder(order)).scale(1)
                .observe(1, TaskState.TASK_STATE_PREPARING);
        if (updatedBeforeTheOutage) {
            web.update("db:2").nodeDown("n1");
        } else {
            web.nodeDown("n1").update("db:2");
        }
        assertThat(web.newest(1).getNodeId()).as("no data is known yet").isEqualTo("n2");
        web.nodeUp("n1").observe(web.oldest(1), TaskState.TASK_STATE_RUNNING).settleFor(60_000);
        assertThat(web.placement()).isEqualTo("1@n1");
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(holders(web)).isEqualTo("n1:1");
    }

    @ParameterizedTest
    @EnumSource(value = TaskState.class, names = {"TASK_STATE_STARTING", "TASK_STATE_RUNNING"})
    void aStartThatIsReportedAfterTheNodeWentDownCountsUntilItIsReleased(TaskState reported) {
        Scenario web = database(3, 0).scale(1).observe(1, TaskState.TASK_STATE_PREPARING).nodeDown("n1");
        assertThat(web.newest(1).getNodeId()).as("no data is known yet").isEqualTo("n2");
        web.observe(web.oldest(1), reported).settleFor(60_000);
        assertThat(web.newest(1).getStatus().getError()).startsWith("its data (data) is on n1, down since ");
        release(web).leaderChange().settleFor(60_000);
        assertThat(holders(web)).isEqualTo("n1: n2:1");
    }

    @Test
    void aTaskStoppedDuringStartCountsAsAWriter() {
        Scenario web = database(3, 0).scale(1).observe(1, TaskState.TASK_STATE_STARTING).scale(0).settleFor(6_000);
        web.availability("n1", Availability.DRAIN).scale(1).settleFor(6_000);
        assertThat(web.placement()).isEqualTo("1@");
        web.availability("n1", Availability.ACTIVE).settleFor(6_000);
        assertThat(web.placement()).isEqualTo("1@n1");
    }

    /** {@code started} is the agent's report on the container of a task that failed before it was observed running. */
    @ParameterizedTest
    @CsvSource({"true, 1@", "false, 1@n2"})
    void reschedulesElsewhereOnlyIfTheContainerNeverStarted(boolean started, String placement) {
        Scenario web = database(3, 0).scale(1).observe(1, TaskState.TASK_STATE_STARTING);
        web.failWith(1, ContainerStatus.newBuilder().setStarted(started).build());
        web.availability("n1", Availability.DRAIN).settleFor(60_000);
        assertThat(web.placement()).isEqualTo(placement);
    }

    @ParameterizedTest
    @EnumSource(value = Order.class, names = {"STOP_FIRST", "START_FIRST", "AUTO"})
    void updatesKeepTheSlotOnItsDataNode(Order order) {
        Scenario web = database(3, 1).updatePolicy(policy -> policy.setOrder(order)).update("db:2").settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n1");
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(holders(web)).isEqualTo("n1:1");
    }

    @Test
    void autoOrderDoesNotRunTwoTasksOnOneVolume() {
        Scenario web = database(3, 1).updatePolicy(policy -> policy.setOrder(Order.AUTO)).update("db:2");
        while (web.stepAgents()) {
            assertThat(web.state().tasks().stream()
                    .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_RUNNING))
                    .hasSizeLessThan(2);
        }
        assertThat(web.rollout().getSlots(0).getOrderReason()).isEqualTo("two tasks would write to its volume");
    }

    @ParameterizedTest
    @CsvSource({"false, two tasks would write to its directory", "true, ''"})
    void autoOrderDoesNotRunTwoTasksOnOneWritableBindMount(boolean readOnly, String reason) {
        Scenario web = Scenario.nodes(1).create("db:1", 0).update(spec -> {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.BIND).setSource("/srv").setReadOnly(readOnly));
            return spec;
        }).scale(1).settleFor(6_000).updatePolicy(policy -> policy.setOrder(Order.AUTO)).update("db:2").settle();
        assertThat(web.rollout().getSlots(0).getOrderReason()).isEqualTo(reason);
    }

    @Test
    void shutsDownAPreparedTaskOnALostNode() {
        Scenario web = database(2, 1).observe(1, TaskState.TASK_STATE_FAILED).settle();
        assertThat(web.slot(1)).isEqualTo("db:1 shutdown/failed, db:1 ready/ready");
        assertThat(web.nodeDown("n1").slot(1))
                .isEqualTo("db:1 shutdown/failed, db:1 shutdown/ready, db:1 ready/pending");
    }

    @Test
    void waitsForTheDataNodeAndKeepsTheTaskWhenItReturns() {
        Scenario web = database(3, 1);
        Task running = web.newest(1);
        web.nodeDown("n1").settleFor(60_000);
        assertThat(web.newest(1).getNodeId()).isEmpty();
        assertThat(web.newest(1).getStatus().getError()).startsWith("its data (data) is on n1, down since ")
                .endsWith("; 'mure volume release data' lets it start empty elsewhere");
        web.leaderChange().nodeUp("n1").settleFor(10_000);
        assertThat(web.newest(1)).as("the container that kept running").isEqualTo(running);
        assertThat(web.placement()).isEqualTo("1@n1");
    }

    @Test
    void aReleasedSlotStartsElsewhereAndStaysThere() {
        Scenario web = database(3, 1).nodeDown("n1").settleFor(10_000);
        NamedObject volume = web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow();
        web.put(VolumeRecords.with(volume, List.of(VolumeHolder.newBuilder().setNodeId("n1").build())))
                .settleFor(10_000);
        assertThat(holders(web)).isEqualTo("n1: n2:1");
        web.nodeUp("n1").settleFor(10_000).update("db:2").settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n2");
    }

    @ParameterizedTest
    @EnumSource(value = Order.class, names = {"STOP_FIRST", "START_FIRST", "AUTO"})
    void aDrainStopsTheTaskUntilTheNodeIsActiveAgain(Order order) {
        Scenario web = database(3, 1).updatePolicy(policy -> policy.setOrder(order))
                .availability("n1", Availability.DRAIN)
                .settleFor(60_000);
        assertThat(web.placement()).isEqualTo("1@");
        assertThat(web.newest(1).getStatus().getError()).startsWith("its data (data) is on n1, which is drained; ");
        web.availability("n1", Availability.ACTIVE).settleFor(1_000);
        assertThat(web.placement()).isEqualTo("1@n1");
    }

    @Test
    void aReleaseEndsAlthoughTheNewTaskDoesNotMountTheVolume() {
        Scenario web = database(2, 1).update(task -> task.setContainer(task.getContainer().toBuilder().clearMounts()))
                .settleFor(60_000);
        VolumeHolder released = VolumeHolder.newBuilder().setNodeId("n1")
                .addReleasedSlots(VolumeRecords.slotOf(web.newest(1))).build();
        web.observe(1, TaskState.TASK_STATE_FAILED).put(VolumeRecords.with(volume(web), List.of(released)));
        assertThat(volume(web).getVolume().getHoldersList()).containsExactly(released);

        web.settleFor(10_000);

        assertThat(volume(web).getVolume().getHoldersList()).flatExtracting(VolumeHolder::getReleasedSlotsList)
                .isEmpty();
    }

    private static NamedObject volume(Scenario web) {
        return web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow();
    }

    private static Scenario release(Scenario web) {
        return web.put(SlotRelease.of(web.state(), volume(web)));
    }

    @Test
    void waitsForTheDataOfARemovedNodeUntilItIsReleased() {
        Scenario web = database(3, 1).nodeDown("n1").settleFor(10_000).removeNode("n1").leaderChange();
        web.settleFor(60_000);
        assertThat(web.placement()).isEqualTo("1@");
        assertThat(web.newest(1).getStatus().getError()).isEqualTo("its data (data) is on n1, which was removed;"
                + " 'mure volume release data' lets it start empty elsewhere");
        release(web).settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(holders(web)).isEqualTo("n2:1");
    }

    @Test
    void aNodeCanBeRemovedWithItsData() {
        Scenario web = database(3, 1).nodeDown("n1").removeNode("n1", true).settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(holders(web)).isEqualTo("n2:1");
    }

    @Test
    void dropsAnUnusedVolumeRecordWithItsNode() {
        Scenario web = release(database(3, 1).nodeDown("n1").settleFor(10_000)).settleFor(10_000);
        assertThat(holders(web)).isEqualTo("n1: n2:1");
        assertThat(holders(web.removeNode("n1"))).isEqualTo("n2:1");
    }

    @Test
    void waitsForTheDataOfANodeThatLeft() {
        Scenario web = database(3, 1).commit(Mutation.newBuilder().setLeaveNode("n1")).settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@");
        assertThat(web.newest(1).getStatus().getError()).isEqualTo("its data (data) is on n1, which left the cluster;"
                + " join that machine again to keep the data;"
                + " 'mure volume release data' lets it start empty elsewhere");
        assertThat(release(web).settleFor(10_000).placement()).isEqualTo("1@n2");
    }

    private static Scenario pinTo(Scenario web, String node) {
        return web.update(spec -> {
            spec.getPlacementBuilder().clearConstraints().addConstraints("node.id==" + node);
            return spec;
        }).settleFor(10_000);
    }

    /**
     * Follows the procedure in the manual: released data still exists, and the service is constrained to the node that
     * holds it.
     */
    @Test
    void aReleasedServiceCanReturnToItsOldData() {
        Scenario web = release(database(3, 1).nodeDown("n1").settleFor(10_000)).settleFor(10_000).nodeUp("n1");
        pinTo(web, "n1");
        assertThat(web.placement()).as("the old task keeps serving").isEqualTo("1@n2 1@");
        assertThat(web.newest(1).getStatus().getError())
                .isEqualTo("its data (data) is on n2, but its constraints require another node; change them, or see"
                        + " 'mure explain' for how to move the data");
        release(web).leaderChange().settleFor(10_000);
        assertThat(web.placement()).isEqualTo("1@n1");
        assertThat(holders(web)).isEqualTo("n1:1 n2:");
    }

    @Test
    void aReleasedSlotThatDoesNotMoveIsPinnedAgain() {
        Scenario web = pinTo(database(3, 1).availability("n3", Availability.PAUSE), "n3");
        release(web).settleFor(10_000);
        assertThat(web.newest(1).getStatus().getError()).startsWith("no suitable node");
        web.update(spec -> {
            spec.getPlacementBuilder().clearConstraints();
            return spec;
        }).settleFor(20_000).availability("n1", Availability.DRAIN).settleFor(60_000);
        assertThat(web.newest(1).getStatus().getError()).startsWith("its data (data) is on n1, which is drained; ");
    }

    @Test
    void aRecreatedReplicaReturnsToItsSeparateCopy() {
        Scenario web = database(3, 0).update(spec -> spec.setPlacement(Placement.newBuilder().setMaxReplicas(1)))
                .scale(3).settleFor(6_000);
        assertThat(holders(web)).isEqualTo("n1:1 n2:2 n3:3");
        web.scale(1).settleFor(6_000);
        assertThat(holders(web)).isEqualTo("n1:1 n2:2 n3:3");
        web.scale(3).settleFor(6_000);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n3");
    }

    @Test
    void aPreparedTaskFollowsAChangeOfTheRecordAtOnce() {
        Scenario web = database(2, 1)
                .update(spec -> spec.setRestart(RestartPolicy.newBuilder().setDelay(Durations.fromMinutes(1))))
                .settleFor(10_000).observe(1, TaskState.TASK_STATE_FAILED).settle();
        assertThat(web.newest(1).getNodeId()).isEqualTo("n1");

        NamedObject volume = web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow();
        web.put(VolumeRecords.with(volume, "n2", VolumeRecords.slotOf(web.newest(1)), _ -> false));
        assertThat(web.newest(1).getNodeId()).isEqualTo("n2");
    }
}
