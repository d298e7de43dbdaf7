package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests services that reach each other by name, on three hosts with an engine each. */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("networks")
@ResourceLock(RequestLoad.EXCLUSIVE)
class NetworksIT {

    private static final EngineHosts HOSTS = new EngineHosts("a1", "a2", "a3");
    private static final Duration UPDATE_TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    @RegisterExtension
    static final SharedCluster SHARED =
            SharedCluster.of(ClusterShape.of(3, 3), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @Test
    @Tag("ci")
    void servicesReachEachOtherByNameFromAnyNode() {
        mure.run("network", "create", "shop").succeeded();
        mure.run("network", "create", "office").succeeded();
        create("db", "1", "name=shop,alias=store");
        create("web", "3", "shop");
        create("stranger", "1", "office");
        for (int slot = 1; slot <= 3; slot++) {
            for (String name : List.of("db", "tasks.db", "store", "web", "tasks.web")) {
                assertThat(ping("web." + slot, name)).as("%s from web.%s", name, slot).isEqualTo("PONG");
            }
        }
        assertThat(ping("stranger.1", "db")).contains("Could not connect");
        assertThat(ping("stranger.1", virtualIp("shop", "db"))).contains("Could not connect");
        assertNoRequestIsLost(virtualIp("shop", "db"));

        assertThat(mure.run("network", "rm", "shop").err()).contains("shop is used by services db, web");
        mure.run("service", "rm", "db", "web", "stranger").succeeded();
        mure.run("network", "rm", "shop", "office").succeeded();
    }

    /** Sends requests to the service's virtual IP from a node that may have no task of that service. */
    private void assertNoRequestIsLost(String virtualIp) {
        mure.run("service", "scale", "db=2").succeeded();
        try (RequestLoad load = RequestLoad.toRedis(HOSTS.network().host("a1"), List.of(virtualIp + ":6379"))) {
            mure.run("service", "update", "--image", "redis:3.0.7", "db").succeeded();
            RunningCli update = mure.start("service", "update", "--update-order", "start-first", "--image",
                    "redis:3.0.6", "db");
            ManagerNode leader = cluster.awaitLeader();
            leader.process().kill();
            assertThat(update.await(UPDATE_TIMEOUT).exitCode()).isZero();
            leader.process().start();
            cluster.agent("a1").kill();
            cluster.agent("a1").start();
            mure.run("service", "scale", "db=1").succeeded();
            RequestLoad.Result result = load.stop();
            assertThat(result.losses()).isEmpty();
            assertThat(result.sent()).isGreaterThan(100);
        }
    }

    @Test
    void publishedPortsSurviveAgentRestartsAndKills() {
        ServiceLifecycle service = new ServiceLifecycle(cluster, ServiceLifecycle.Workload.CONTAINER);
        service.create();
        try (RequestLoad load = RequestLoad.toRedis(HOSTS.network(), 8080, List.of("a1", "a2", "a3"), 2)) {
            service.restartAgents();
            RequestLoad.Result result = load.stop();
            assertThat(result.losses()).isEmpty();
            assertThat(result.sent()).isGreaterThan(10);
        }
        cluster.agents().forEach(MureProcess::kill);
        cluster.agents().forEach(NetworksIT::awaitPong);
        cluster.agents().forEach(MureProcess::start);
        assertConnectionSurvivesRestart(cluster.agent("a2"));
        service.remove();
    }

    /** Until the new agent listens, the kernel forwards clients to the task that it is told to stop. */
    @Test
    void anAgentThatFindsItsTaskReplacedStopsItWithoutLosingRequests() {
        ServiceLifecycle service = new ServiceLifecycle(cluster, ServiceLifecycle.Workload.CONTAINER);
        service.create();
        ObservedService web = new ObservedService(cluster, "web");
        Task replaced = web.runningTasks(1).getFirst();
        MureProcess agent = cluster.agent(cluster.reader().nodes().stream().map(NodeView::getNode)
                .filter(node -> node.getId().equals(replaced.getNodeId())).findFirst().orElseThrow().getName());
        awaitPong(agent);
        try (RequestLoad load = RequestLoad.toRedis(HOSTS.network(), 8080, List.of(agent.name()), 4)) {
            agent.terminate();
            web.awaitTask("the successor runs", task -> task.getSlot() == replaced.getSlot()
                    && !task.getId().equals(replaced.getId()) && ObservedService.isRunning(task));
            agent.start();
            web.awaitStoppedTasksExited();
            RequestLoad.Result result = load.stop();
            assertThat(result.losses()).isEmpty();
            assertThat(result.sent()).isGreaterThan(10);
        }
        service.remove();
    }

    /** The kernel holds the new connections of a node whose agent is away. */
    @Test
    void domainsSurviveAgentRestarts(@TempDir Path directory) throws Exception {
        List<String> nodes = List.of("a1", "a2", "a3");
        nodes.forEach(node -> HostImages.createWebServer(HOSTS.engine(node).api()));
        ServiceLifecycle service = new ServiceLifecycle(cluster, ServiceLifecycle.Workload.HTTPS_CONTAINER);
        service.create();
        String root = service.awaitDomains(HOSTS.network());
        try (RequestLoad load = RequestLoad.toHttps(HOSTS.network(), nodes, root, directory)) {
            mure.run("service", "update", "--image", "httpd:2", "web").succeeded();
            service.restartAgents();
            RequestLoad.Result result = load.stop();
            assertThat(result.losses()).isEmpty();
            assertThat(result.sent()).isGreaterThan(10);
        }
        service.remove();
    }

    /** Restarts the agent's system service, as an upgrade does. */
    private void assertConnectionSurvivesRestart(MureProcess agent) {
        agent.terminate();
        MureProcess service = cluster.withSystemdSettings(agent);
        service.start();
        awaitPong(service);
        try (KeepAliveClient connection = KeepAliveClient.toRedis(HOSTS.network(), service.name(), 8080)) {
            String id = connection.send("CLIENT ID");
            assertThat(id).containsOnlyDigits();
            service.terminate();
            assertThat(connection.send("CLIENT ID")).isEqualTo(id);
            service.start();
            cluster.awaitReady();
            assertThat(connection.send("CLIENT ID")).isEqualTo(id);
        }
        service.terminate();
        cluster.withFreshToken(service).start();
    }

    /** Two tasks run on three nodes, so one node has no local task. */
    private static void awaitPong(MureProcess agent) {
        awaitPong(agent, 8080);
    }

    private static void awaitPong(MureProcess agent, int port) {
        Network network = HOSTS.network();
        List<String> command = new ArrayList<>(network.host("visitors").launcher());
        command.addAll(
                List.of("redis-cli", "-h", network.host(agent.name()).address(), "-p", Integer.toString(port), "PING"));
        await("a response from " + agent.name()).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(SystemCommand.run(command)).isEqualTo("PONG"));
    }

