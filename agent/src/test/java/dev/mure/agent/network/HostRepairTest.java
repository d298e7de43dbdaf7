package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.HostCondition;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes a host's settings behind its agent's back, with real WireGuard, container engines and packet filters. */
@Tag("long")
@Tag("networks")
class HostRepairTest {

    /** Shorter than the intervals at which the agent checks unasked. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final String SHOP = "shop567890123456789012345";
    private static final String WEB = "10.64.0.5";
    private static final String TASK = "10.64.0.200";
    private static final String CLIENT = "10.64.1.100";
    private static final String OTHER_KEY = Base64.getEncoder().encodeToString(new byte[32]).replace("AA", "BA");
    /** Omits what packets, time and each installation change. */
    private static final String SETTINGS = """
            for table in 'ip mure' 'inet mure_ports' 'ip mure_ports'; do
                nft list table $table | grep -v 'chain installed_' | sed 's/ expires [0-9ms]*//g'
            done
            wg showconf $wg
            ip -4 route show table all | sort
            for link in $wg $bridge mure-ports mure-ports-out; do
                cat /sys/class/net/$link/mtu /sys/class/net/$link/flags /sys/class/net/$link/address
                ip -4 -br address show $link
            done
            cd /proc/sys/net/ipv4
            grep . ip_forward conf/$bridge/proxy_arp conf/$bridge/rp_filter conf/mure-ports/rp_filter""";

    @TempDir
    private static Path directory;
    private static TestLan lan;
    private static TestHost host;
    private static PortRules ports;
    private static Mesh mesh = Mesh.getDefaultInstance();
    private static String expected = "";

    @BeforeAll
    static void start() throws Exception {
        lan = TestLan.startOrSkip(2);
        host = lan.host(1);
        Mesh.Builder nodes = Mesh.newBuilder().setSubnet("10.127.240.0/20").addNetworks(MeshNetwork.newBuilder()
                .setId(SHOP).setName("shop").setNetwork(Network.newBuilder().setSubnet("10.64.0.0/18")));
        for (TestHost each : lan.hosts()) {
            nodes.addNodesBuilder().setNodeId(each.nodeId()).setNumber(each.number()).setAddress(each.endpoint())
                    .setPublicKey(each.networks().membership().getPublicKey());
        }
        mesh = nodes.build();
        routeTo("10.64.0.99");
        host.runServer("task", host.networks().join(SHOP, TIMEOUT), TASK);
        lan.host(2).runServer("client", lan.host(2).networks().join(SHOP, TIMEOUT), CLIENT);
        ports = new PortRules(HostCommandRunner.inNamespace(host.name()), host.nodeId(), () -> true, () -> LOCATOR);
        host.networks().onKernelChanged(ports::refresh);
        ports.applyRoutes(new RouteTable(Map.of("web", route(TASK)), Set.of(), mesh));
        ports.repair().get();
        String _ = shell("echo flush ruleset >$outdated; nft list ruleset >>$outdated");
        routeTo(TASK);
        host.networks().onContainersChanged();
        awaitTraffic();
        expected = shell(SETTINGS);
    }

    private static final PortLocator LOCATOR = new PortLocator() {
        @Override
        public Optional<InetSocketAddress> taskAddress(String taskId, IngressPort port) {
            return Optional.of(new InetSocketAddress(TASK, port.getTargetPort()));
        }

        @Override
        public List<InetAddress> hostAddresses(String onlyAt) {
            return List.of();
        }
    };

    @AfterAll
    static void stop() throws Exception {
        if (ports != null) {
            ports.leave();
        }
        if (lan != null) {
            lan.stop();
        }
    }

    private static Route route(String task) {
        return Route.newBuilder().setServiceId("web")
                .addNetworks(RouteNetwork.newBuilder().setNetworkId(SHOP).setVirtualIp(WEB))
                .addPorts(IngressPort.newBuilder().setPublishedPort(8080).setTargetPort(80))
                .addTargets(RouteTarget.newBuilder().setTaskId(task).setNodeId(host.nodeId())
                        .addAddresses(NetworkAddress.newBuilder().setNetworkId(SHOP).setAddress(task)))
                .build();
    }

    private static void routeTo(String task) throws Exception {
        for (TestHost each : lan.hosts()) {
            each.networks().apply(new NetworkTable(mesh, List.of(route(task)))).get(TIMEOUT.toSeconds(),
                    TimeUnit.SECONDS);
        }
    }

    private static String shell(String script) throws Exception {
        return host.run("env", "wg=" + host.device(), "bridge=" + DataPath.device(SHOP), "other=" + OTHER_KEY,
                "peer=" + Base64.getEncoder().encodeToString(mesh.getNodes(1).getPublicKey().toByteArray()),
                "outdated=" + directory.resolve("outdated.nft"), "sh", "-ec", script);
    }

