package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkLayout;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.NetworkView;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.RemoveNetworkRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the network calls of the Control API, through a real gRPC server. */
class NetworksTest {

    private FakeState state;
    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        state = new FakeState();
        manager = new InMemoryManager("m1", state, Duration.ofSeconds(5));
        manager.initialise();
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    private void addNodeWithSubnet(String node, String interfaceName, String subnet) {
        state.apply(NodeMutations.node(node), Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId(node).setSessionId("s-" + node).setManagerId("m1")
                        .setDescription(NodeDescription.newBuilder()
                                .setNetworks(NetworkMembership.newBuilder()
                                        .addRanges(MachineRange.newBuilder()
                                                .setInterface(interfaceName).setSubnet(subnet)))))
                .build());
    }

    private String create(String name, String subnet) {
        return control.createNetwork(CreateNetworkRequest.newBuilder().setName(name)
                .setNetwork(Network.newBuilder().setSubnet(subnet)).build()).getId();
    }

    private List<NamedObject> list(String... networks) {
        ListNetworksResponse response = control.listNetworks(
                ListNetworksRequest.newBuilder().addAllNetworks(List.of(networks)).build());
        return response.getNetworksList().stream().map(NetworkView::getNetwork).toList();
    }

    private String subnet(String network) {
        return list(network).getFirst().getNetwork().getSubnet();
    }

    @Test
    void allocatesFreeSubnetsAndTheMeshSubnetWithTheFirstNetwork() {
        addNodeWithSubnet("h2", "eth1", "10.64.70.0/24");
        addNodeWithSubnet("h3", "eth0", "0.0.0.0/0");
        create("web", "");
        create("db", "");
        create("given", "10.127.0.0/17");
        assertThat(list()).extracting(NamedObject::getName).containsExactly("db", "given", "web");
        assertThat(subnet("web")).isEqualTo("10.64.0.0/18");
        assertThat(subnet("db")).as("avoids the range that h2 uses").isEqualTo("10.64.128.0/18");
        assertThat(state.current().cluster().orElseThrow().getMeshSubnet()).isEqualTo("10.127.240.0/20");
    }

    @Test
    void fallsBackToAnotherRangeWhenAHostUsesAllOf10Slash8() {
        addNodeWithSubnet("h2", "tun0", "10.0.0.0/8");
        addNodeWithSubnet("h3", "docker0", "172.17.0.0/16");
        create("web", "");
        assertThat(subnet("web")).isEqualTo("172.16.0.0/18");
        assertThat(state.current().cluster().orElseThrow().getMeshSubnet()).isEqualTo("172.31.240.0/20");
    }

    @Test
    void storesTheRequestedSettings() {
        String id = control.createNetwork(CreateNetworkRequest.newBuilder().setName("Web")
                .addLabels(Label.newBuilder().setKey("b")).addLabels(Label.newBuilder().setKey("a"))
                .setNetwork(Network.newBuilder().setSubnet("10.80.3.4/16").setInternal(true).setAttachable(true)
                        .addOptions(Label.newBuilder().setKey("encrypted")))
                .build()).getId();
        NamedObject network = list("web").getFirst();
        assertThat(network.getId()).isEqualTo(id);
        assertThat(network.getLabelsList()).extracting(Label::getKey).containsExactly("a", "b");
        assertThat(network.getNetwork()).isEqualTo(Network.newBuilder().setSubnet("10.80.0.0/16").setInternal(true)
                .setAttachable(true).addOptions(Label.newBuilder().setKey("encrypted"))
                .setLayout(NetworkLayout.newBuilder().setVirtualIpPrefix(20).setNodePrefix(23)).build());
        assertThat(list(id.substring(0, 6))).containsExactly(network);

        var _ = control.removeNetwork(RemoveNetworkRequest.newBuilder().setNetwork("web").build());
        assertThat(list()).isEmpty();
        create("web", "10.80.0.0/16");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "new|10.80.0.0/16|INVALID_ARGUMENT|network new: 10.80.0.0/16 overlaps 10.80.4.0/22 (eth0) on h2",
        "new|10.90.0.0/20|INVALID_ARGUMENT|network new: 10.90.0.0/20 overlaps 10.90.0.0/16 of network there",
        "new|10.127.255.0/24|INVALID_ARGUMENT"
                + "|network new: 10.127.255.0/24 overlaps 10.127.240.0/20, used for node-to-node traffic",
        "new|127.0.0.0/24|INVALID_ARGUMENT"
                + "|network new: 127.0.0.0/24 overlaps 127.0.0.0/8, the loopback range",
        "new|10.80.0.0/33|INVALID_ARGUMENT|network new: 10.80.0.0/33 is not an address range: write it like"
                + " 10.80.0.0/16",
        "new|10.80.0.0|INVALID_ARGUMENT|network new: 10.80.0.0 is not an address range: write it like 10.80.0.0/16",
        "new|10.80.0.0/27|INVALID_ARGUMENT|network new: 10.80.0.0/27 is too small: use one from /8 to /26",
        "new|10.0.0.0/7|INVALID_ARGUMENT|network new: 10.0.0.0/7 is too large: use one from /8 to /26",
        "new|fd00::/64|INVALID_ARGUMENT"
                + "|network new: fd00::/64: networks have IPv4 addresses only: give a range such as 10.80.0.0/16",
        "there||ALREADY_EXISTS|network there already exists: use another name",
        "Host||INVALID_ARGUMENT"
                + "|network Host: Docker has a network of that name on every node: use another name",
        "a b||INVALID_ARGUMENT|network: \"a b\" is not a valid name: use 1 to 63 letters, digits and -_.,"
                + " first and last a letter or digit"})
    void rejectsInvalidInputInOneLineThatNamesTheConflict(String name, String subnet, Status.Code code,
            String message) {
        addNodeWithSubnet("h2", "eth0", "10.80.4.0/22");
        create("there", "10.90.0.0/16");
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> create(name, subnet == null ? "" : subnet))
                .satisfies(e -> assertThat(e.getStatus().getCode()).isEqualTo(code))
                .satisfies(e -> assertThat(e.getStatus().getDescription()).isEqualTo(message));
    }

    private CreateNetworkResponse createWithOption(String option, String value) {
        return control.createNetwork(CreateNetworkRequest.newBuilder().setName("web").setNetwork(
                Network.newBuilder().addOptions(Label.newBuilder().setKey(option).setValue(value))).build());
    }

    @Test
    void validatesKnownOptionsAndWarnsAboutIgnoredOnes() {
        assertThat(createWithOption("com.docker.network.driver.vlan", "5").getWarningsList())
                .containsExactly("network web: option com.docker.network.driver.vlan is kept and has no effect");
        remove("web");
        assertThat(createWithOption("com.docker.network.driver.mtu", "1400").getWarningsList()).isEmpty();
        remove("web");
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> createWithOption("com.docker.network.driver.mtu", "1.4k"))
                .withMessage(
                        "INVALID_ARGUMENT: network web: option com.docker.network.driver.mtu: \"1.4k\" is not a"
                                + " valid MTU: use a number from 576 to 65535");
    }

    private void remove(String network) {
        var _ = control.removeNetwork(RemoveNetworkRequest.newBuilder().setNetwork(network).build());
    }

    @Test
    void deletesANetworkAfterTheLastTaskOfARemovedServiceStops() throws Exception {
        String network = create("shop", "");
        state.apply(Mutation.newBuilder().setPutService(Service.newBuilder().setId("s").setName("web").setRevision(1)
                .setRemoved(true)).build(),
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("s").setNumber(1)
                        .setTask(TaskSpec.newBuilder()
                                .addNetworks(NetworkAttachment.newBuilder().setTarget(network))))
                        .build(),
                Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t").setServiceId("s").setSlot(1)
                        .setRevision(1)).build());
        var _ = control.withDeadlineAfter(4, TimeUnit.SECONDS)
                .removeNetwork(RemoveNetworkRequest.newBuilder().setNetwork("shop").build());
        assertThat(list()).as("a task that outlasts the wait does not fail the removal").isEmpty();
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(() -> list(network))
                .withMessageStartingWith("NOT_FOUND");
        assertThat(create("shop", "")).isEqualTo(network);

        CompletableFuture<Void> removal = CompletableFuture.runAsync(() -> remove("shop"));
        await().until(() -> state.hasSubscriber("network-removal"));
        assertThat(removal).isNotDone();
        state.apply(Mutation.newBuilder().setRemoveTask("t").build());
        assertThat(removal).succeedsWithin(Duration.ofSeconds(10));
        assertThat(list()).isEmpty();
    }

    @Test
    void unknownNetworkIsNotFound() {
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(() -> list("web"))
                .withMessage("NOT_FOUND: network web not found");
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> control
                        .removeNetwork(RemoveNetworkRequest.newBuilder().setNetwork("web").build()))
                .withMessage("NOT_FOUND: network web not found");
    }
}