    @Test
    void onlyTaskStaysReachableWhileItsAgentIsDown() {
        mure.run("network", "create", "far").succeeded();
        mure.run("service", "create", "--name", "bound", "--constraint", "node.hostname==a2", "--mount",
                "type=volume,source=bound,target=/data", "--network", "far", "--publish", "8082:6379", "redis:3.0.6")
                .succeeded();
        mure.run("service", "create", "--name", "caller", "--constraint", "node.hostname==a1", "--network", "far",
                "--update-monitor", "1s", "redis:3.0.6").succeeded();
        awaitPong(cluster.agent("a1"), 8082);

        cluster.agent("a2").kill();
        awaitPong(cluster.agent("a1"), 8082);
        await("the node counts as down").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> mure.run("node", "ls", "--filter", "name=a2").out().contains("Down"));
        awaitPong(cluster.agent("a1"), 8082);
        for (String name : List.of("bound", "tasks.bound")) {
            assertThat(ping("caller", name)).as(name).isEqualTo("PONG");
        }

        cluster.agent("a2").start();
        cluster.awaitReady();
        mure.run("service", "rm", "bound", "caller").succeeded();
        mure.run("network", "rm", "far").succeeded();
    }

    @Test
    void namesAreCompleteAndWorkOnEveryNode() throws IOException {
        List<String> nodes = List.of("a1", "a2", "a3");
        nodes.forEach(node -> HostImages.createBusybox(HOSTS.engine(node).api()));
        try (OutsideResolver _ = startOutsideResolver()) {
            mure.run("network", "create", "dev").succeeded();
            String create = "mure service create --update-monitor 1s --network dev --name ";
            mure.type(create + "public --mode global --dns " + addressOf("m1") + " redis:3.0.6").succeeded();
            mure.type(create + "many --replicas 31 bb:1").succeeded();
            TaskResolver first = TaskResolver.of(HOSTS.engine("a1"), "public");
            TaskResolver second = TaskResolver.of(HOSTS.engine("a2"), "public");

            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
                assertThat(first.addresses("tasks.many")).hasSize(31);
                assertThat(second.addresses("tasks.many")).hasSize(31);
            });
            assertThat(first.addresses("many.dev")).containsExactly(virtualIp("dev", "many"));
            assertThat(first.addresses("public.dev")).containsExactly(OutsideResolver.PUBLIC_ADDRESS);
            for (String service : List.of("many", "public")) {
                List<String> names = new ArrayList<>();
                for (String address : first.addresses("tasks." + service)) {
                    names.add(first.nameOf(address));
                    assertThat(second.addresses(names.getLast())).as(names.getLast()).containsExactly(address);
                }
                assertThat(names).as("the engine names its own containers").anyMatch(name -> name.endsWith(".dev."));
            }
        }
        mure.run("service", "rm", "public", "many").succeeded();
        mure.run("network", "rm", "dev").succeeded();
    }

    /** The hosts cannot reach their own name servers, so only {@code --dns} resolves outside names. */
    @Test
    void aDeadNodeSlowsNoLookUpAndTasksKeepTheirNameServers() throws IOException {
        try (OutsideResolver outside = startOutsideResolver()) {
            mure.run("network", "create", "asking").succeeded();
            String create = "mure service create --update-monitor 1s --network asking --constraint node.hostname==";
            mure.type(create + "a1 --name usual redis:3.0.6").succeeded();
            mure.type(create + "a1 --name choosy --dns " + addressOf("m1") + " redis:3.0.6").succeeded();
            mure.type(create + "a2 --name wanted redis:3.0.6").succeeded();
            TaskResolver usual = TaskResolver.of(HOSTS.engine("a1"), "usual");
            TaskResolver choosy = TaskResolver.of(HOSTS.engine("a1"), "choosy");
            String wanted = virtualIp("asking", "wanted");
            MachineLoss loss = new MachineLoss(cluster, HOSTS.network());

            // Nobody knows yet that the node is dead. Each query is repeated, because the other nodes take turns.
            loss.silence("a3");
            for (int i = 0; i < 4; i++) {
                assertThat(usual.addresses("unknown")).containsExactly("ServFail(2)");
                assertThat(choosy.addresses("unknown")).containsExactly("NXDomain(3)");
                assertThat(choosy.addresses("broken")).containsExactly("ServFail(2)");
            }
            assertThat(outside.clients()).containsExactly(addressOf("a1"));

            List<String> listFallback = new ArrayList<>(HOSTS.network().host("a1").launcher());
            listFallback.addAll(List.of("nft", "list", "chain", "ip", "mure", "names"));
            await("a single other node is left").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .untilAsserted(() -> assertThat(SystemCommand.run(listFallback)).doesNotContain("numgen"));
            cluster.agent("a1").kill();
            loss.awaitState("a1", NodeState.NODE_STATE_DOWN);
            for (int i = 0; i < 3; i++) {
                assertThat(choosy.addresses("wanted")).containsExactly(wanted);
            }
            assertThat(choosy.addresses("public.example")).containsExactly(OutsideResolver.PUBLIC_ADDRESS);
            assertThat(outside.clients()).containsExactlyInAnyOrder(addressOf("a1"), addressOf("a2"));
        }
        HOSTS.network().heal();
        cluster.agent("a1").start();
        cluster.awaitReady();
        mure.run("service", "rm", "usual", "choosy", "wanted").succeeded();
        mure.run("network", "rm", "asking").succeeded();
    }

    private OutsideResolver startOutsideResolver() throws IOException {
        return new OutsideResolver(cluster.manager("m1").process().pid(), addressOf("m1"));
    }

    private static String addressOf(String node) {
        return HOSTS.network().host(node).address();
    }

    @Test
    void anInternalNetworkIsClosedToItsNodeButItsPortStaysPublished() {
        mure.run("network", "create", "--internal", "closed").succeeded();
        mure.run("network", "create", "open").succeeded();
        String create = "mure service create --update-monitor 1s --constraint node.hostname==";
        mure.type(create + "a1 --name inner --network closed --publish 8083:6379 redis:3.0.6").succeeded();
        mure.type(create + "a2 --name sealed --network closed redis:3.0.6").succeeded();
        mure.type(create + "a2 --name mixed --network closed --network open redis:3.0.6").succeeded();
        String node = HOSTS.network().host("a2").address();
        awaitPong(cluster.agent("a2"), 8083);

        assertThat(ping("sealed", "inner")).isEqualTo("PONG");
        assertPortIsClosedOnlyToSealed(node);
        cluster.agent("a2").terminate();
        awaitPong(cluster.agent("a2"), 8083);
        assertPortIsClosedOnlyToSealed(node);
        assertThat(pingOnSecondHost("sealed", "inner", 6379)).isEqualTo("PONG");

        cluster.agent("a2").start();
        cluster.awaitReady();
        mure.run("service", "rm", "inner", "sealed", "mixed").succeeded();
        mure.run("network", "rm", "closed", "open").succeeded();
    }

    private static void assertPortIsClosedOnlyToSealed(String node) {
        assertThat(pingOnSecondHost("sealed", node, 8083)).contains("Connection refused");
        assertThat(pingOnSecondHost("mixed", node, 8083)).isEqualTo("PONG");
    }

    /** Uses the engine, which works without the agent. */
    private static String pingOnSecondHost(String service, String host, int port) {
        return SystemCommand.run(List.of("sh", "-c",
                "docker -H $0 exec $(docker -H $0 ps -q -f name=$1) redis-cli -h $2 -p $3 PING 2>&1 || true",
                "unix://" + HOSTS.engine("a2").socket(), service, host, Integer.toString(port)));
    }

    @Test
    void preservesTheClientAddress() {
        mure.run("network", "create", "front").succeeded();
        mure.run("service", "create", "--name", "seen", "--mode", "global", "--network", "front", "--publish",
                "published=8081,target=6379,client-address=kept", "redis:3.0.6").succeeded();
        Network.Host client = HOSTS.network().host("visitors");
        for (MureProcess agent : cluster.agents()) {
            List<String> listClients = new ArrayList<>(client.launcher());
            listClients.addAll(
                    List.of("redis-cli", "-h", HOSTS.network().host(agent.name()).address(), "-p", "8081", "CLIENT",
                            "LIST"));
            await("the caller is seen on " + agent.name()).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .untilAsserted(() -> assertThat(SystemCommand.run(listClients))
                            .contains("addr=" + client.address() + ":"));
            // Delete the routing rule, as systemd-networkd does when it starts.
            List<String> deleteRule = new ArrayList<>(HOSTS.network().host(agent.name()).launcher());
            deleteRule.addAll(List.of("ip", "rule", "del", "priority", "7373"));
            String _ = SystemCommand.run(deleteRule);
            assertThat(SystemCommand.run(listClients)).contains("addr=" + client.address() + ":");
        }
        mure.run("service", "rm", "seen").succeeded();
        mure.run("network", "rm", "front").succeeded();
    }

    private void create(String name, String replicas, String network) {
        mure.run("service", "create", "--name", name, "--replicas", replicas, "--network", network, "--update-monitor",
                "1s", "redis:3.0.6").succeeded();
    }

    private String ping(String task, String host) {
        var result = mure.run("exec", task, "redis-cli", "-h", host, "PING");
        return (result.out() + result.err()).strip();
    }

    private String virtualIp(String network, String service) {
        return mure.run("network", "inspect", "--verbose", "--format", "{{(index .Services \"" + service + "\").VIP}}",
                network).succeeded().strip();
    }
}
