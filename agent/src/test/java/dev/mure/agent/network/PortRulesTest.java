package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the rules for published ports on an isolated host with a real container engine and packet filter. */
@Tag("long")
@Tag("networks")
class PortRulesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String TASK = "10.9.1.5";

    private static TestLan lan;
    private static TestHost host;

    @BeforeAll
    static void start() throws Exception {
        lan = TestLan.startOrSkip(1);
        host = lan.host(1);
        String _ = host.docker("network", "create", "--subnet", "10.9.1.0/24", "mine");
        host.runServer("task", "mine", TASK);
    }

    @AfterEach
    void removeRules() throws InterruptedException {
        rules().leave();
    }

    @AfterAll
    static void stop() throws Exception {
        if (lan != null) {
            lan.stop();
        }
    }

    private static final PortLocator LOCATOR = new PortLocator() {

        @Override
        public Optional<InetSocketAddress> taskAddress(String taskId, IngressPort port) {
            return Optional.of(new InetSocketAddress(TASK, port.getTargetPort()));
        }

        @Override
        public List<InetAddress> hostAddresses(String onlyAt) {
            return List.of(InetAddress.ofLiteral(onlyAt.isEmpty() ? host.address() : onlyAt));
        }
    };

    private static PortRules rules() {
        return new PortRules(HostCommandRunner.inNamespace(host.name()), host.nodeId(), () -> false, () -> LOCATOR);
    }

    private static IngressPort.Builder port(int published) {
        return IngressPort.newBuilder().setPublishedPort(published).setTargetPort(80);
    }

    private static RouteTable routes(IngressPort.Builder... ports) {
        Route.Builder route = Route.newBuilder().setServiceId("web")
                .addTargets(RouteTarget.newBuilder().setTaskId("task").setNodeId(host.nodeId()));
        Stream.of(ports).forEach(route::addPorts);
        return new RouteTable(Map.of("web", route.build()), Set.of(), Mesh.getDefaultInstance());
    }

    private static void awaitResponse(int port, String expectedSource) {
        await().atMost(TIMEOUT).until(() -> lan.requestFromOutside(host.address(), port),
                Optional.of("task " + expectedSource)::equals);
    }

    /** Starts a UDP echo server in the task container's network namespace. */
    private static Process startUdpEcho() throws Exception {
        String pid = host.docker("inspect", "-f", "{{.State.Pid}}", "task").strip();
        return new ProcessBuilder("nsenter", "-n", "-t", pid,
                ProcessHandle.current().info().command().orElseThrow(),
                "-cp", System.getProperty("java.class.path"), UdpEcho.class.getName(), "80").inheritIO().start();
    }

    @Test
    void aStoppingAgentInstallsItsLatestRoutes() throws Exception {
        try (PortRules rules = rules()) {
            rules.applyRoutes(routes(port(8090)));
            rules.closePorts(() -> {});
        }
        awaitResponse(8090, "10.9.1.1");
    }

    @Test
    void forwardingRecoversFromAFailedCommand() throws Exception {
        CommandRunner commands = HostCommandRunner.inNamespace(host.name());
        CountDownLatch failed = new CountDownLatch(1);
        CommandRunner failsOnce = new CommandRunner() {
            @Override
            public String run(String input, List<String> command) throws IOException, InterruptedException {
                if (command.getFirst().equals("iptables") && failed.getCount() > 0) {
                    failed.countDown();
                    throw new IOException("Another app is currently holding the xtables lock");
                }
                return commands.run(input, command);
            }

            @Override
            public boolean isInstalled(String program) {
                return commands.isInstalled(program);
            }
        };
        try (PortRules rules = new PortRules(failsOnce, host.nodeId(), () -> false, () -> LOCATOR)) {
            rules.applyRoutes(routes(port(8091)));
            rules.repair().get();
            assertThat(failed.getCount()).isZero();
            rules.closePorts(() -> {});
        }
        awaitResponse(8091, "10.9.1.1");
    }

    @Test
    void aClientThatReusesItsPortIsForwardedDespiteTimeWait() throws Exception {
        // Otherwise the client's reset would remove the socket, and its second SYN would be forwarded.
        String _ = host.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/tcp_rfc1337");
        Process listener = new ProcessBuilder("ip", "netns", "exec", host.name(), "perl", "-MIO::Socket::INET", "-e", """
                $server = IO::Socket::INET->new(Listen => 1, LocalPort => 8092) or die;
                $| = 1; print "\\n"; $client = $server->accept; <$client>; <$client>; print $client 'agent'""").start();
        try (PortRules rules = rules()) {
            assertThat(listener.getInputStream().read()).isNotNegative();
            rules.applyRoutes(routes(port(8092)));
            rules.repair().get();
            assertThat(lan.requestFromPort(20_000, host.address(), 8092)).isEqualTo("agent");
            rules.closePorts(listener::waitFor);
        } finally {
            listener.destroy();
        }
        assertThat(lan.requestFromPort(20_000, host.address(), 8092)).contains("task ");
    }

    @Test
    void publishedPortsReachTasksWhileTheAgentIsDown() throws Exception {
        host.listen(53);
        String _ = host.run("iptables", "-I", "INPUT", "-p", "tcp", "--dport", "8082", "-j", "REJECT", "--reject-with",
                "tcp-reset");
        List<String> before = host.networkState();
        try (PortRules rules = rules()) {
            rules.applyRoutes(routes(port(53), port(8080), port(8081).setClientAddressKept(true), port(8082),
                    port(8083).setOnlyAt(host.address()), port(8084).setOnlyAt("192.0.2.1"),
                    port(8085).setProtocol(PortConfig.Protocol.UDP)));
            awaitResponse(8080, "10.9.1.1");
            // Delete the policy routing, as systemd-networkd does when it starts.
            int repairs = rules.repairCount();
            String _ = host.run("ip", "rule", "del", "priority", "7373");
            String _ = host.run("ip", "route", "flush", "table", "7373");
            await().atMost(TIMEOUT).until(() -> rules.repairCount() > repairs);
            assertThat(host.run("ip", "rule", "show", "priority", "7373")).contains("lookup 7373");
            assertThat(host.run("ip", "route", "show", "table", "7373")).contains("local default");
            // New connections bypass the listeners before the listeners are closed.
            rules.closePorts(() -> awaitResponse(53, "10.9.1.1"));
        }
        awaitResponse(8080, "10.9.1.1");
        awaitResponse(8081, "192.168.77.254");
        awaitResponse(8083, "10.9.1.1");
        assertThat(lan.requestFromOutside(host.address(), 8082)).as("closed by the host's firewall").isEmpty();
        assertThat(lan.requestFromOutside(host.address(), 8084)).as("open elsewhere").isEmpty();
        assertThat(lan.requestFromOutside(host.address(), 53)).as("a process is listening")
                .contains(host.name() + " 192.168.77.254");
        Process echo = startUdpEcho();
        try {
            await().atMost(TIMEOUT).until(() -> lan.sendFromOutside(host.address(), 8085, "ping"), "ping"::equals);
            String large = "more than a packet has room for ".repeat(100);
            assertThat(lan.sendFromOutside(host.address(), 8085, large)).isEqualTo(large);
        } finally {
            echo.destroy();
        }
        PortRules nextAgentRules = rules();
        nextAgentRules.leave();
        assertThat(host.networkState()).containsExactlyElementsOf(before);
    }
}
