package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.location.SlotRelease;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that replicas which write one local volume get the same copy, unless they ask for separate ones. */
class VolumeCopiesTest {

    private static final String NOTICE = "new replicas run on the node that has volume ";

    private final StackScenario shop = new StackScenario();

    private StackScenario defineWeb(Consumer<ServiceSpec.Builder> change) {
        return shop.service("web", "web:1", spec -> {
            replicas(3).apply(spec).getTaskBuilder().getContainerBuilder().addMountsBuilder()
                    .setType(Mount.Type.VOLUME).setSource("uploads").setTarget("/uploads");
            change.accept(spec);
            return spec;
        });
    }

    private static Mount.Builder mount(ServiceSpec.Builder spec) {
        return spec.getTaskBuilder().getContainerBuilder().getMountsBuilder(0);
    }

    private static Placement.Builder placement(ServiceSpec.Builder spec) {
        return spec.getTaskBuilder().getPlacementBuilder();
    }

    /** Returns the node of each slot's task; an empty id if that is pending. */
    private List<String> nodes() {
        return shop.advance(60).state().tasksOfService(shop.storedService("web").getId()).stream()
                .filter(TaskStates::isDesired).sorted(Comparator.comparingInt(Task::getSlot)).map(Task::getNodeId)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"uploads", "{{.Service.Name}}-uploads"})
    void replicasStartOnOneNodeAndTheFirstDeploymentSaysSo(String volume) throws Exception {
        defineWeb(spec -> mount(spec).setSource(volume));

        assertThat(shop.deploy().getWarningsList()).singleElement().asString()
                .startsWith("service shop_web: " + NOTICE + volume.replace("{{.Service.Name}}", "shop_web") + ',');
        assertThat(nodes()).containsExactly("n1", "n1", "n1");
        assertThat(shop.deploy().getWarningsList()).isEmpty();
    }

    @Test
    void anAddedReplicaWaitsForTheNodeWithTheVolume() throws Exception {
        defineWeb(spec -> spec.getReplicatedBuilder().setReplicas(1)).deploySuccessfully();
        shop.cluster.availability("n1", Availability.PAUSE);
        ServiceSpec scaled = replicas(2).apply(shop.spec("web").toBuilder()).build();

        assertThat(shop.decide(new UpdateService(ServiceChanges.request(shop.storedService("web"), scaled).build(),
                ResolvedImage.NONE)).getWarningsList()).singleElement().asString().startsWith(NOTICE);
        assertThat(nodes()).containsExactly("n1", "");
        shop.cluster.availability("n1", Availability.ACTIVE);
        assertThat(nodes()).containsExactly("n1", "n1");
    }

    @Test
    void anUpdateThatAddsTheVolumeBringsTheReplicasTogether() throws Exception {
        shop.service("web", "web:1", replicas(3)).deploySuccessfully();
        assertThat(nodes()).contains("n1", "n2");

        defineWeb(_ -> {}).deploySuccessfully();

        assertThat(nodes().stream().distinct()).hasSize(1);
    }

    @Test
    void slotsKeepTheirOwnCopiesAndNewOnesJoinACopyInUse() throws Exception {
        defineWeb(spec -> placement(replicas(2).apply(spec)).setVolumesElsewhere(true)).deploySuccessfully();
        defineWeb(spec -> replicas(2).apply(spec).getTaskBuilder().setForceUpdate(1)).deploySuccessfully();
        assertThat(nodes()).containsExactly("n1", "n2");

        shop.updateManually("web", replicas(4));

        assertThat(nodes()).containsExactly("n1", "n2", "n1", "n2");
        assertThat(new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY)
                .of(shop.storedService("web"))).extracting(Explanation::getSummary)
                .containsExactly("volume uploads is not shared: the replicas use separate copies on several nodes");
    }

    @Test
    void releasedReplicasStartTogetherElsewhere() throws Exception {
        defineWeb(_ -> {}).deploySuccessfully();
        shop.cluster.nodeDown("n1");
        assertThat(nodes()).contains("").doesNotContain("n2");

        shop.cluster.put(SlotRelease.of(shop.state(),
                shop.state().objectNamed(NamedObject.KindCase.VOLUME, "uploads").orElseThrow()));

        assertThat(nodes()).containsExactly("n2", "n2", "n2");
    }

    static Stream<Arguments> separateCopies() {
        return Stream.of(change("global", spec -> spec.setGlobal(GlobalMode.getDefaultInstance())),
                change("per slot", spec -> mount(spec).setSource("uploads-{{.Task.Slot}}")),
                change("limit", spec -> placement(spec).setMaxReplicas(2)),
                change("spread", spec -> placement(spec).addPreferencesBuilder().getSpreadBuilder()
                        .setSpreadDescriptor("node.labels.zone")),
                change("volume-elsewhere", spec -> placement(spec).setVolumesElsewhere(true)),
                change("label", spec -> spec.addLabelsBuilder().setKey("mure.volume-elsewhere").setValue("true")),
                change("host port", spec -> replicas(2).apply(spec).getTaskBuilder().addPortsBuilder()
                        .setTargetPort(80).setPublishedPort(80).setMode(PortConfig.PublishMode.HOST)),
                change("scratch", spec -> mount(spec).setTarget("/var/cache/app")),
                change("read-only", spec -> mount(spec).setReadOnly(true)),
                change("per node", spec -> mount(spec).setSource("uploads-{{.Node.ID}}")),
                change("plugin",
                        spec -> mount(spec).getVolumeOptionsBuilder().getDriverConfigBuilder().setName("ceph")),
                change("NFS", spec -> addOption(spec, "type", "nfs")),
                change("directory", spec -> addOption(spec, "device", "/mnt/shared")));
    }

    private static Arguments change(String name, Consumer<ServiceSpec.Builder> change) {
        return argumentSet(name, change);
    }

    private static void addOption(ServiceSpec.Builder spec, String key, String value) {
        mount(spec).getVolumeOptionsBuilder().getDriverConfigBuilder().addOptionsBuilder().setKey(key).setValue(value);
    }

    @ParameterizedTest
    @MethodSource("separateCopies")
    void otherReplicasAreSpreadWithoutANotice(Consumer<ServiceSpec.Builder> change) throws Exception {
        assertThat(defineWeb(change).deploy().getWarningsList()).isEmpty();
        assertThat(nodes()).contains("n1", "n2");
    }

    @Test
    void aConstraintToOneNodeNeedsNoNotice() throws Exception {
        assertThat(defineWeb(spec -> placement(spec).addConstraints("node.id==n1")).deploy().getWarningsList())
                .isEmpty();
    }
}
