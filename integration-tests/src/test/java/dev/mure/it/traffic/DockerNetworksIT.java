package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.SystemCommand;
import dev.mure.testing.ThirdPartyTools;
import dev.mure.v1.NodeView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Docker CLI and Compose with overlay networks, through the Docker sockets of a manager and a worker. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("networks")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DockerNetworksIT {

    private static final EngineHosts HOSTS = new EngineHosts("m1", "w2", "w3");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 0), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli manager = cliOn("m1");
    private final MureCli worker = cliOn("w2");

    @BeforeAll
    static void startAgents() {
        SHARED.get().join("m1");
        SHARED.get().join("w2");
    }

    private MureCli cliOn(String node) {
        return cluster.cli().with("DOCKER_HOST",
                "unix://" + cluster.manager("m1").dataDir().resolveSibling(node).resolve("docker.sock"));
    }

    @Test
    void networkIsIdenticalOnAllNodesAndUsableImmediately() {
        String id = manager.type("docker network create -d overlay --attachable --label team=a"
                + " --subnet 10.123.0.0/16 --gateway 10.123.0.1 shop").succeeded().strip();
        for (MureCli docker : List.of(worker, manager)) {
            docker.type("docker run --rm --network shop redis:3.0.6 /usr/bin/redis-cli --version").succeeded();
        }
        assertThat(worker.type("docker network inspect shop").succeeded())
                .isEqualTo(manager.type("docker network inspect shop").succeeded());

        for (MureCli docker : List.of(worker, manager)) {
            assertThat(docker.type("docker network ls -q --no-trunc -f driver=overlay -f label=team=a").succeeded())
                    .isEqualTo(id + "\n");
            docker.type("docker run -d --name db --network " + id + " redis:3.0.6").succeeded();
            assertThat(docker.type("docker inspect -f {{.NetworkSettings.Networks.shop.NetworkID}} db").succeeded())
                    .isEqualTo(id + "\n");
            assertThat(docker.type("docker ps --format {{.Names}} -f network=" + id).succeeded()).isEqualTo("db\n");
            assertThat(docker.type("docker network inspect -f '{{.Scope}} {{range .Containers}}{{.Name}}{{end}}' " + id)
                    .succeeded()).isEqualTo("swarm db\n");
            docker.type("docker network disconnect " + id + " db").succeeded();
            docker.type("docker network connect " + id + " db").succeeded();
            docker.type("docker rm -f db").succeeded();
        }
        manager.type("docker network rm shop").succeeded();
    }

    @Test
    void rejectsTheSameRequestsAsSwarm() {
        manager.type("docker network create -d overlay private").succeeded();
        for (MureCli docker : List.of(worker, manager)) {
            assertThat(docker.type("docker run --rm --network private redis:3.0.6").err())
                    .contains("network private not manually attachable");
            assertThat(docker.type("docker swarm init").err()).contains("already part of a swarm", "mure swarm init");
            assertThat(docker.type("docker swarm leave").err()).contains("mure swarm leave");
        }
        assertThat(worker.type("docker info -f {{.Swarm.NodeAddr}}").succeeded().strip())
                .isEqualTo(HOSTS.network().host("w2").address());
        manager.type("docker network rm private").succeeded();
    }

    /** Client 29 fails a whole response for one address that it cannot parse. */
    @Test
    void client29ReadsEveryAddress() {
        String docker = ThirdPartyTools.program("docker") + " ";
        manager.type(docker + "network create -d overlay --attachable --subnet 10.124.0.0/16 --ip-range 10.124.8.0/24"
                + " --aux-address a=10.124.0.9 strict").succeeded();
        manager.type(
                "mure service create --name vip --network strict --publish 6379 --dns 010.96.1.254 --dns '[fd00::1]'"
                        + " --constraint node.role==manager --update-monitor 1s redis:3.0.6")
                .succeeded();
        manager.type(
                "mure service create --name rr --network strict --endpoint-mode dnsrr --constraint node.role==worker"
                        + " --update-monitor 1s redis:3.0.6")
                .succeeded();

        assertThat(manager
                .type(docker + "service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.DNSConfig.Nameservers}}' vip")
                .succeeded()).isEqualTo("[10.96.1.254 fd00::1]\n");
        for (String command : List.of("info", "node ls", "node inspect self", "node ps", "service ls",
                "service inspect vip rr",
                "service ps vip rr", "network ls", "network inspect --verbose strict", "ps")) {
            manager.type(docker + command).succeeded();
        }
        for (String command : List.of("info", "network ls", "network inspect strict", "ps")) {
            worker.type(docker + command).succeeded();
        }
        manager.type("mure service rm vip rr && mure network rm strict").succeeded();
    }

    @Test
    void oneNameMeansOneNetwork() {
        manager.type("docker network create -d overlay wide && docker network create narrow").succeeded();

        assertThat(manager.type("docker network create wide").err()).contains("network with name wide already exists");
        assertThat(manager.type("docker network create -d overlay narrow").err())
                .contains("network with name narrow already exists");
        manager.type("docker network rm wide && docker network create wide && docker network rm wide narrow")
                .succeeded();
    }

    @Test
    void theLogsOfAServiceOutlastARemovedContainer() {
        manager.type(
                "mure service create --name gone --constraint node.role==manager --update-monitor 1s --restart-delay 0s"
                        + " redis:3.0.6")
                .succeeded();

        manager.type("docker rm -f $(docker ps -q -f name=gone)").succeeded();

        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> assertThat(
                manager.type("docker service ps --format {{.CurrentState}} gone").succeeded()).startsWith("Running")
                .hasLineCount(2));
        assertThat(manager.type("docker service logs gone").succeeded()).contains("gone.1.");
        manager.type(
                "mure service create --name mute --constraint node.role==manager --mode replicated-job --log-driver none"
                        + " redis:3.0.6 /usr/bin/redis-cli --version")
                .succeeded();
        assertThat(manager.type("docker service logs mute").exitCode()).as("a log that cannot be read").isOne();
        assertThat(manager.type("mure service logs mute").exitCode()).as("no task has a log").isOne();
        manager.type("mure service update --log-driver json-file mute").succeeded();
        assertThat(manager.type("mure service logs mute").succeeded()).contains("redis-cli");
        manager.type("mure service rm gone mute").succeeded();
    }

    /** Ansible takes the id from the list of networks. */
    @Test
    void servicesAcceptThePredefinedNetworks() {
        manager.type("docker service create -d --replicas 0 --name a --network bridge redis:3.0.6").succeeded();
        manager.type("docker service create -d --replicas 0 --name b"
                + " --network $(docker network ls -q --no-trunc -f name=host) redis:3.0.6").succeeded();
        assertThat(
                manager.type("docker service inspect -f '{{range .Spec.TaskTemplate.Networks}}{{.Target}}{{end}}' a b")
                        .succeeded())
                .isEqualTo("bridge\nhost\n");
        manager.type("docker service rm a b").succeeded();
    }

    @Test
    void pruneSkipsFilteredAndOverlayNetworks() {
        manager.type("docker network create -d overlay --attachable idle").succeeded();
        manager.type("docker run --rm --network idle redis:3.0.6 /usr/bin/redis-cli --version").succeeded();
        manager.type("docker network create --label keep mine && docker network create other").succeeded();

        assertThat(manager.type("docker network prune -f --filter 'label!=keep'").succeeded().strip())
                .isEqualTo("Deleted Networks:\nother");
        assertThat(manager.type("docker network prune -f").succeeded().strip()).isEqualTo("Deleted Networks:\nmine");
        manager.type("docker network rm idle").succeeded();
    }

    @Test
    void secondComposeUpRecreatesNothing(@TempDir Path directory) throws IOException {
        String compose = ThirdPartyTools.program("docker-compose") + " -p app -f ";
        Path external = Files.writeString(directory.resolve("external.yml"), """
                services: {db: {image: "redis:3.0.6", networks: [shared]}}
                networks: {shared: {external: true}}
                """);
        Path own = Files.writeString(directory.resolve("own.yml"), """
                services: {db: {image: "redis:3.0.6", networks: [shared, own]}}
                networks: {shared: {external: true}, own: {driver: overlay, attachable: true}}
                """);
        manager.type("docker network create -d overlay --attachable shared").succeeded();
        assertUpIsIdempotent(manager, compose + own);
        assertUpIsIdempotent(worker, compose + external);
        manager.type("docker network rm shared").succeeded();
        assertThat(manager.type("docker network ls").succeeded()).doesNotContain("app_own");
    }

    private static void assertUpIsIdempotent(MureCli docker, String compose) {
        String state = "docker inspect -f '{{.Id}} {{.State.Status}} {{.State.StartedAt}}' app-db-1";
        docker.type(compose + " up -d").succeeded();
        String first = docker.type(state).succeeded();
        docker.type(compose + " up -d").succeeded();
        assertThat(docker.type(state).succeeded()).contains("running").isEqualTo(first);
        docker.type(compose + " down").succeeded();
    }

    /** Runs last, because it removes w2. */
    @Test
    @Order(Integer.MAX_VALUE)
    void inANewPoolAShutOutNodeTakesTheSubnetsOfARemovedOne() {
        manager.type("docker network create -d overlay --attachable old").succeeded();
        worker.type("docker run --rm --network old redis:3.0.6 /usr/bin/redis-cli --version").succeeded();
        assertThat(manager.run("swarm", "update", "--default-addr-pool", "10.200.0.0/16",
                "--default-addr-pool-mask-length", "26").succeeded())
                .contains("7 nodes", "Still outside the pool: old");
        assertThat(manager.type("docker swarm update --task-history-limit 4 && docker info").succeeded())
                .contains("Default Address Pool: 10.200.0.0/16", "SubnetSize: 26");
        manager.type("docker network rm old").succeeded();
        manager.type("docker network create -d overlay --attachable --subnet 10.200.64.0/18 large").succeeded();
        worker.type("docker run -d --network large redis:3.0.6").succeeded();

        // Each lost identity is a node that is down, and keeps its number.
        cluster.join("w3");
        awaitNumberOfW3(3);
        for (int number = 4; number <= 8; number++) {
            cluster.reinstall(cluster.agent("w3"));
            awaitNumberOfW3(number);
        }
        cluster.awaitReady();
        MureCli shutOut = cliOn("w3");
        shutOut.type("docker run --name stopped --network large redis:3.0.6 /usr/bin/redis-cli --version").succeeded();
        manager.type("docker network create -d overlay small").succeeded();

        // The first network numbers the nodes in the order of their ids, which are random.
        int freed = cluster.reader().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals("w2"))
                .findFirst().orElseThrow().getMeshNumber();
        assertThat(freed).isIn(1, 2);

        // The machine goes on running, with its container and its WireGuard interface.
        cluster.agent("w2").kill();
        cluster.untrack(cluster.agent("w2"));
        manager.run("node", "rm", "--force", "w2").succeeded();
        String create = "docker service create -q --network small --network large --constraint node.hostname==";
        manager.type(create + "w3 -d --name db redis:3.0.6").succeeded();
        manager.type(create + "m1 --name web redis:3.0.6").succeeded();
        assertThat(manager.run("explain").out()).contains("network small has addresses for 7 nodes only",
                "even stopped ones");

        shutOut.type("docker start -a stopped && docker rm stopped").succeeded();
        awaitNumberOfW3(freed);
        for (List<String> call : List.of(List.of("web.1", "db"), List.of("db.1", "web"),
                List.of("web.1", freed == 1 ? "10.200.0.10" : "10.200.0.18"),
                List.of("web.1", freed == 1 ? "10.200.68.64" : "10.200.68.192"))) {
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> assertThat(
                    manager.run("exec", call.getFirst(), "redis-cli", "-h", call.getLast(), "PING").out())
                    .contains("PONG"));
        }
        assertThat(manager.run("service", "ps", "-q", "db").succeeded().lines()).as("no task has failed").hasSize(1);
        for (String node : List.of("m1", "w3")) {
            List<String> routes = new ArrayList<>(HOSTS.network().host(node).launcher());
            routes.addAll(List.of("sh", "-c", "ip -4 route show table all; wg show mure-wg allowed-ips"));
            assertThat(SystemCommand.run(routes)).contains("10.200.240." + freed).doesNotContain("10.64.", "10.127.",
                    "10.200.240.8", "10.200.71.128");
        }
    }

    private void awaitNumberOfW3(int number) {
        await("w3 has number " + number).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> cluster.reader().nodes().stream().map(NodeView::getNode)
                        .anyMatch(node -> node.getName().equals("w3") && node.getMeshNumber() == number));
    }
}
