package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports;
import com.github.dockerjava.core.command.CreateContainerCmdImpl;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ContainerCreateRequestTest {

    private static final IngressPort WEB = IngressPort.newBuilder().setPublishedPort(8080).setTargetPort(80).build();

    private static Map<ExposedPort, Ports.Binding[]> bindings(boolean rootless, IngressPort... ports) {
        ContainerRequest request = new ContainerRequest("t1", "s1", "web", 1, 1, TaskSpec.getDefaultInstance(),
                Optional.empty(), List.of(), Optional.empty(), List.of(ports), NetworkAttachments.NONE);
        CreateContainerCmd create =
                ContainerCreateRequest.populate(new CreateContainerCmdImpl(_ -> null, null, "web:1"),
                        new NodeScope("c1", "n1"), request, Optional.empty(), rootless);
        Ports bound = Objects.requireNonNull(create.getHostConfig()).getPortBindings();
        return bound == null ? Map.of() : bound.getBindings();
    }

    @Test
    void aRootlessEngineBindsTargetPortsToLoopback() {
        Map<ExposedPort, Ports.Binding[]> bindings =
                bindings(true, WEB, WEB.toBuilder().setPublishedPort(8081).build(),
                        WEB.toBuilder().setProtocol(PortConfig.Protocol.UDP).build());
        assertThat(bindings).containsOnlyKeys(ExposedPort.tcp(80), ExposedPort.udp(80));
        assertThat(bindings.values()).allSatisfy(
                port -> assertThat(port).containsExactly(Ports.Binding.bindIp("127.0.0.1")));
    }

    @Test
    void otherEnginesBindNoPorts() {
        assertThat(bindings(false, WEB)).isEmpty();
    }
}
