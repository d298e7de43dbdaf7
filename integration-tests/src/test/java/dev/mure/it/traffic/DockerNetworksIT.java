package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.ThirdPartyTools;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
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

/** Tests the Docker CLI and Compose with overlay networks, through the Docker sockets of a manager and a worker. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("networks")
class DockerNetworksIT {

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
}
