package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the warning about replicas that each get their own copy of one writable volume. */
class VolumeCopiesTest {

    private final StackScenario shop = new StackScenario();

    private StackScenario defineDb(Consumer<ServiceSpec.Builder> change) {
        return shop.service("db", "db:1", spec -> {
            replicas(3).apply(spec).getTaskBuilder().getContainerBuilder().addMountsBuilder()
                    .setType(Mount.Type.VOLUME).setSource("data").setTarget("/data");
            change.accept(spec);
            return spec;
        });
    }

    private static Mount.Builder mount(ServiceSpec.Builder spec) {
        return spec.getTaskBuilder().getContainerBuilder().getMountsBuilder(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "{{.Service.Name}}-data"})
    void everyDeploymentWarns(String volume) throws Exception {
        String warning =
                "service shop_db: the 3 replicas do not share volume " + volume + ": each node has its own copy.";
        defineDb(spec -> mount(spec).setSource(volume));

        assertThat(shop.deploy().getWarningsList()).singleElement().asString().startsWith(warning);
        shop.runToEnd();
        assertThat(shop.deploy().getWarningsList()).singleElement().asString().startsWith(warning);
    }

    @Test
    void scalingUpWarns() throws Exception {
        defineDb(spec -> spec.getReplicatedBuilder().setReplicas(1)).deploySuccessfully();
        ServiceSpec scaled = replicas(2).apply(shop.spec("db").toBuilder()).build();

        assertThat(shop.decide(new UpdateService(ServiceChanges.request(shop.storedService("db"), scaled).build(),
                ResolvedImage.NONE)).getWarningsList()).singleElement().asString()
                .startsWith("the 2 replicas do not share volume data: ");
    }

    static Stream<Arguments> harmlessChanges() {
        return Stream.of(change("one replica", spec -> spec.getReplicatedBuilder().setReplicas(1)),
                change("global", spec -> spec.setGlobal(GlobalMode.getDefaultInstance())),
                change("read-only", spec -> mount(spec).setReadOnly(true)),
                change("per slot", spec -> mount(spec).setSource("data-{{.Task.Slot}}")),
                change("per node", spec -> mount(spec).setSource("data-{{.Node.ID}}")),
                change("plugin",
                        spec -> mount(spec).getVolumeOptionsBuilder().getDriverConfigBuilder().setName("ceph")),
                change("NFS", spec -> addOption(spec, "type", "nfs")),
                change("directory", spec -> addOption(spec, "device", "/mnt/shared")),
                change("one node", spec -> spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n1")),
                change("disposable", spec -> spec.getTaskBuilder().getPlacementBuilder().setVolumesElsewhere(true)));
    }

    private static Arguments change(String name, Consumer<ServiceSpec.Builder> change) {
        return argumentSet(name, change);
    }

    private static void addOption(ServiceSpec.Builder spec, String key, String value) {
        mount(spec).getVolumeOptionsBuilder().getDriverConfigBuilder().addOptionsBuilder().setKey(key).setValue(value);
    }

    @ParameterizedTest
    @MethodSource("harmlessChanges")
    void sharedOrDeliberatelySeparateDataIsNotReported(Consumer<ServiceSpec.Builder> change) throws Exception {
        assertThat(defineDb(change).deploy().getWarningsList()).isEmpty();
    }
}
