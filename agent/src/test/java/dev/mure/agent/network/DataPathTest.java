package dev.mure.agent.network;

import static dev.mure.agent.network.SampleNetworkTables.BACK;
import static dev.mure.agent.network.SampleNetworkTables.SHOP;
import static dev.mure.agent.network.SampleNetworkTables.mesh;
import static dev.mure.agent.network.SampleNetworkTables.network;
import static dev.mure.agent.network.SampleNetworkTables.route;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.network.DataPath.Bridge;
import dev.mure.agent.network.DataPath.Peer;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.Mesh;
import dev.mure.v1.Network;
import dev.mure.v1.Route;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the desired network state of a node, computed from the mesh and routes that managers send. */
class DataPathTest {

    private static final HostNetworkState EMPTY_HOST = new HostNetworkState(List.of(), List.of(), List.of());

    private static DataPath dataPath(int node, Mesh mesh, Route... routes) {
        return DataPath.of(new NetworkTable(mesh, List.of(routes)), "node" + node, "mure-wg", EMPTY_HOST);
    }

    @Test
    void includesANodeOnlyIfTheMeshExistsAndTheNodeHasANumber() {
        assertThat(DataPath.includesNode(new NetworkTable(Mesh.getDefaultInstance(), List.of()), "node1")).isFalse();
        assertThat(DataPath.includesNode(new NetworkTable(mesh(2), List.of()), "node3")).isFalse();
        assertThat(DataPath.includesNode(new NetworkTable(mesh(2), List.of()), "node2")).isTrue();
    }

    @Test
    void eachPeerGetsItsRangeOfEveryNetworkThatIsLargeEnough() {
        DataPath path = dataPath(1, mesh(9, network(SHOP, "10.64.0.0/18"), network(BACK, "10.5.0.0/26")));
        assertThat(path.address()).isEqualTo("10.127.240.1");
        assertThat(path.fallbackDnsAddress()).isEqualTo("10.127.255.254");
        assertThat(path.peers()).hasSize(8);
        assertThat(path.peers().getFirst())
                .hasToString("Peer[publicKey=MDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDI=,"
                        + " endpoint=192.0.2.2:7373, allowedIps=[10.127.240.2/32, 10.64.1.0/25, 10.5.0.16/29]]");
        assertThat(path.peers().getLast().allowedIps()).hasToString("[10.127.240.9/32, 10.64.4.128/25]");
    }

    @Test
    void aNodeWithoutAKeyIsNotAPeer() {
        Mesh mesh = mesh(3);
        Mesh broken = mesh.toBuilder().setNodes(1, mesh.getNodes(1).toBuilder().clearPublicKey()).build();
        assertThat(dataPath(1, broken).peers()).singleElement().extracting(Peer::endpoint).isEqualTo("192.0.2.3:7373");
    }

    @Test
    void routesDoNotDependOnTheNodeCount() {
        Mesh smallMesh = mesh(2, network(SHOP, "10.64.0.0/18"));
        assertThat(dataPath(1, smallMesh).routes())
                .map(route -> route.destination() + " " + route.device() + " " + route.source())
                .containsExactly(
                        "10.127.240.0/20 mure-wg 10.127.240.1", "10.64.0.0/19 mure-wg 10.127.240.1",
                        "10.64.32.0/19 mure-wg 10.127.240.1");
        assertThat(dataPath(1, mesh(100, network(SHOP, "10.64.0.0/18"))).routes())
                .isEqualTo(dataPath(1, smallMesh).routes());
    }

    @Test
    void theEngineAssignsAddressesOnlyInAttachableNetworks() {
        List<Bridge> bridges = dataPath(2, mesh(2, network(BACK, "10.64.64.0/18"),
                network(SHOP, "10.64.0.0/18", Network.newBuilder().setAttachable(true)))).bridges();
        assertThat(bridges).map(Bridge::device).containsExactly("mure-back567890", "mure-shop567890");
        assertThat(bridges).map(Bridge::gateway).containsExactly("10.64.65.1", "10.64.1.1");
        assertThat(bridges).map(bridge -> bridge.dynamicRange().toString()).containsExactly("10.64.65.1/32",
                "10.64.1.0/26");
    }

    /** Each row has the MTU option and the resulting MTU when the mesh's MTU is 1420. */
    @ParameterizedTest
    @CsvSource({"1400,1400", "9000,1420", "large,1420", "10,1420", "'',1420"})
    void honorsAValidMtuOptionUpToTheMeshMtu(String option, int mtu) {
        Network.Builder network = Network.newBuilder()
                .addOptions(Label.newBuilder().setKey("com.docker.network.driver.mtu").setValue(option));
        assertThat(dataPath(1, mesh(2, network(SHOP, "10.64.0.0/18", network))).bridges()).singleElement()
                .extracting(bridge -> bridge.mtu(1420)).isEqualTo(mtu);
    }

    @Test
    void aNodeNumberBeyondTheSubnetGetsRoutesButNoBridge() {
        DataPath path = dataPath(8, mesh(8, network(BACK, "10.5.0.0/26")));
        assertThat(path.bridges()).isEmpty();
        assertThat(path.routes()).hasSize(3);
    }

