package dev.mure.manager.operations.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Cluster;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the allocation of ingress ports to services, and port conflicts. */
class IngressPortsTest {

    private final FakeState state = new FakeState();

    @BeforeEach
    void setUp() {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
    }

    private <R> R decide(Decision<R> decision) throws RejectedException {
        var result = decision.decide(state.current(), state.current().clockMillis());
        state.apply(result.mutations().toArray(Mutation[]::new));
        return result.response();
    }

    /**
     * Builds a service spec that publishes the given ports.
     *
     * @param ports each {@code PUBLISHED:TARGET}, with the suffix {@code u} for UDP and then {@code h} for host mode
     */
    private static ServiceSpec spec(String name, String... ports) {
        ServiceSpec.Builder spec = SpecSamples.redis(name, "redis:3.0.6").toBuilder();
        for (String port : ports) {
            boolean host = port.endsWith("h");
            PortConfig.Protocol protocol = port.contains("u") ? PortConfig.Protocol.UDP : PortConfig.Protocol.TCP;
            String[] numbers = port.replaceAll("[uh]", "").split(":", -1);
            int published = Integer.parseInt(numbers[0]);
            int target = Integer.parseInt(numbers[1]);
            if (host) {
                spec.getTaskBuilder().addPorts(PortConfig.newBuilder().setMode(PortConfig.PublishMode.HOST)
                        .setProtocol(protocol).setTargetPort(target).setPublishedPort(published));
            } else {
                spec.getEndpointBuilder()
                        .addPorts(IngressPort.newBuilder().setProtocol(protocol).setTargetPort(target)
                                .setPublishedPort(published));
            }
        }
        return spec.build();
    }

    private void create(String name, String... ports) throws RejectedException {
        decide(new CreateService("id-of-" + name, spec(name, ports), new RequestLogin(Optional.empty()),
                ResolvedImage.NONE));
    }

    private UpdateServiceResponse update(String name, String... ports) throws RejectedException {
        Service service = state.current().serviceByName(name).orElseThrow();
        return decide(new UpdateService(UpdateServiceRequest.newBuilder().setService(name)
                .setSpecVersion(service.getSpecVersion()).setSpec(spec(name, ports)).build(),
                ResolvedImage.NONE));
    }

    private List<Integer> publishedPorts(String name) {
        return state.current().serviceByName(name).orElseThrow().getEndpoint().getPortsList().stream()
                .map(IngressPort::getPublishedPort).toList();
    }

    @Test
    void allocatesAFreePortAndKeepsItAcrossUpdates() throws Exception {
        create("a", "0:80", "30001:81");
        create("b", "0:80", "0:80", "30003:90h");
        assertThat(publishedPorts("a")).containsExactly(30_000, 30_001);
        assertThat(publishedPorts("b")).containsExactly(30_002, 30_004);

        assertThat(update("a", "0:80", "30001:81").getEffect()).isEqualTo(Effect.UNCHANGED);
        decide(new RemoveService("a"));
        assertThat(update("b", "0:90", "0:80", "0:80", "30003:90h").getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(publishedPorts("b")).as("the new port is free because a was removed").containsExactly(30_000, 30_002,
                30_004);
    }

    @Test
    void rejectsAPortUsedByAnotherService() throws Exception {
        create("web", "8080:80", "9090:90h");
        assertRejected("8080:80",
                "publish: port 8080 is already in use by service web as an ingress port: choose another one");
        assertRejected("8080:80h",
                "publish: port 8080 is already in use by service web as an ingress port: choose another one");
        assertRejected("9090:80",
                "publish: port 9090 is already in use by service web as a host-published port: choose another one");
        create("side", "9090:80h");
        assertThat(update("web", "8080:81", "9090:90h").getEffect()).isEqualTo(Effect.SPEC_CHANGED);
    }

    @Test
    void reservesThePortsOfManagersAndAgents() throws Exception {
        state.apply(Mutation.newBuilder().setEnrolNode(EnrolNode.newBuilder().setNodeId("n1").setName("n1")).build(),
                Mutation.newBuilder()
                        .setSetManagerRole(SetManagerRole.newBuilder()
                                .setNodeId("n1")
                                .setRole(ManagerRole.newBuilder().setGrpcAddress("10.0.0.1:8443")))
                        .build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder()
                                .setNodeId("n1")
                                .setSessionId("s")
                                .setDescription(NodeMutations.agent().setTrafficAddress("10.0.0.1:30000")))
                        .build());
        assertRejected("7373:80", "publish: port 7373 is reserved by Mure on every node: choose another one");
        assertRejected("7370:80h", "publish: port 7370 is reserved by Mure on every node: choose another one");
        assertRejected("8443:80", "publish: port 8443 is reserved by Mure on n1: choose another one");
        assertRejected("30000:80", "publish: port 30000 is reserved by Mure on n1: choose another one");
        create("web", "0:80");
        assertThat(publishedPorts("web")).containsExactly(30_001);
    }

