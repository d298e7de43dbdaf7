package dev.mure.manager.state.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the formatting of the difference between two specs. */
class SpecDifferenceTest {

    static Stream<Arguments> changes() {
        return Stream.of(
                change(spec -> spec.getTaskBuilder().getContainerBuilder().setImage("redis:3.0.7"),
                        "image: redis:3.0.6 -> redis:3.0.7"),
                change(spec -> spec.getReplicatedBuilder().setReplicas(5), "replicas: 1 -> 5"),
                change(spec -> spec.getUpdateBuilder().setDelay(Durations.fromSeconds(90)),
                        "update-delay: 0s -> 1m30s"),
                change(spec -> spec.getUpdateBuilder().setParallelism(Share.newBuilder().setPercent(25)),
                        "update-parallelism: 1 -> 25%"),
                change(spec -> spec.getRollbackBuilder().setOrder(UpdateConfig.Order.START_FIRST),
                        "rollback-order: stop-first -> start-first"),
                change(spec -> spec.getUpdateBuilder()
                        .addPauseAfter(Share.newBuilder().setCount(1))
                        .addPauseAfter(Share.newBuilder().setCount(3)), "update-pause-after: (none) -> 1 3"),
                change(spec -> spec.setMaxUnavailable(Share.newBuilder().setCount(2)), "max-unavailable: (none) -> 2"),
                change(spec -> spec.addLabels(label("z", "9")), "label z: (none) -> 9"),
                change(spec -> spec.setLabels(0, label("a", "2")), "label a: 1 -> 2"),
                change(spec -> spec.clearLabels(), "label a: 1 -> (none)"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().setEnv(0, "MODE=fast\n"),
                        "env MODE: slow -> fast?"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().addArgs("-v").addArgs("-x"),
                        "args: (none) -> -v -x"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().setDir("/data"),
                        "workdir: (none) -> /data"),
                change(spec -> spec.getTaskBuilder()
                        .addPorts(PortConfig.newBuilder()
                                .setTargetPort(80)
                                .setPublishedPort(8080)
                                .setProtocol(PortConfig.Protocol.TCP)),
                        "publish: (none) -> 8080:80/tcp,mode=host"),
                change(spec -> spec.getEndpointBuilder()
                        .addPorts(IngressPort.newBuilder()
                                .setTargetPort(80)
                                .setPublishedPort(8080)
                                .setProtocol(PortConfig.Protocol.TCP)
                                .setOnlyAt("lo")
                                .setClientAddressKept(true)),
                        "publish: (none) -> lo:8080:80/tcp,client-address=kept"),
                change(spec -> spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.role==worker"),
                        "constraint: (none) -> node.role==worker"),
                change(spec -> spec.getEndpointBuilder().setMode(EndpointSpec.Mode.DNSRR),
                        "endpoint-mode: vip -> dnsrr"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().addUlimitsBuilder().setName("nofile")
                        .setSoft(1024).setHard(2048), "ulimit: (none) -> nofile=1024:2048"),
                change(spec -> spec.getTaskBuilder().getPlacementBuilder().addPreferencesBuilder().getSpreadBuilder()
                        .setSpreadDescriptor("node.labels.zone"),
                        "placement-pref: (none) -> spread=node.labels.zone"),
                change(spec -> spec.getTaskBuilder().getPlacementBuilder().addPlatformsBuilder().setOs("linux")
                        .setArchitecture("arm64"), "platforms: (none) -> linux/arm64"),
                change(spec -> spec.getTaskBuilder().getResourcesBuilder().getReservationsBuilder()
                        .addGenericResourcesBuilder().getDiscreteResourceSpecBuilder().setKind("gpu").setValue(2),
                        "generic-resource: (none) -> gpu=2"),
                change(spec -> spec.getTaskBuilder().getResourcesBuilder().getReservationsBuilder()
                        .addGenericResourcesBuilder().getNamedResourceSpecBuilder().setKind("gpu").setValue("GPU-1"),
                        "generic-resource: (none) -> gpu=GPU-1"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().getSecretsBuilder(0).getFileBuilder()
                        .setName("password").setUid("70").setGid("71").setMode(0400),
                        "secret: db@s1 -> db@s1,target=password,uid=70,gid=71,mode=0400"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().getSecretsBuilder(0).clearFile()
                        .setEnv("PASSWORD"), "secret: db@s1 -> db@s1,env=PASSWORD"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().getSecretsBuilder(0).setEnv("PASSWORD"),
                        "secret: db@s1 -> db@s1,target=db,env=PASSWORD"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().getConfigsBuilder(0).getFileBuilder()
                        .setName("/etc/site"), "config: site@c1 -> site@c1,target=/etc/site"),
                change(spec -> spec.getTaskBuilder().getContainerBuilder().setCommand(0, "serve").addCommand("-q"),
                        "entrypoint: 'serve -q' -> serve -q"),
                change(spec -> spec.getTaskBuilder().setForceUpdate(1), "restart"),
                change(spec -> spec.getTaskBuilder().getResourcesBuilder().getLimitsBuilder().setMemoryBytes(512 << 20),
                        "limit-memory: 0 -> 512M"),
                change(spec -> spec.getTaskBuilder().getResourcesBuilder().getLimitsBuilder().setNanoCpus(500_000_000),
                        "limit-cpu: 0 -> 0.5"),
                change(spec -> spec.addLabels(label("com.docker.stack.image", "redis:4")).getTaskBuilder()
                        .getContainerBuilder().setImage("redis:4"), "image: redis:3.0.6 -> redis:4"));
    }