    /** Each row has a service's route and the nftables verdict for a packet to its virtual IP. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.64.0.5  | 10.64.0.200            | true  | dnat to 10.64.0.200;
            10.64.0.5  | 10.64.0.200,10.64.1.77 | false | dnat to numgen inc mod 2 map { 0 : 10.64.0.200, 1 : 10.64.1.77 };
            10.64.0.5  | 10.64.0.200,10.5.0.1   | false | dnat to 10.64.0.200;
            10.64.0.5  |                        | true  | drop;
            10.64.0.5  |                        | false |
            10.64.1.5  | 10.64.0.200            | true  |
            ; flush    | 10.64.0.200            | true  |
                       | 10.64.0.200            | true  |
            """)
    void aVirtualIpForwardsToTasksInItsNetwork(String virtualIp, String tasks, boolean tasksExpected, String verdict) {
        Route route =
                route(SHOP, virtualIp == null ? "" : virtualIp, tasks == null ? new String[0] : tasks.split(",", -1))
                        .toBuilder()
                        .setTasksExpected(tasksExpected)
                        .build();
        String rules = dataPath(1, mesh(1, network(SHOP, "10.64.0.0/18")), route).firewall();
        if (verdict == null) {
            assertThat(rules).doesNotContain("to_", "flush").contains("map services { type ipv4_addr : verdict; }");
        } else {
            assertThat(rules).contains("chain to_10_64_0_5 { " + verdict + " }",
                    "elements = { 10.64.0.5 : goto to_10_64_0_5 }");
        }
    }

    @Test
    void publishedPortsDoNotAffectTheNetworkTable() {
        Mesh mesh = mesh(1, network(SHOP, "10.64.0.0/18"));
        Route web = route(SHOP, "10.64.0.5", "10.64.0.200");
        NetworkTable table = new NetworkTable(mesh, List.of(web));
        Route published = web.toBuilder().addPorts(IngressPort.newBuilder().setPublishedPort(80)).build();
        assertThat(table.isEquivalentTo(new NetworkTable(mesh, List.of(published, Route.getDefaultInstance()))))
                .isTrue();
        assertThat(table.isEquivalentTo(new NetworkTable(mesh, List.of()))).isFalse();
        assertThat(table.isEquivalentTo(new NetworkTable(mesh(2), List.of(web)))).isFalse();
    }

    @Test
    void onlyLocalTasksGetHairpinRules() {
        DataPath path = dataPath(1, mesh(2, network(SHOP, "10.64.0.0/18")),
                route(SHOP, "10.64.0.5", "10.64.0.200", "10.64.1.77"));
        assertThat(path.firewall()).contains("set self { type ipv4_addr . ipv4_addr;"
                + " elements = { 10.64.0.200 . 10.64.0.200 }; }");
        assertThat(path.targets()).containsExactlyInAnyOrder("10.64.0.200", "10.64.1.77");
    }

    @Test
    void aSingleNodeIsItsOwnFallbackDnsServer() {
        assertThat(dataPath(1, mesh(1)).firewall()).contains("chain names { dnat to 10.127.240.1; }");
        assertThat(dataPath(1, mesh(3)).firewall()).contains(
                "chain names { dnat to numgen inc mod 2 map { 0 : 10.127.240.2, 1 : 10.127.240.3 }; }");
    }

    @Test
    void theFallbackDnsServerIsAReadyNodeIfThereIsOne() {
        Route second = Route.newBuilder().setUnreadyNodeId("node2").build();
        Route third = Route.newBuilder().setUnreadyNodeId("node3").build();

        assertThat(dataPath(1, mesh(3), second).firewall()).contains("chain names { dnat to 10.127.240.3; }");
        assertThat(dataPath(1, mesh(3), second).peers()).hasSize(2);
        assertThat(dataPath(1, mesh(3), second, third).firewall()).isEqualTo(dataPath(1, mesh(3)).firewall());
        assertThat(new NetworkTable(mesh(3), List.of()).isEquivalentTo(new NetworkTable(mesh(3), List.of(second))))
                .isFalse();
    }

    @Test
    void rejectsASubnetThatIsInvalidOrOverlapsAHostRoute() throws IOException {
        Mesh mesh = mesh(1, network(SHOP, "10.64.0.0/18"), network(BACK, "none"));
        String lanRoutes = """
                [{"dst": "10.64.3.0/24", "dev": "eth1"}]""";
        DataPath path = DataPath.of(new NetworkTable(mesh, List.of(route(SHOP, "10.64.0.5", "10.64.0.200"))), "node1",
                "mure-wg", HostNetworkState.parse("[]", lanRoutes));
        assertThat(path.rejected()).containsEntry(SHOP, "10.64.0.0/18 overlaps 10.64.3.0/24 (eth1)")
                .containsEntry(BACK, "its range none is invalid");
        assertThat(path.bridges()).isEmpty();
        assertThat(path.firewall()).doesNotContain("10.64.");

        DataPath withExistingBridge = DataPath.of(new NetworkTable(mesh, List.of()), "node1", "mure-wg",
                HostNetworkState.parse("""
                        [{"ifindex": 7, "ifname": "mure-shop567890"}]""", lanRoutes));
        assertThat(withExistingBridge.bridges()).as("the existing one takes precedence").hasSize(1);
    }
}
