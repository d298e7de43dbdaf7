package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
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
import dev.mure.v1.OpenSession;
import dev.mure.v1.RemoveNetworkRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateSwarmRequest;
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
                        .setDescription(NodeMutations.agent()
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

    private void addMeshNodes(int count) {
        for (int i = 1; i <= count; i++) {
            addMeshNode("n" + i, "192.0.2.1", List.of());
        }
    }

    private void addMeshNode(String node, String address, List<String> usedAddresses) {
        OpenSession.Builder session = OpenSession.newBuilder().setNodeId(node).setSessionId(node).setManagerId("m1");
        session.getDescriptionBuilder().setFeatureLevel(FeatureLevel.CURRENT).setTrafficAddress(address + ":7373")
                .getNetworksBuilder().setPublicKey(ByteString.copyFromUtf8(node)).addAllUsedAddresses(usedAddresses);
        state.apply(NodeMutations.node(node), Mutation.newBuilder().setOpenSession(session).build());
    }

    private List<String> setPool(String ranges, int maskLength) {
        UpdateSwarmRequest.Builder request = UpdateSwarmRequest.newBuilder();
        request.getSwarmUpdateBuilder().getAddressPoolBuilder().addAllRanges(List.of(ranges.split(" ")))
                .setMaskLength(maskLength);
        return control.updateSwarm(request.build()).getAddressLimitsList();
    }

    private String mesh() {
        return state.current().cluster().orElseThrow().getMeshSubnet();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
             100 | 10 |  0 | false | 18 | 25 |
             100 | 10 |  0 | true  | 16 | 23 |
             101 | 10 |  0 | false | 16 | 24 |
             101 | 10 |  0 | true  | 16 | 24 |
             160 | 10 |  0 | false | 16 | 24 |
             161 | 10 |  0 | false | 16 | 25 |
             500 | 10 |  0 | false | 16 | 26 |
            1300 | 10 |  0 | false | 16 | 27 | 1920 nodes only
             200 | 14 |  0 | false | 18 | 25 | 120 nodes only, because few ranges are free
             200 | 10 | 20 | false | 20 | 26 | 60 nodes only
               3 | 10 | 24 | true  | 24 | 28 |
            """)
    void sizesANetworkForTheCluster(int nodes, int poolPrefix, int maskLength, boolean attachable, int prefix,
            int nodePrefix, String warning) {
        addMeshNodes(nodes);
        setPool("10.128.0.0/" + poolPrefix, maskLength);

        CreateNetworkResponse response = control.createNetwork(CreateNetworkRequest.newBuilder().setName("web")
                .setNetwork(Network.newBuilder().setAttachable(attachable)).build());

        assertThat(subnet("web")).isEqualTo("10.128.0.0/" + prefix);
        assertThat(list("web").getFirst().getNetwork().getLayout().getNodePrefix()).isEqualTo(nodePrefix);
        assertThat(response.getWarningsList()).isEqualTo(warning == null
                ? List.of()
                : List.of("network web has addresses for " + warning + ": for more, give it a larger subnet"));
        assertThat(mesh()).endsWith("/20");
    }

    @Test
    void theDefaultPoolHasLargeRangesForManyStacks() {
        addMeshNodes(200);

        assertThat(setPool("10.64.0.0/10 172.16.0.0/12 192.168.0.0/16", 0)).endsWith("Free ranges for networks: 72",
                "A new network gets a /16: 480 nodes with 125 tasks each, and 4094 services");

        assertThat(state.current().cluster().orElseThrow().hasAddressPool()).as("would raise the level").isFalse();
        for (int i = 1; i <= 73; i++) {
            assertThat(subnet(create("net" + i, ""))).endsWith(i <= 72 ? "/16" : "/18");
        }
    }

    @Test
    void aPoolAppliesToNewRangesAndMovesTheMeshOnceNoNetworkIsLeft() {
        create("old", "");

        assertThat(setPool("172.20.0.0/16", 24)).containsExactly("Address pool: 172.20.0.0/16",
                "Free ranges for networks: 256",
                "A new network gets a /24: 15 nodes with 13 tasks each, and 14 services",
                "Still outside the pool: old, node-to-node traffic (10.127.240.0/20); see 'mure help networks'");
        create("new", "");
        assertThat(List.of(subnet("old"), subnet("new"), mesh())).containsExactly("10.64.0.0/18", "172.20.0.0/24",
                "10.127.240.0/20");

        remove("old");
        remove("new");
        create("old", "");
        assertThat(List.of(subnet("old"), mesh())).containsExactly("172.20.0.0/24", "172.20.240.0/20");
    }

    @Test
    void aRemovedNetworkIsNotRestoredOutsideThePoolOrForTooFewNodes() {
        create("moved", "");
        setPool("10.128.0.0/10", 0);
        create("grown", "");
        list().forEach(network -> state
                .apply(Mutation.newBuilder().setPutObject(network.toBuilder().setSuperseded(true)).build()));

        assertThat(subnet(create("moved", ""))).isEqualTo("10.128.64.0/18");
        addMeshNodes(101);
        assertThat(subnet(create("grown", ""))).isEqualTo("10.129.0.0/16");
    }

    @ParameterizedTest
    @CsvSource({"10.1.0.0/18 10.2.0.0/20,0,10.1.0.0/18,10.2.0.0/20",
        "10.1.0.0/20 10.2.0.0/24,24,10.2.0.0/24,10.1.0.0/20"})
    void theSmallestPoolHoldsTheMeshAndOneNetwork(String ranges, int maskLength, String network, String mesh) {
        assertThat(setPool(ranges, maskLength)).contains("Free ranges for networks: 1");

        assertThat(subnet(create("web", ""))).isEqualTo(network);
        assertThat(mesh()).isEqualTo(mesh);
        assertThat(setPool(ranges, maskLength)).as("repeated").contains("Free ranges for networks: 0");
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(() -> create("db", ""))
                .withMessageContaining("no range of the pool 10.1.0.0/");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.1.0.0/18             |  0 | too small for node-to-node traffic (a /20) and one network (a /18)
            10.1.0.0/20             | 24 | too small
            10.1.0.0/16             | 12 | too small
            10.1.0.0/16             | 27 | the mask length must be from /8 to /26
            10.1.0.0/16             | -1 | the mask length must be from /8 to /26
            fd00::/48               |  0 | "fd00::/48" is not an IPv4 range
            0.0.0.0/0               |  0 | is not an IPv4 range from /8 to /26
            10.0.0.0/8 10.1.0.0/16  |  0 | 10.1.0.0/16 overlaps another of its ranges
            172.17.0.0/16           |  0 | because it overlaps 172.17.0.0/16 (docker0) on h2
            127.0.0.0/8             |  0 | the loopback range
            """)
    void refusesAnUnusablePool(String ranges, int maskLength, String message) {
        addNodeWithSubnet("h2", "docker0", "172.17.0.0/16");

        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(() -> setPool(ranges, maskLength))
                .withMessageContaining(message);
    }

    @Test
    void avoidsTheAddressesGatewaysAndNameServersOfNodes() {
        addMeshNode("h2", "10.64.0.7", List.of("10.64.64.1", "10.127.255.253"));

        assertThat(subnet(create("web", ""))).isEqualTo("10.64.128.0/18");
        assertThat(mesh()).isEqualTo("10.127.224.0/20");
        assertThatExceptionOfType(StatusRuntimeException.class).isThrownBy(() -> create("db", "10.64.64.0/24"))
                .withMessageEndingWith("overlaps 10.64.64.1, an address, gateway or name server of h2");
    }
}