    private static Arguments change(Consumer<ServiceSpec.Builder> change, String line) {
        ServiceSpec.Builder after = before().toBuilder();
        change.accept(after);
        return Arguments.argumentSet(line, SpecDefaults.complete(after.build()), line);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void showsTheOldAndNewValue(ServiceSpec after, String line) {
        assertThat(SpecDifference.withValues(before(), after)).map(SpecDifference::format).containsExactly(line);
    }

    @Test
    void equalSpecsDoNotDiffer() {
        assertThat(SpecDifference.of(before(), before())).isEmpty();
    }

    @Test
    void reorderedVariablesAreADifference() {
        ServiceSpec.Builder original = before().toBuilder();
        original.getTaskBuilder().getContainerBuilder().addEnv("A=1");
        ServiceSpec.Builder reordered = before().toBuilder();
        reordered.getTaskBuilder().getContainerBuilder().clearEnv().addEnv("A=1").addEnv("MODE=slow");
        assertThat(SpecDifference.withValues(original.build(), reordered.build())).map(SpecDifference::format)
                .containsExactly("env: MODE=slow A=1 -> A=1 MODE=slow");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            A=pw1       | A=pw2       | ' A: changed'
            A=pw1       | A=          | ' A: changed'
            A=pw1       | A=pw1 B=pw2 | ' B: added'
            A=pw1 B=pw2 | A=pw1       | ' B: removed'
            A=pw1 A=pw2 | A=pw3 A=pw2 | ': changed'
            A=pw1 B=pw2 | B=pw2 A=pw1 | ': A=<hidden-by-mure> B=<hidden-by-mure> -> B=<hidden-by-mure> A=<hidden-by-mure>'
            """)
    void namesVariablesWithoutTheirValuesByDefault(String before, String after, String line) {
        assertThat(SpecDifference.of(withVariables(before), withVariables(after))).singleElement()
                .satisfies(difference -> assertThat(difference.toString()).doesNotContain("pw"))
                .extracting(SpecDifference::format).isEqualTo("env" + line);
    }

    private static ServiceSpec withVariables(String variables) {
        ServiceSpec.Builder spec = before().toBuilder();
        spec.getTaskBuilder().getContainerBuilder().clearEnv().addAllEnv(List.of(variables.split(" ", -1)));
        return spec.build();
    }

    private static ServiceSpec before() {
        ServiceSpec.Builder spec = SpecSamples.redis("web", "redis:3.0.6").toBuilder().addLabels(label("a", "1"));
        ContainerSpec.Builder container = spec.getTaskBuilder().getContainerBuilder();
        container.addEnv("MODE=slow").addCommand("serve -q");
        container.addSecretsBuilder().setSecretName("db").setSecretId("s1");
        container.addConfigsBuilder().setConfigName("site").setConfigId("c1");
        return SpecDefaults.complete(spec.build());
    }

    private static Label label(String key, String value) {
        return Label.newBuilder().setKey(key).setValue(value).build();
    }
}
