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
    private static final IngressPort KEEPS_CLIENT_ADDRESS = WEB.toBuilder().setClientAddressKept(true).build();
    private static final IngressPort WEB_UDP = WEB.toBuilder().setProtocol(Protocol.UDP).build();
    private static final Port TCP = new Port(Protocol.TCP, 8080);
    private static final Port UDP = new Port(Protocol.UDP, 8080);

    /** Locates every task on the first node, whose only addresses are on `eth0`. */
    private static final PortLocator LOCATOR = new PortLocator() {

        @Override
        public Optional<InetSocketAddress> taskAddress(String task, IngressPort port) {
            return Optional.of(new InetSocketAddress("172.17.0." + (2 + task.charAt(4) - '0'), port.getTargetPort()));
        }

        @Override
        public List<IngressPort> domainPorts(RouteTable routes) {
            return routes.services().values().stream().filter(route -> route.getDomainsCount() > 0)
                    .map(_ -> IngressPort.newBuilder().setPublishedPort(443).build())
                    .toList();
        }

        @Override
        public List<InetAddress> hostAddresses(String onlyAt) {
            return onlyAt.isEmpty() || onlyAt.equals("eth0")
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
        Mesh nodeMesh = mesh ? SampleNetworkTables.mesh(3) : Mesh.getDefaultInstance();
        return PortFirewall.of(new RouteTable(Map.of("web", route), Set.of(), nodeMesh), "node1", mesh, true,
                LOCATOR);
    }

    private static Forward forward(int port, boolean keepsClientAddress, String... addresses) {
        return new Forward(List.of(addresses), port, keepsClientAddress);
    }

    @Test
    void forwardsAPortOfAllIpv4AddressesAndHoldsNoIpv6Client() throws InterruptedException {
        PortFirewall firewall = of(true, WEB.toBuilder().setOnlyAt("0.0.0.0").build(), "node2");

        assertThat(firewall.forwards()).isNotEmpty().isEqualTo(of(true, WEB, "node2").forwards());
        assertThat(firewall.render().lines().filter(line -> line.startsWith(" set open") && line.contains("8080")))
                .singleElement().asString().startsWith(" set open_ipv4 ");
    }

    @Test
    void prefersLocalTasks() throws InterruptedException {
        assertThat(of(true, WEB, "node1", "node2", "node1").forwards())
                .isEqualTo(Map.of(TCP, forward(80, false, "172.17.0.2", "172.17.0.4")));
        assertThat(of(true, WEB_UDP, "node1").forwards()).isEqualTo(Map.of(UDP, forward(80, false, "172.17.0.2")));
    }

    @Test
    void forwardsOnlyToTasksWithTheSameTargetPort() throws InterruptedException {
        Route.Builder route = Route.newBuilder().setServiceId("web").addPorts(WEB);
        route.addTargetsBuilder().setTaskId("task0").setNodeId("node1")
                .addTargetPortsBuilder().setPublishedPort(8080).setTarget(81);
        route.addTargetsBuilder().setTaskId("task1").setNodeId("node1");

        assertThat(of(true, route.build()).forwards()).isEqualTo(Map.of(TCP, forward(81, false, "172.17.0.2")));
    }

    @Test
    void forwardsToOtherNodesWithoutALocalTask() throws InterruptedException {
        Forward toOtherNodes = forward(8080, false, "10.127.240.2", "10.127.240.3");
        assertThat(of(true, WEB, "node2", "node3").forwards()).isEqualTo(Map.of(TCP, toOtherNodes));
        assertThat(of(true, WEB_UDP, "node2", "node3").forwards()).isEqualTo(Map.of(UDP, toOtherNodes));
        assertThat(of(false, WEB, "node2", "node3").forwards()).isEmpty();
    }

    @Test
    void nodesWithoutAnAgentAreTheLastResort() throws InterruptedException {
        RouteTarget.Builder task = RouteTarget.newBuilder().setTaskId("task0");
        Route.Builder route =
                Route.newBuilder().setServiceId("web").addPorts(WEB).addDisconnected(task.setNodeId("node2"));
        assertThat(of(true, route.build()).forwards()).isEqualTo(Map.of(TCP, forward(8080, false, "10.127.240.2")));
        assertThat(of(true, route.addTargets(task.setNodeId("node3")).build()).forwards())
                .isEqualTo(Map.of(TCP, forward(8080, false, "10.127.240.3")));
    }

    @Test
    void aPortThatKeepsTheClientAddressForwardsOnlyToLocalTasks() throws InterruptedException {
        assertThat(of(true, KEEPS_CLIENT_ADDRESS, "node1").forwards())
                .isEqualTo(Map.of(TCP, forward(80, true, "172.17.0.2")));
        assertThat(of(true, KEEPS_CLIENT_ADDRESS, "node2").forwards()).isEmpty();
        assertThat(of(true, KEEPS_CLIENT_ADDRESS, "node2").returnPath()).isTrue();
    }

    @Test
    void opensAPortOnlyAtTheAddressesThatTheAgentBinds() throws InterruptedException {
        assertThat(of(true, WEB, "node1").open()).isEqualTo(Map.of(TCP, List.of()));
        PortFirewall onEth0 = of(true, WEB.toBuilder().setOnlyAt("eth0").build(), "node1");
        assertThat(onEth0.open()).isEqualTo(Map.of(TCP, List.of("192.0.2.1")));
        assertThat(onEth0.forwards()).isEqualTo(Map.of(TCP, forward(80, false, "172.17.0.2")));
        assertThat(onEth0.render()).contains("elements = { 192.0.2.1 . tcp . 8080 }");
        assertThat(of(true, WEB.toBuilder().setOnlyAt("eth0").build(), "node2").forwards())
                .as("other nodes do not accept it from this node")
                .isEmpty();
        assertThat(of(true, WEB.toBuilder().setOnlyAt("eth1").build(), "node1")).isEqualTo(PortFirewall.NONE);
    }

    @Test
    void aPublishedDnsPortExcludesTheAgentsDnsAddresses() throws InterruptedException {
        IngressPort dns = WEB_UDP.toBuilder().setPublishedPort(53).build();
        assertThat(of(true, dns, "node2").open()).isEqualTo(Map.of(new Port(Protocol.UDP, 53), List.of("192.0.2.1")));
        assertThat(of(true, dns, "node2").forwards()).isEmpty();
    }

    @Test
    void holdsTcpClientsOfEachPortUntilATimeout() throws InterruptedException {
        assertThat(of(true, WEB).render())
                .contains("table inet mure_ports {\n", "elements = { 8080 timeout 60s }")
                .doesNotContain("chain answers", "table ip mure_ports {");
        assertThat(of(true, WEB_UDP).render()).doesNotContain("timeout 60s");
    }

    @Test
    void holdsTheClientsOfDomainsAndNeverForwardsThemToATask() throws InterruptedException {
        Route.Builder route = Route.newBuilder().setServiceId("web")
                .addTargets(RouteTarget.newBuilder().setTaskId("task0").setNodeId("node1"));
        route.addDomainsBuilder();
        PortFirewall firewall = of(true, route.build());
        assertThat(firewall.forwards()).isEmpty();
        assertThat(firewall.render()).contains("elements = { 443 timeout 60s }");
    }

    @Test
    void installsTheReturnPathWithoutOpenPorts() {
        assertThat(new PortFirewall(new TreeMap<>(), new TreeMap<>(), true).render()).doesNotContain("elements")
                .contains("chain answers", "socket transparent 1 meta mark set meta mark | 0x4000000");
    }
}
