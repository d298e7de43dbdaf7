package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.Mtu;
import dev.mure.v1.Label;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests overlay networks on three hosts with real WireGuard, container engines and packet filters. */
@Order(1)
@Tag("long")
@Tag("networks")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NodeNetworksTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final String SHOP = "shop567890123456789012345";
    private static final String BACK = "back567890123456789012345";
    private static final String CLASH = "clash67890123456789012345";

    private static final String WEB = "10.64.0.5";
    private static final String SHOP1 = "10.64.0.200";
    private static final String SHOP2 = "10.64.1.100";
    private static final String BACK2 = "10.64.65.2";
    private static final String BOTH2_BACK = "10.64.65.3";
    private static final String BOTH2_SHOP = "10.64.1.101";
    private static final String BACK3 = "10.64.65.130";

    private static final int PROGRAM_PORT = 9100;

    private static TestLan lan;
    private static Mesh mesh = Mesh.getDefaultInstance();
    private static List<String> before = List.of();

    @BeforeAll
    static void start() throws Exception {
        lan = TestLan.startOrSkip(3);
        for (TestHost host : lan.hosts()) {
            host.listen(53);
            host.listen(PROGRAM_PORT);
        }
        createForeignResources();
        before = lan.networkState();
        Mesh.Builder meshBuilder = Mesh.newBuilder().setSubnet("10.127.240.0/20")
                .addNetworks(network(BACK, "back", "10.64.64.0/18").setNetwork(
                        Network.newBuilder().setSubnet("10.64.64.0/18").setInternal(true)))
                .addNetworks(network(CLASH, "clash", "10.9.0.0/16"))
                .addNetworks(network(SHOP, "shop", "10.64.0.0/18").setNetwork(
                        Network.newBuilder().setSubnet("10.64.0.0/18").setAttachable(true)));
        for (TestHost host : lan.hosts()) {
            NetworkMembership membership = host.networks().membership();
            assertThat(membership.getTrouble()).isEmpty();
            meshBuilder.addNodes(MeshNode.newBuilder().setNodeId(host.nodeId()).setNumber(host.number())
                    .setPublicKey(membership.getPublicKey())
                    .setAddress(host.endpoint()));
            apply(host, new NetworkTable(mesh, List.of()));
        }
        assertThat(lan.networkState()).as("before the first network").containsExactlyElementsOf(before);
        mesh = meshBuilder.build();
        apply(webRoute(SHOP1, SHOP2));
        startTasks();
    }

    @BeforeEach
    void routeToBothTasks() throws Exception {
        apply(webRoute(SHOP1, SHOP2));
    }

    /** Creates networks, containers and firewall rules that do not belong to Mure. */
    private static void createForeignResources() throws Exception {
        for (TestHost host : lan.hosts()) {
            String _ = host.docker("network", "create", "--subnet", "10.9." + host.number() + ".0/24", "mine");
        }
        lan.host(1).runServer("mine", "mine", "");
        String _ = lan.host(1).run("iptables", "-I", "DOCKER-USER", "-m", "conntrack", "--ctorigdstport", "8082", "-j",
                "REJECT");
        String _ = lan.host(1).run("iptables", "-I", "DOCKER-USER", "-d", lan.host(2).address(), "-j", "REJECT");
        String _ = lan.host(3).docker("network", "create", "--subnet", "10.9.9.0/24", "shop");
    }

    private static void startTasks() throws Exception {
        assertThat(lan.host(1).networks().join(SHOP, TIMEOUT)).isEqualTo("shop");
        lan.host(1).runServer("shop1", "shop", SHOP1, "-p", "8081:80", "-p", "8082:80");
        lan.host(1).runServer("attached1", "shop", "");
        assertThat(lan.host(2).networks().join(SHOP, TIMEOUT)).isEqualTo("shop");
        lan.host(2).runServer("shop2", "shop", SHOP2);
        assertThat(lan.host(2).networks().join(BACK, TIMEOUT)).isEqualTo("back");
        lan.host(2).runServer("back2", "back", BACK2);
        lan.host(2).runServer("both2", "back", BOTH2_BACK);
        String _ = lan.host(2).docker("network", "connect", "--ip", BOTH2_SHOP, "shop", "both2");
        assertThat(lan.host(3).networks().join(BACK, TIMEOUT)).isEqualTo("back");
        lan.host(3).runServer("back3", "back", BACK3);
        for (TestHost host : lan.hosts()) {
            host.networks().onContainersChanged();
        }
    }

    @AfterAll
    static void stop() throws Exception {
        if (lan != null) {
            lan.stop();
        }
    }

    private static MeshNetwork.Builder network(String id, String name, String subnet) {
        return MeshNetwork.newBuilder().setId(id).setName(name).setNetwork(Network.newBuilder().setSubnet(subnet));
    }

    /** Builds the route of a service in the network {@code shop}. */
    private static Route webRoute(String... tasks) {
        Route.Builder route = Route.newBuilder().setServiceId("web")
                .addNetworks(RouteNetwork.newBuilder().setNetworkId(SHOP).setVirtualIp(WEB));
        for (String task : tasks) {
            route.addTargets(RouteTarget.newBuilder().setTaskId(task)
                    .addAddresses(NetworkAddress.newBuilder().setNetworkId(SHOP).setAddress(task)));
        }
        return route.build();
    }

    private static void apply(Route webRoute) throws Exception {
        for (TestHost host : lan.hosts()) {
            apply(host, new NetworkTable(mesh, List.of(webRoute), Set.of(BOTH2_BACK)));
        }
    }

    private static void apply(TestHost host, NetworkTable table) throws Exception {
        host.networks().apply(table).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    void tasksConnectAcrossNodesAndSeeTheClientAddress() throws Exception {
        assertThat(lan.host(1).request("shop1", SHOP2)).contains("shop2 " + SHOP1);
        assertThat(lan.host(2).request("shop2", SHOP1)).contains("shop1 " + SHOP2);
        assertThat(lan.host(3).request("back3", BACK2)).contains("back2 " + BACK3);
        assertThat(lan.host(1).download("shop1", SHOP2)).as("large packets").isEqualTo(TestHost.LARGE_FILE_SIZE);
    }

    /** An agent proxies connections to published ports from the host's network namespace. */
    @Test
    void aHostReachesItsLocalTasks() throws Exception {
        assertThat(lan.host(1).request(SHOP1)).contains("shop1 10.64.0.129");
        assertThat(lan.host(2).request(BACK2)).contains("back2 10.64.65.1");
    }

    @Test
    void aTaskInTwoNetworksHasAnAddressInEach() throws Exception {
        assertThat(lan.host(2).request("both2", SHOP1)).contains("shop1 " + BOTH2_SHOP);
        assertThat(lan.host(2).request("both2", BACK3)).contains("back3 " + BOTH2_BACK);
        apply(webRoute(SHOP2));
        assertThat(lan.host(2).request("both2", WEB)).as("via a virtual IP to a local task")
                .contains("shop2 " + BOTH2_SHOP);
        assertThat(lan.host(1).request("shop1", BOTH2_SHOP)).contains("both2 " + SHOP1);
        assertThat(lan.host(3).request("back3", BOTH2_BACK)).contains("both2 " + BACK3);
    }

    @Test
    void aVirtualIpBalancesRoundRobin() throws Exception {
        assertThat(List.of(lan.host(2).request("shop2", WEB).orElseThrow(),
                lan.host(2).request("shop2", WEB).orElseThrow()))
                .as("from a task, including hairpin connections")
                .containsExactlyInAnyOrder("shop1 " + SHOP2, "shop2 10.64.1.1");
        assertThat(List.of(lan.host(3).request(WEB).orElseThrow(), lan.host(3).request(WEB).orElseThrow()))
                .as("from a host without a task")
                .containsExactlyInAnyOrder("shop1 10.127.240.3", "shop2 10.127.240.3");
    }

    @Test
    void rejectsTrafficFromOutsideTheNetwork() throws Exception {
        for (String address : List.of(SHOP1, SHOP2, WEB)) {
            assertThat(lan.host(2).request("back2", address)).as("another network to %s", address).isEmpty();
            assertThat(lan.host(1).request("mine", address)).as("a foreign container to %s", address).isEmpty();
            assertThat(lan.requestFromOutsideVia(lan.host(1), address)).as("another machine to %s", address).isEmpty();
        }
        assertThat(lan.host(1).request("shop1", BACK2)).isEmpty();
    }

    /**
     * Replaces the rules of the installed engine with the rules that newer engines create for a network with Mure's
     * options.
     */
    @ParameterizedTest
    @CsvSource({"engine-28.rules,iptables-restore", "engine-29-nftables.rules,nft -f -"})
    void rulesOfNewerEnginesAdmitOnlyNetworkMembers(String rules, String program) throws Exception {
        apply(webRoute(SHOP2));
        String ruleset;
        try (InputStream resource = Objects.requireNonNull(getClass().getResourceAsStream(rules))) {
            ruleset = new String(resource.readAllBytes(), StandardCharsets.UTF_8);
        }
        List<TestHost> hosts = List.of(lan.host(1), lan.host(2));
        List<String> before = List.of(hosts.get(0).run("iptables-save"), hosts.get(1).run("iptables-save"));
        try {
            for (TestHost host : hosts) {
                host.pipe("*filter\nCOMMIT\n*nat\nCOMMIT\n", "iptables-restore");
                host.pipe(ruleset, program);
            }
            assertThat(lan.host(1).request("shop1", SHOP2)).contains("shop2 " + SHOP1);
            assertThat(lan.host(1).request("shop1", WEB)).contains("shop2 " + SHOP1);
            assertThat(lan.host(2).request("back2", SHOP2)).as("another network").isEmpty();
            assertThat(lan.requestFromOutsideVia(lan.host(2), SHOP2)).as("another machine").isEmpty();
        } finally {
            for (int i = 0; i < hosts.size(); i++) {
                hosts.get(i).pipe("table ip docker-bridges\ndelete table ip docker-bridges\n", "nft -f -");
                hosts.get(i).pipe(before.get(i), "iptables-restore");
            }
        }
    }

    @Test
    void anInternalNetworkBlocksOutboundTraffic() throws Exception {
        String outside = lan.host(1).address();
        assertThat(lan.host(2).request("shop2", outside, 53)).isPresent();
        assertThat(lan.host(2).request("back2", outside, 53)).isEmpty();
        assertThat(lan.host(2).docker("exec", "both2", "busybox", "ip", "route")).contains("default via 10.64.65.1");
        assertThat(lan.host(2).request("both2", outside, 53)).as("with an ordinary network too").isPresent();
    }

    @Test
    void anInternalNetworkReachesNothingOnItsNodeButDns() throws Exception {
        TestHost host = lan.host(2);
        for (String address : List.of(host.address(), "10.64.65.1", "10.127.240.2")) {
            assertThat(host.request("back2", address, PROGRAM_PORT)).as(address).isEmpty();
            assertThat(host.request("both2", address, PROGRAM_PORT)).as("with an ordinary network, %s", address)
                    .isPresent();
        }
        assertThat(host.request("back2", "10.127.240.2", 53)).isPresent();
    }

    /** The agent keeps the flows of published UDP ports for longer than conntrack does. */
    @Test
    void aLateReplyFromAnInternalNetworkReachesTheSocketThatAwaitsIt() throws Exception {
        TestHost host = lan.host(2);
        String pid = host.docker("inspect", "-f", "{{.State.Pid}}", "back2").strip();
        String open =
                "use IO::Socket::INET; $s = IO::Socket::INET->new(Proto => 'udp', LocalPort => %d, PeerAddr => '%s');";
        String reply = open.formatted(5000, "10.64.65.1:40000") + "$s->send('late')";
        String receive =
                open.formatted(40_000, BACK2 + ":5000") + "system(@ARGV); alarm 10; $s->recv($text, 9); print $text";

        assertThat(host.run("perl", "-e", receive, "nsenter", "-n", "-t", pid, "perl", "-e", reply)).isEqualTo("late");
    }

    @Test
    void containersReachNoProgramOfAnotherNodeThroughTheMesh() throws Exception {
        TestHost host = lan.host(1);
        assertThat(TestHost.requestVia(List.of("ip", "netns", "exec", host.name()), "10.127.240.2", PROGRAM_PORT))
                .as("the node itself").isPresent();
        for (String address : List.of("10.127.240.2", "10.127.255.254", "10.64.1.1")) {
            assertThat(host.request("shop1", address, PROGRAM_PORT)).as(address).isEmpty();
            assertThat(host.request("mine", address, PROGRAM_PORT)).as("without a network, %s", address).isEmpty();
        }
        assertThat(lan.host(3).request("back3", "10.64.65.1", PROGRAM_PORT)).isEmpty();
    }

    @Test
    void foreignContainersAndRulesAreUnaffected() throws Exception {
        assertThat(lan.host(1).request("mine", lan.host(3).address(), 53)).isPresent();
        assertThat(lan.host(1).request("mine", lan.host(2).address(), 53)).as("a user's own rule").isEmpty();
        assertThat(lan.host(1).request("shop1", lan.host(2).address(), 53)).as("a user's own rule").isEmpty();
        assertThat(lan.requestFromOutside(lan.host(1).address(), 8081)).as("a port published by the engine")
                .isPresent();
        assertThat(lan.requestFromOutside(lan.host(1).address(), 8082)).as("a port that a user has blocked").isEmpty();
    }

    @Test
    void theSecondDnsServerIsRemoteUnlessTheFirstHasJustResponded() throws Exception {
        List<String> servers = lan.host(1).networks().nameServers();
        assertThat(servers).containsExactly("10.127.240.1", "10.127.255.254");
        await().atMost(TIMEOUT).untilAsserted(() -> {
            for (String server : servers) {
                assertThat(lan.host(1).request("shop1", server, 53)).contains(lan.host(1).name() + " " + SHOP1);
            }
        });
        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(3))
                .untilAsserted(() -> assertThat(lan.host(1).request("shop1", servers.get(1), 53)).get().asString()
                        .doesNotStartWith(lan.host(1).name())
                        .endsWith(" " + SHOP1));
        assertThat(lan.host(2).request("back2", servers.get(1), 53)).get().asString().endsWith(" " + BACK2);
    }

    /** The hosts of this test listen only on TCP, so over UDP their DNS servers are absent. */
    @Test
    void queriesForAnAbsentDnsServerGoToAnotherNodeAtOnce() throws Exception {
        TestHost host = lan.host(1);
        String local = host.networks().nameServers().getFirst();

        String _ = host.docker("exec", "shop1", "sh", "-c",
                "busybox timeout 1 busybox nslookup -type=a db " + local + " || true");

        assertThat(host.run("conntrack", "-L", "-p", "udp", "-s", SHOP1, "-d", local))
                .containsPattern("dport=53 .*src=10\\.127\\.240\\.[23] ");
    }

    /** The firewalls are in the style of `ufw`, of hand-written rules, and of some distributions' defaults. */
    @ParameterizedTest
    @ValueSource(strings = {"iptables -P INPUT DROP",
        "nft table inet own { chain in { type filter hook input priority 0; policy drop; }; }",
        "nft table inet own { chain in { type filter hook input priority 20; counter; reject; }; }"})
    void dnsWorksBehindADefaultDenyFirewall(String firewall) throws Exception {
        TestHost host = lan.host(2);
        String _ = host.run("iptables", "-I", "INPUT", "-i", "eth0", "-j", "ACCEPT");
        try {
            String _ = host.run(firewall.split(" ", -1));
            host.networks().onContainersChanged();
            await().atMost(TIMEOUT).until(() -> host.request("shop2", "10.127.240.2", 53).isPresent());
            assertThat(host.request("shop2", host.address(), 53)).as("all other traffic").isEmpty();
        } finally {
            String _ = host.run("iptables", "-P", "INPUT", "ACCEPT");
            String _ = host.run("iptables", "-D", "INPUT", "-i", "eth0", "-j", "ACCEPT");
            host.pipe("table inet own\ndelete table inet own\n", "nft -f -");
        }
    }

    /** Manually attached containers are not configured with Mure's DNS server, so they query an external one. */
    @Test
    void manuallyAttachedContainersReachTasksAndDns() throws Exception {
        assertThat(lan.host(1).request("attached1", SHOP2)).contains("shop2 10.64.0.128");
        assertThat(lan.host(1).request("attached1", "192.0.2.1", 53)).contains(lan.host(1).name() + " 10.64.0.128");
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> lan.host(2).runServer("nobody", "back", ""))
                .withMessageContaining("no available IPv4 addresses");
    }

    @Test
    void connectionsWaitForExpectedTasksAndAreOtherwiseRefused() throws Exception {
        apply(webRoute().toBuilder().setTasksExpected(true).build());
        CompletableFuture<Optional<String>> response = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            try {
                response.complete(lan.host(1).request("attached1", WEB));
            } catch (IOException | InterruptedException e) {
                response.completeExceptionally(e);
            }
        });
        await().atMost(TIMEOUT).until(() -> lan.host(1).isConnecting("attached1"));
        apply(webRoute(SHOP2));
        assertThat(response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).contains("shop2 10.64.0.128");

        apply(webRoute());
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> lan.host(1).docker("exec", "attached1", "nc", WEB, "80"))
                .withMessageContaining("Connection refused");
    }

    /** Otherwise a UDP client would keep sending to a task that is gone. */
    @Test
    void flushesUdpFlowsToATaskThatLeftTheRoutes() throws Exception {
        apply(webRoute(SHOP2));
        String _ = lan.host(1).run("sh", "-c", "timeout 1 busybox nslookup -type=a db " + WEB + " || true");
        assertThat(lan.host(1).run("conntrack", "-L", "-p", "udp", "-r", SHOP2)).contains("dst=" + WEB);
        apply(webRoute(SHOP1));
        assertThat(lan.host(1).run("conntrack", "-L", "-p", "udp", "-r", SHOP2)).doesNotContain("dst=" + WEB);
    }

    @Test
    void restoresDeletedRulesAndInterfaces() throws Exception {
        TestHost host = lan.host(2);
        await("the notes of DNS responses expire").atMost(TIMEOUT)
                .until(() -> !host.run("nft", "list", "set", "ip", "mure", "answered").contains("elements"));
        String rules = rulesWithoutStamp(host);
        String routes = host.run("ip", "route");
        String _ = host.run("nft", "delete", "table", "ip", "mure");
        String _ = host.run("ip", "link", "del", host.device());
        await().atMost(TIMEOUT).until(() -> host.request("shop2", SHOP1).isPresent());
        assertThat(rulesWithoutStamp(host)).isEqualTo(rules);
        assertThat(host.run("ip", "route").lines()).containsExactlyInAnyOrderElementsOf(routes.lines().toList());
    }

    private static String rulesWithoutStamp(TestHost host) throws Exception {
        return host.run("nft", "list", "table", "ip", "mure").replaceAll("chain installed_\\w+", "");
    }

    @Test
    void onlyOneAgentPerHostManagesNetworks() throws Exception {
        try (NodeNetworks second = lan.host(1).openNetworks()) {
            assertThat(second.membership().getTrouble())
                    .isEqualTo("another agent on this machine owns the interface " + lan.host(1).device());
            assertThat(second.isInMesh()).as("before any network is known").isFalse();
            assertThat(second.apply(new NetworkTable(mesh, List.of()))).isNotDone();
            assertThat(second.isInMesh()).as("existing state may belong to another owner").isTrue();
        }
        assertThat(lan.host(1).request("shop1", WEB)).isPresent();
    }

    @Test
    void recoversWhenANodeChangesItsAddress() throws Exception {
        TestHost host = lan.host(3);
        assertThat(host.request("back3", BACK2)).isPresent();
        host.changeAddress(host.address(), "192.168.77.33");
        host.networks().onContainersChanged();
        await().atMost(TIMEOUT).until(() -> lan.host(2).request("back2", BACK3).isPresent());
        host.changeAddress("192.168.77.33", host.address());
        host.networks().onContainersChanged();
        await().atMost(TIMEOUT).until(() -> lan.host(2).request("back2", BACK3).isPresent());
    }

    /** Containers keep the MTU with which their network was created. */
    @Test
    void adaptsToASmallerPathMtu() throws Exception {
        TestHost host = lan.host(3);
        String _ = host.run("ip", "link", "set", "eth0", "mtu", "1300");
        host.networks().onContainersChanged();
        await().atMost(TIMEOUT).until(() -> host.run("ip", "link", "show", host.device()).contains("mtu 1220"));
        assertThat(host.download("back3", BACK2)).isEqualTo(TestHost.LARGE_FILE_SIZE);
        assertThat(lan.host(2).download("back2", BACK3)).isEqualTo(TestHost.LARGE_FILE_SIZE);
        String _ = host.run("ip", "link", "set", "eth0", "mtu", "1500");
    }

    @Test
    void deletesARemovedNetworkFromTheEngine() throws Exception {
        TestHost host = lan.host(2);
        MeshNetwork.Builder small = network("short67890", "short", "10.64.128.0/24");
        small.getNetworkBuilder().addOptions(Label.newBuilder().setKey(Mtu.OPTION).setValue("1300"));
        Mesh extendedMesh = mesh.toBuilder().addNetworks(small).build();
        apply(host, new NetworkTable(extendedMesh, List.of(webRoute())));
        List<String> stateBeforeJoin = host.networkState();
        assertThat(host.networks().join("short67890", TIMEOUT)).isEqualTo("short");
        assertThat(host.networkState()).contains("short");
        assertThat(host.docker("network", "inspect", "short")).contains("\"" + Mtu.OPTION + "\": \"1300\"");
        apply(host, new NetworkTable(mesh, List.of(webRoute())));
        await().atMost(TIMEOUT).until(() -> !host.networkState().contains("short"));
        assertThat(host.run("ip", "route")).doesNotContain("10.64.128.");
        assertThat(stateBeforeJoin).contains("shop", "back").doesNotContain("short");
    }

    /** Otherwise the network would capture packets for the existing subnet. */
    @Test
    void doesNotCreateANetworkThatOverlapsAnExistingSubnet() {
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> lan.host(1).networks().join(CLASH, TIMEOUT))
                .withMessageMatching("network " + CLASH
                        + " is not on this node: 10.9.0.0/16 overlaps 10.9.1.0/24 \\(br-[0-9a-f]+\\)");
    }

    /** An engine identifies networks by name, and this engine already has a different network with the same name. */
    @Test
    void appendsTheIdWhenTheNetworkNameIsTaken() throws Exception {
        assertThat(lan.host(3).networks().join(SHOP, TIMEOUT)).isEqualTo("shop-" + SHOP);
    }

    @Test
    void anAgentRestartDoesNotInterruptTraffic() throws Exception {
        TestHost host = lan.host(1);
        List<String> stateBeforeRestart = host.networkState();
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<List<Boolean>> results = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            List<Boolean> succeeded = new ArrayList<>();
            try {
                while (!done.get()) {
                    succeeded.add(host.request(WEB).isPresent());
                }
                results.complete(succeeded);
            } catch (IOException | InterruptedException e) {
                results.completeExceptionally(e);
            }
        });
        for (int i = 0; i < 2; i++) {
            host.restartNetworks();
            assertThat(host.request("shop1", SHOP2)).as("while the agent is down").isPresent();
            assertThat(host.request("attached1", "192.0.2.1", 53)).as("name resolution while the agent is down").get()
                    .asString()
                    .doesNotStartWith(host.name());
            apply(host, new NetworkTable(mesh, List.of(webRoute(SHOP1, SHOP2))));
            apply(host, new NetworkTable(mesh, List.of(webRoute(SHOP1, SHOP2))));
            assertThat(host.networks().join(SHOP, TIMEOUT)).isEqualTo("shop");
        }
        done.set(true);
        assertThat(results.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotEmpty().doesNotContain(false);
        assertThat(host.networkState()).containsExactlyElementsOf(stateBeforeRestart);
    }

    /**
     * VPNs add such routes, Tailscale in a separate routing table. The last row applies the fix that `mure explain`
     * advises.
     */
    @ParameterizedTest
    @CsvSource({"10.64.0.0/20,,ip route del 10.64.0.0/20", "10.64.0.0/20,table 52,ip route flush table 52",
        "0.0.0.0/0,table 52,ip rule add priority 100 lookup main suppress_prefixlength 0"})
    void reportsARouteThatCapturesMeshTraffic(String range, @Nullable String table, String fix)
            throws Exception {
        TestHost host = lan.host(1);
        try {
            for (String step : List.of("ip link add vpn0 type bridge", "ip link set vpn0 up",
                    "ip route add " + range + " dev vpn0 " + Objects.requireNonNullElse(table, "table main"),
                    "ip rule add priority 5270 lookup 52")) {
                String _ = host.run(step.split(" ", -1));
            }
            assertThat(host.request("shop1", SHOP2)).isEmpty();
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(host.networks().membership().getRangesList())
                    .contains(MachineRange.newBuilder().setSubnet(range).setInterface("vpn0").setInFront(true)
                            .build()));
            String _ = host.run(fix.split(" ", -1));
            assertThat(host.request("shop1", SHOP2)).isPresent();
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(host.networks().membership().getRangesList())
                    .noneMatch(MachineRange::getInFront));
        } finally {
            String _ = host.run("sh", "-c",
                    "ip link del vpn0; ip rule del priority 5270; ip rule del priority 100 || true");
        }
    }

    /** Engines from version 28 on block traffic from other nodes into networks that an older engine created. */
    @Test
    void recreatesANetworkOfAnOlderEngineOnceItIsEmpty() throws Exception {
        TestHost host = lan.host(2);
        boolean blocksOldNetworks = host.blocksOldNetworks();
        Mesh extendedMesh = mesh.toBuilder().addNetworks(network("older67890", "older", "10.64.192.0/24")).build();
        host.networks().close();
        String before = host.docker("network", "create", "--label", "mure.network=older67890", "--subnet",
                "10.64.192.0/24", "--ip-range", "10.64.192.33/32", "--gateway", "10.64.192.33", "-o",
                "com.docker.network.bridge.name=mure-older67890", "older").strip();
        host.runServer("old", "older", "10.64.192.34");
        host.createServer("next", "older", "10.64.192.35");
        host.restartNetworks();
        apply(host, new NetworkTable(extendedMesh, List.of(webRoute())));
        assertThat(host.networks().join("older67890", TIMEOUT)).isEqualTo("older");
        assertThat(host.networks().membership().getOutdatedNetworkIdsList())
                .isEqualTo(blocksOldNetworks ? List.of("older67890") : List.of());
        assertThat(host.docker("network", "inspect", "older")).as("while a task is in it").contains(before);

        host.removeContainers("old");
        assertThat(host.networks().join("older67890", TIMEOUT)).isEqualTo("older");
        assertThat(host.networks().membership().getOutdatedNetworkIdsList()).isEmpty();
        assertThat(host.docker("network", "inspect", "older").contains(before)).isEqualTo(!blocksOldNetworks);
        String _ = host.docker("start", "next");
        await("a previously prepared task").atMost(TIMEOUT).until(() -> host.request("10.64.192.35").isPresent());

        host.removeContainers("next");
        apply(host, new NetworkTable(mesh, List.of(webRoute())));
        await().atMost(TIMEOUT).until(() -> !host.networkState().contains("older"));
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void aTaskThatArrivesBeforeItsNodesNewNumberWaitsForTheNewBridge() throws Exception {
        TestHost host = lan.host(3);
        NetworkAddress address = NetworkAddress.newBuilder().setNetworkId(BACK).setAddress("10.64.66.2").build();
        host.removeContainers("back3");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> host.networks().join(address, Duration.ofSeconds(1)))
                .withMessageContaining("have not sent it");

        mesh = mesh.toBuilder().setNodes(2, mesh.getNodes(2).toBuilder().setNumber(4)).build();
        var _ = host.networks().apply(new NetworkTable(mesh, List.of()));
        host.runServer("back3", host.networks().join(address, TIMEOUT), address.getAddress());

        assertThat(host.networks().nameServers()).startsWith("10.127.240.4");
        apply(webRoute());
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(host.request("back3", BACK2)).contains("back2 10.64.66.2"));
        assertThat(host.run("ip", "-4", "route", "show", "table", "all")).doesNotContain("10.64.65.129",
                "10.127.240.3");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void leavingRemovesAllNetworkState() throws Exception {
        for (TestHost host : lan.hosts()) {
            host.removeContainers("shop1", "shop2", "back2", "both2", "back3", "attached1");
            assertThat(host.hasKey()).isTrue();
            host.networks().leave();
            host.networks().leave();
            assertThat(host.hasKey()).isFalse();
        }
        assertThat(lan.networkState()).containsExactlyInAnyOrderElementsOf(before);
    }
}
