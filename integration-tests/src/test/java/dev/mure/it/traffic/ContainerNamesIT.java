package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests name resolution between services and standalone containers, through the Docker sockets of a manager and a
 * worker.
 */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("networks")
class ContainerNamesIT {

    private static final EngineHosts HOSTS = new EngineHosts("m1", "w2");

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
    void containersResolveServicesAndAreResolvedFromOtherNodes(@TempDir Path directory) throws IOException {
        // Compose creates the container in the network whose key sorts first, but the default route is in the network
        // whose name sorts first.
        String compose = ThirdPartyTools.program("docker-compose") + " -p names -f "
                + Files.writeString(directory.resolve("names.yml"), """
                        services: {cache: {image: "redis:3.0.6", networks: [mixed, own]}}
                        networks: {mixed: {external: true}, own: {name: a}}
                        """);
        manager.type("docker network create -d overlay --attachable mixed").succeeded();
        manager.type("mure service create --name api --network mixed --constraint node.hostname==m1"
                + " --update-monitor 1s redis:3.0.6").succeeded();
        worker.type("docker run -d --name plain --network mixed --network-alias nickname redis:3.0.6").succeeded();
        worker.type(compose + " up -d").succeeded();

        assertThat(
                worker.type("docker run --rm --network mixed redis:3.0.6 /usr/bin/redis-cli -h api PING").succeeded())
                .isEqualTo("PONG\n");
        awaitPing(worker, "docker exec names-cache-1", "api", "PONG");
        for (String name : List.of("plain", "nickname", "cache")) {
            awaitPing(manager, "mure exec api", name, "PONG");
        }
        awaitPing(manager, "docker run --rm --network mixed redis:3.0.6", "nickname", "PONG");
        assertThat(worker.type("docker inspect -f '{{len .HostConfig.Dns}}' plain").succeeded()).isEqualTo("0\n");

        worker.type("docker rename plain renamed").succeeded();
        awaitPing(manager, "mure exec api", "renamed", "PONG");
        awaitPing(manager, "mure exec api", "plain", "Could not connect");

        worker.type("docker rm -f renamed && " + compose + " down").succeeded();
        manager.type("docker service rm api && docker network rm mixed").succeeded();
    }

    @Test
    void containersOfTheEnginesOwnSocketResolveServices() {
        MureCli engine = cluster.cli().with("DOCKER_HOST", "unix://" + HOSTS.engine("w2").socket());
        manager.type("docker network create -d overlay --attachable late").succeeded();
        manager.type("mure service create --name db --network late --constraint node.hostname==m1"
                + " --update-monitor 1s redis:3.0.6").succeeded();
        // The network that sorts first has the default route.
        engine.type("docker network create b && docker run -d --name neighbor --network b redis:3.0.6"
                + " && docker run -d --name connected --network b redis:3.0.6").succeeded();
        worker.type("docker network connect late connected").succeeded();
        engine.type("docker run -d --name direct --network late --dns-option ndots:2 redis:3.0.6").succeeded();

        awaitPing(engine, "docker exec direct", "db", "PONG");
        awaitPing(engine, "docker exec connected", "db", "PONG");
        awaitPing(engine, "docker exec connected", "neighbor", "PONG");
        awaitPing(manager, "mure exec db", "connected", "PONG");
        assertThat(firewallOf(engine, "connected")).contains("mure_dns");
        assertThat(firewallOf(engine, "neighbor")).doesNotContain("mure_dns");

        engine.type("docker restart -t 0 direct").succeeded();
        awaitPing(engine, "docker exec direct", "db", "PONG");

        cluster.agent("w2").kill();
        awaitPing(engine, "docker exec connected", "neighbor", "PONG");
        cluster.agent("w2").start();
        awaitPing(engine, "docker exec connected", "db", "PONG");

        engine.type("docker network disconnect late connected").succeeded();
        await("the relay's removal").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(firewallOf(engine, "connected")).doesNotContain("mure_dns"));
        awaitPing(engine, "docker exec connected", "neighbor", "PONG");

        engine.type("docker rm -f direct connected neighbor && docker network rm b").succeeded();
        manager.type("docker service rm db && docker network rm late").succeeded();
    }

    private static String firewallOf(MureCli engine, String container) {
        return engine.type("nsenter -n -t $(docker inspect -f '{{.State.Pid}}' " + container + ") nft list tables")
                .succeeded();
    }

    private static void awaitPing(MureCli node, String from, String host, String expected) {
        await(host + " by " + from).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(node.type(from + " /usr/bin/redis-cli -h " + host + " PING 2>&1").out())
                        .contains(expected));
    }

    @Test
    void redeploysARemovedStackWhoseTaskStopsSlowly(@TempDir Path directory) throws IOException {
        // Redis ignores this signal.
        String deploy = "docker stack deploy --detach=false slow -c "
                + Files.writeString(directory.resolve("slow.yml"), """
                        services:
                          db:
                            image: redis:3.0.6
                            stop_signal: SIGHUP
                            stop_grace_period: ${GRACE}
                            deploy: {update_config: {monitor: 1s}}
                        """);
        manager.type("GRACE=25s " + deploy).succeeded();

        manager.type("docker stack rm slow").succeeded();
        assertThat(manager.type("docker network ls").succeeded()).doesNotContain("slow_default");
        manager.type("GRACE=1s " + deploy).succeeded();

        awaitPing(manager, "mure exec slow_db", "db.1", "PONG");
        manager.type("docker stack rm slow").succeeded();
    }
}