    private static void awaitTraffic() {
        await().atMost(Duration.ofSeconds(30)).until(() -> host.request("task", CLIENT).isPresent()
                && lan.host(2).request("client", WEB).isPresent() && host.request(WEB).isPresent()
                && lan.requestFromOutside(host.address(), 8080).isPresent());
    }

    /** @param atOnce false if only the periodic check finds the change, which the test then brings forward */
    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            true  | nft -f $outdated
            true  | nft flush table ip mure
            true  | nft flush chain ip mure guard
            true  | nft flush table ip mure_ports
            true  | nft delete table inet mure_ports
            false | nft flush map ip mure services
            false | nft add element ip mure unconfined { 10.64.0.7 }
            false | nft insert rule ip mure guard drop
            false | nft flush set inet mure_ports led
            true  | echo 0 >/proc/sys/net/ipv4/ip_forward
            false | echo 0 >/proc/sys/net/ipv4/conf/$bridge/proxy_arp
            false | echo 1 >/proc/sys/net/ipv4/conf/mure-ports/rp_filter
            true  | ip address flush dev $wg
            true  | ip -4 address flush dev $bridge
            true  | ip address flush dev mure-ports
            false | ip link set mure-ports address 02:00:00:00:00:01
            true  | ip link set $bridge down
            true  | ip link set mure-ports-out down
            true  | ip link delete mure-ports
            true  | ip route delete 127.73.73.2 table local
            false | ip link set $wg mtu 1300
            false | ip link set mure-ports-out mtu 1300
            false | wg set $wg peer $peer remove
            false | wg set $wg peer $peer allowed-ips 192.0.2.0/24
            false | wg set $wg peer $other allowed-ips 10.64.1.0/25
            false | wg set $wg listen-port 7374
            """)
    void repairs(boolean atOnce, String change) throws Exception {
        String _ = shell(change);
        if (!atOnce) {
            host.networks().onContainersChanged();
            ports.refresh();
        }
        await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> assertThat(shell(SETTINGS)).isEqualTo(expected));
        awaitTraffic();
    }

    @Test
    void leavesAnIntactHostAlone() throws Exception {
        String installation = "nft --handle list chain ip mure guard; wg show $wg latest-handshakes";
        String before = shell(installation);
        String _ = shell("nft add element ip mure answered { 10.64.0.7 }; ip link set $wg mtu 1300");
        host.networks().onContainersChanged();

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(shell(SETTINGS)).isEqualTo(expected));
        assertThat(shell(installation + "; nft list table ip mure")).startsWith(before);
    }

    /** Neither side sends to the other, so the link stays as dead as after a clock was set back. */
    @Test
    void resetsADeadPeer() throws Exception {
        String _ = lan.host(2).run("wg", "set", lan.host(2).device(), "peer",
                Base64.getEncoder().encodeToString(mesh.getNodes(0).getPublicKey().toByteArray()), "endpoint",
                "192.168.77.99:1");
        String _ = shell("wg set $wg peer $peer endpoint 192.168.77.99:1");
        host.networks().checkHost(0);
        host.networks().checkHost(TimeUnit.SECONDS.toNanos(210));
        assertThat(shell("wg show $wg endpoints")).contains("192.168.77.99");

        host.networks().checkHost(TimeUnit.SECONDS.toNanos(230));

        assertThat(host.networks().conditions()).anyMatch(HostCondition::hasUnreachablePeers);
        awaitTraffic();
    }

    @Test
    void reportsWhatItCannotRepair() throws Exception {
        String _ = shell("ip link delete $wg; ip link add $wg type bridge");
        await().atMost(TIMEOUT).until(() -> host.networks().lastingError().isPresent());

        String _ = shell("ip link delete $wg");
        await().atMost(TIMEOUT).until(() -> host.networks().lastingError().isEmpty());
        awaitTraffic();
    }

    @Test
    void theMtuFollowsPolicyRouting() throws Exception {
        String _ = shell("""
                ip link add vpn0 mtu 1280 up type veth; ip route add 192.168.77.2 dev vpn0 table 52
                ip rule add priority 5270 lookup 52""");
        try {
            await().atMost(TIMEOUT).until(() -> shell("cat /sys/class/net/$wg/mtu").strip(), "1200"::equals);
        } finally {
            String _ = shell("ip rule delete priority 5270; ip link delete vpn0");
        }
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(shell(SETTINGS)).isEqualTo(expected));
    }

    @Test
    void aSavedRulesetLoadsOnAHostWithoutMuresInterfaces() throws Exception {
        assertThat(shell("nft list ruleset | unshare --net sh -ec 'nft -f -; nft list tables'").lines())
                .contains("table ip mure", "table ip mure_ports", "table inet mure_ports");
    }
}
