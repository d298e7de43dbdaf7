package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.task.probe.SampleProbes;
import dev.mure.agent.task.probe.TaskProber;
import dev.mure.lab.FreePorts;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskSpec;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests ports published on the node, on an engine with a bridge network. */
@Timeout(120)
@Tag("long")
@Tag("networks")
class DockerPortsTest {

    @RegisterExtension
    static final BridgedRuntime DOCKER = new BridgedRuntime();

    private final DockerRuntime runtime = DOCKER.runtime();
    private final NodeScope scope = DOCKER.scope();

    @Test
    void portsArePublishedWhileTheTaskRuns() throws Exception {
        List<PortConfig> requested = List.of(port(PortConfig.Protocol.TCP, 80, FreePorts.next()),
                port(PortConfig.Protocol.TCP, 80, FreePorts.next()),
                port(PortConfig.Protocol.UDP, 53, FreePorts.next()));
        ExistingContainer prepared = runtime.prepare(scope, request(requested));
        assertThat(prepared.ports()).isEmpty();

        ExistingContainer started = runtime.start(prepared.container());

        assertThat(started.ports()).containsExactlyInAnyOrderElementsOf(requested);
        assertThat(runtime.listContainers(scope)).containsExactly(started);
        runtime.remove(prepared.container());
    }

    @Test
    void reportsThePortThatTheEngineChose() throws Exception {
        ExistingContainer prepared = runtime.prepare(scope, request(List.of(port(PortConfig.Protocol.TCP, 80, 0))));
        assertThat(runtime.start(prepared.container()).ports()).singleElement().satisfies(port -> {
            assertThat(port.getTargetPort()).isEqualTo(80);
            assertThat(port.getProtocol()).isEqualTo(PortConfig.Protocol.TCP);
            assertThat(port.getMode()).isEqualTo(PortConfig.PublishMode.HOST);
            assertThat(port.getPublishedPort()).isPositive();
        });
    }

    /** The port does not have to be published. */
    @Test
    void aContainerIsReachableAtItsOwnAddress() throws Exception {
        ContainerRef container = runtime.prepare(scope, request(List.of())).container();
        assertThat(runtime.endpoint(container, PortConfig.Protocol.TCP, 80)).isEmpty();
        runtime.start(container);
        InetSocketAddress endpoint = runtime.endpoint(container, PortConfig.Protocol.TCP, 80).orElseThrow();
        assertThat(endpoint.getPort()).isEqualTo(80);
        // Nothing listens there, so a refused connection proves that the container's network stack was reached.
        assertThatExceptionOfType(ConnectException.class)
                .isThrownBy(() -> new Socket(endpoint.getAddress(), endpoint.getPort()).close())
                .withMessageContaining("refused");
    }

    /** The test image has no server, so a refused connection is the proof. */
    @Test
    void aProbeReachesAnUnpublishedPort() throws Exception {
        HealthConfig health = SampleProbes.withStartPeriod("").toBuilder().clearStartPeriod().build();
        ContainerRequest base = request(List.of());
        ContainerRef container = runtime
                .prepare(scope, TaskProber.adapt(base.withSpec(base.spec().toBuilder().setHealth(health).build())))
                .container();
        runtime.start(container);
        Semaphore changes = new Semaphore(0);
        TaskProber prober = new TaskProber(scope, runtime, Duration.ofMillis(10), changes::release);

        prober.start(container, health, false);
        try {
            changes.acquire();
            assertThat(prober.health()).isInstanceOfSatisfying(ContainerHealth.Unhealthy.class,
                    failure -> assertThat(failure.output()).startsWith("TCP on port 80: Connection refused"));
        } finally {
            prober.stop();
        }
    }

    @Test
    void aPortUsedByAnotherContainerIsAnInfrastructureFailure() throws Exception {
        List<PortConfig> ports = List.of(port(PortConfig.Protocol.TCP, 80, FreePorts.next()));
        runtime.start(runtime.prepare(scope, request(ports)).container());
        ExistingContainer second = runtime.prepare(scope, request(ports));
        assertStartFails(second, "port is already allocated");
    }

    @Test
    void aPortUsedByAnotherProcessIsAnInfrastructureFailure() throws Exception {
        try (ServerSocket other = new ServerSocket(0)) {
            ExistingContainer prepared = runtime.prepare(scope,
                    request(List.of(port(PortConfig.Protocol.TCP, 80, other.getLocalPort()))));
            assertStartFails(prepared, "address already in use");
        }
    }

    private void assertStartFails(ExistingContainer prepared, String reason) throws Exception {
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.start(prepared.container()))
                .withMessageStartingWith("starting container failed: ")
                .withMessageContaining(reason)
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.INFRASTRUCTURE);
        assertThat(runtime.find(scope, prepared.container().taskId())).get()
                .extracting(ExistingContainer::state)
                .isEqualTo(new ContainerState.Created());
    }

    private static ContainerRequest request(List<PortConfig> ports) {
        ContainerSpec spec = ContainerSpec.newBuilder()
                .setImage(PrivateEngine.IMAGE)
                .addAllCommand(List.of("sleep", "1000"))
                .setStopSignal("SIGKILL")
                .build();
        return new ContainerRequest("task" + UUID.randomUUID(), "service-1", "web", 1, 1,
                TaskSpec.newBuilder().setContainer(spec).addAllPorts(ports).build(), Optional.empty());
    }

    private static PortConfig port(PortConfig.Protocol protocol, int target, int published) {
        return PortConfig.newBuilder()
                .setProtocol(protocol)
                .setTargetPort(target)
                .setPublishedPort(published)
                .setMode(PortConfig.PublishMode.HOST)
                .build();
    }
}