    /**
     * A plain process receives its ports at startup, and a rootless engine opens ports only when the container starts.
     */
    @Test
    void replacesTasksThatCannotGetANewPortWhileRunning() throws Exception {
        create("web", "8080:80");
        runTaskOn("n1", NodeMutations.agent().setRuntime("docker"));
        assertThat(update("web", "8080:80", "8081:81").getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        runTaskOn("n2", NodeMutations.agent().setRuntime("docker").setPortsAtStart(true));
        assertThat(update("web", "8082:80", "8081:81").getEffect()).as("the target port is already reachable")
                .isEqualTo(Effect.SPEC_CHANGED);
        UpdateServiceResponse response = update("web", "8082:80", "8081:81", "8083:83");
        assertThat(response.getEffect()).isEqualTo(Effect.NEW_REVISION);
        assertThat(response.getWarningsList()).containsExactly(
                "publish: the service's tasks will be replaced, because the running tasks on n2 can't publish a new"
                        + " port without a restart");
    }

    private void runTaskOn(String node, NodeDescription.Builder description) {
        state.apply(Mutation.newBuilder().setEnrolNode(EnrolNode.newBuilder().setNodeId(node).setName(node)).build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder()
                                .setNodeId(node)
                                .setSessionId("s")
                                .setDescription(description))
                        .build(),
                Mutation.newBuilder()
                        .setCreateTask(Task.newBuilder()
                                .setId("on-" + node)
                                .setServiceId("id-of-web")
                                .setRevision(1)
                                .setNodeId(node)
                                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_RUNNING)))
                        .build());
    }

    @Test
    void allocatesPortsPerProtocol() throws Exception {
        create("dns", "53:53u", "53:53", "0:80u", "0:80", "514:514uh");
        assertThat(publishedPorts("dns")).containsExactly(53, 53, 30_000, 30_000);
        assertThat(update("dns", "0:80", "0:80u", "514:514uh").getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(publishedPorts("dns")).containsExactly(30_000, 30_000);
        create("names", "53:53u");
        create("web", "53:80", "514:80");
        assertRejected("53:53u", "publish: port 53/udp is already in use by service names as an ingress port:"
                + " choose another one");
        assertRejected("53:53uh", "publish: port 53/udp is already in use by service names as an ingress port:"
                + " choose another one");
    }

    @Test
    void rejectsARollbackWhosePortIsInUse() throws Exception {
        create("web", "8080:80h");
        update("web", "8081:80h");
        create("other", "8080:80");
        Service web = state.current().serviceByName("web").orElseThrow();
        assertThatExceptionOfType(RejectedException.class)
                .isThrownBy(() -> RevisionRequirements.require(state.current(), web,
                        state.current().revision(web.getId(), 1).orElseThrow()))
                .withMessage("revision 1 of service web can't run any more:"
                        + " port 8080 is already in use by service other as an ingress port");
    }

    private void assertRejected(String port, String message) {
        assertThatExceptionOfType(RejectedException.class).isThrownBy(() -> create("other", port)).withMessage(message);
    }
}
