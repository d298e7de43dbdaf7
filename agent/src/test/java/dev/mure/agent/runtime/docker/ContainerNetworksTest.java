package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Network.Ipam;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NetworkAttachments.Attachment;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests containers in networks that already exist on the node. */
@Timeout(120)
@Tag("long")
@Tag("networks")
class ContainerNetworksTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @RegisterExtension
    static final BridgedRuntime DOCKER = new BridgedRuntime();

    private final DockerRuntime runtime = DOCKER.runtime();
    private final NodeScope scope = DOCKER.scope();

    @Test
    void aContainerHasItsAddressInEachNetwork() throws Exception {
        try (EngineConnection engine = new EngineConnection(DOCKER.engine().address())) {
            String shop = createNetwork(engine, "10.213.0.0/24");
            String back = createNetwork(engine, "10.213.1.0/24");
            NetworkAttachments attachments = new NetworkAttachments(
                    List.of(new Attachment(shop, "10.213.0.7"), new Attachment(back, "10.213.1.9")),
                    List.of("10.213.0.1"));
            ContainerRef container = runtime.prepare(scope, request("", attachments)).container();

            assertThat(runtime.start(container, List.of(), attachments).state())
                    .isInstanceOf(ContainerState.Running.class);

            assertThat(addresses(engine, container)).isEqualTo(Map.of(shop, "10.213.0.7", back, "10.213.1.9"));
            assertThat(runtime.endpoint(container, PortConfig.Protocol.TCP, 80)).isPresent();
            // Must be idempotent: if the response is lost, the whole operation is retried.
            ContainerNetworks.connectAdditional(engine, container, attachments);
            runtime.remove(container);
            for (String network : List.of(shop, back)) {
                engine.run("remove network", TIMEOUT, docker -> docker.removeNetworkCmd(network).exec());
            }
        }
    }

    @Test
    void startSucceedsOnceAPrunedNetworkIsRecreated() throws Exception {
        try (EngineConnection engine = new EngineConnection(DOCKER.engine().address())) {
            String shop = createNetwork(engine, "shop", "10.213.0.0/24");
            NetworkAttachments attachments =
                    new NetworkAttachments(List.of(new Attachment(shop, "10.213.0.7")), List.of("10.213.0.1"));
            ContainerRef container = runtime.prepare(scope, request("", attachments)).container();
            String _ = DOCKER.engine().docker("network", "prune", "--force");

            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> runtime.start(container, List.of(), attachments))
                    .extracting(ContainerRuntimeException::kind)
                    .isEqualTo(ContainerRuntimeException.Kind.NO_SUCH_NETWORK);

            createNetwork(engine, "shop", "10.213.0.0/24");
            assertThat(runtime.start(container, List.of(), attachments).state())
                    .isInstanceOf(ContainerState.Running.class);
            runtime.remove(container);
            engine.run("remove network", TIMEOUT, docker -> docker.removeNetworkCmd(shop).exec());
        }
    }

    @Test
    void aTaskCanUseTheHostNetwork() throws Exception {
        ContainerRef container = runtime.prepare(scope, request("host", NetworkAttachments.NONE)).container();
        runtime.start(container);
        assertThat(runtime.endpoint(container, PortConfig.Protocol.TCP, 80)).get()
                .extracting(endpoint -> endpoint.getAddress().getHostAddress())
                .isEqualTo("127.0.0.1");
        runtime.remove(container);
    }

    @Test
    void aTaskCanHaveNoNetwork() throws Exception {
        ContainerRef container = runtime.prepare(scope, request("none", NetworkAttachments.NONE)).container();

        assertThat(runtime.start(container).state()).isInstanceOf(ContainerState.Running.class);

        try (EngineConnection engine = new EngineConnection(DOCKER.engine().address())) {
            assertThat(addresses(engine, container)).isEqualTo(Map.of("none", ""));
        }
        runtime.remove(container);
    }

    private static String createNetwork(EngineConnection engine, String subnet) throws Exception {
        return createNetwork(engine, "mure-test-" + UUID.randomUUID(), subnet);
    }

    private static String createNetwork(EngineConnection engine, String name, String subnet) throws Exception {
        engine.run("create network", TIMEOUT, docker -> docker.createNetworkCmd().withName(name)
                .withIpam(new Ipam().withConfig(new Ipam.Config().withSubnet(subnet))).exec());
        return name;
    }

    private static Map<String, String> addresses(EngineConnection engine, ContainerRef container) throws Exception {
        return engine.call("inspect", TIMEOUT, docker -> docker.inspectContainerCmd(container.id()).exec()
                .getNetworkSettings().getNetworks()).entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, network -> address(network.getValue())));
    }

    private static String address(ContainerNetwork network) {
        return Optional.ofNullable(network.getIpAddress()).orElse("");
    }

    private static ContainerRequest request(String network, NetworkAttachments attachments) {
        TaskSpec.Builder task = TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder()
                .setImage(PrivateEngine.IMAGE)
                .addAllCommand(List.of("sleep", "1000"))
                .setStopSignal("SIGKILL"));
        if (!network.isEmpty()) {
            task.addNetworks(NetworkAttachment.newBuilder().setTarget(network));
        }
        return new ContainerRequest("task" + UUID.randomUUID(), "service-1", "web", 1, 1, task.build(),
                Optional.empty(),
                List.of(), Optional.empty(), List.of(), attachments);
    }
}
