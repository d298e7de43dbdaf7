package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.network.PortFirewall.Forward;
import dev.mure.agent.network.PortFirewall.Port;
import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.PortConfig.Protocol;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PortFirewallTest {

    private static final IngressPort WEB =
            IngressPort.newBuilder().setPublishedPort(8080).setTargetPort(80).build();
    private static final IngressPort SEEN = WEB.toBuilder().setClientAddressKept(true).build();
    private static final IngressPort DATAGRAMS = WEB.toBuilder().setProtocol(Protocol.UDP).build();
    private static final Port TCP = new Port(Protocol.TCP, 8080);
    private static final Port UDP = new Port(Protocol.UDP, 8080);

    /** Locates every task on the first node, whose only addresses are on `eth0`. */
    private static final PortLocator PLACES = new PortLocator() {

        @Override
        public Optional<InetSocketAddress> taskAddress(String task, IngressPort port) {
            return Optional.of(new InetSocketAddress("172.17.0." + (2 + task.charAt(4) - '0'), port.getTargetPort()));
        }

        @Override
        public List<InetAddress> hostAddresses(String text) {
            return text.isEmpty() || text.equals("eth0")
                    ? List.of(InetAddress.ofLiteral("192.0.2.1"), InetAddress.ofLiteral("2001:db8::1"))
                    : List.of();
        }
    };

    private static PortFirewall of(boolean mesh, IngressPort port, String... nodes) throws InterruptedException {
        Route.Builder route = Route.newBuilder().setServiceId("web").addPorts(port);
        for (String node : nodes) {
            route.addTargets(RouteTarget.newBuilder().setTaskId("task" + route.getTargetsCount()).setNodeId(node));
        }
        return of(mesh, route.build());
    }

    private static PortFirewall of(boolean mesh, Route route) throws InterruptedException {
        Mesh nodesOfMesh = mesh ? SampleNetworkTables.mesh(3) : Mesh.getDefaultInstance();
        return PortFirewall.of(new RouteTable(Map.of("web", route), Set.of(), nodesOfMesh), "node1", mesh, true,
                PLACES);
    }

    private static Forward way(int port, boolean seen, String... addresses) {
        return new Forward(List.of(addresses), port, seen);
    }

    @Test
    void ownTasksComeFirst() throws InterruptedException {
        assertThat(of(true, WEB, "node1", "node2", "node1").forwards())
                .isEqualTo(Map.of(TCP, way(80, false, "172.17.0.2", "172.17.0.4")));
        assertThat(of(true, DATAGRAMS, "node1").forwards()).isEqualTo(Map.of(UDP, way(80, false, "172.17.0.2")));
    }

    @Test
    void otherNodesPassOnWhatHasNoTaskHere() throws InterruptedException {
        Forward others = way(8080, false, "10.127.240.2", "10.127.240.3");
        assertThat(of(true, WEB, "node2", "node3").forwards()).isEqualTo(Map.of(TCP, others));
        assertThat(of(true, DATAGRAMS, "node2", "node3").forwards()).isEqualTo(Map.of(UDP, others));
        assertThat(of(false, WEB, "node2", "node3").forwards()).isEmpty();
    }

    @Test
    void kernelsOfNodesThatAreAwayAreTheLastResort() throws InterruptedException {
        RouteTarget.Builder task = RouteTarget.newBuilder().setTaskId("task0");
        Route.Builder route = Route.newBuilder().setServiceId("web").addPorts(WEB).addAway(task.setNodeId("node2"));
        assertThat(of(true, route.build()).forwards()).isEqualTo(Map.of(TCP, way(8080, false, "10.127.240.2")));
        assertThat(of(true, route.addTargets(task.setNodeId("node3")).build()).forwards())
                .isEqualTo(Map.of(TCP, way(8080, false, "10.127.240.3")));
    }

    @Test
    void whoSeesCallersGetsThemFromItsOwnNodeOnly() throws InterruptedException {
        assertThat(of(true, SEEN, "node1").forwards()).isEqualTo(Map.of(TCP, way(80, true, "172.17.0.2")));
        assertThat(of(true, SEEN, "node2").forwards()).isEmpty();
        assertThat(of(true, SEEN, "node2").returnPath()).isTrue();
    }

    @Test
    void aPortIsOpenOnlyWhereTheAgentOpensIt() throws InterruptedException {
        assertThat(of(true, WEB, "node1").open()).isEqualTo(Map.of(TCP, List.of()));
        PortFirewall inOnePlace = of(true, WEB.toBuilder().setOnlyAt("eth0").build(), "node1");
        assertThat(inOnePlace.open()).isEqualTo(Map.of(TCP, List.of("192.0.2.1")));
        assertThat(inOnePlace.forwards()).isEqualTo(Map.of(TCP, way(80, false, "172.17.0.2")));
        assertThat(inOnePlace.render()).contains("elements = { 192.0.2.1 . tcp . 8080 }");
        assertThat(of(true, WEB.toBuilder().setOnlyAt("eth0").build(), "node2").forwards())
                .as("other nodes don't take it from here")
                .isEmpty();
        assertThat(of(true, WEB.toBuilder().setOnlyAt("eth1").build(), "node1")).isEqualTo(PortFirewall.NONE);
    }

    @Test
    void whereAgentsAnswerForNamesNoServiceDoes() throws InterruptedException {
        IngressPort names = DATAGRAMS.toBuilder().setPublishedPort(53).build();
        assertThat(of(true, names, "node2").open()).isEqualTo(Map.of(new Port(Protocol.UDP, 53), List.of("192.0.2.1")));
        assertThat(of(true, names, "node2").forwards()).isEmpty();
    }

    @Test
    void clientsOfEachPortAreHeldForAWhile() throws InterruptedException {
        assertThat(of(true, WEB).render())
                .contains("table inet mure_ports {\n", "elements = { 8080 timeout 60s }")
                .doesNotContain("chain answers", "table ip mure_ports {");
        assertThat(of(true, DATAGRAMS).render()).doesNotContain("timeout 60s");
    }

    @Test
    void answersComeBackAlsoWhereNoPortIsOpen() {
        assertThat(new PortFirewall(new TreeMap<>(), new TreeMap<>(), true).render()).doesNotContain("elements")
                .contains("chain answers", "socket transparent 1 meta mark set meta mark | 0x4000000");
    }
}
