package dev.mure.it.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Docker CLI against a node's Docker socket, which combines the local engine's API with the swarm API. */
@Tag("long")
@Tag("docker-api")
class DockerSocketIT {

    private static final String MOUNT = "type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock";

    /** The requests that Traefik polls with, as Docker CLI commands. */
    private static final List<String> POLLED_COMMANDS = List.of("version", "service ls --quiet",
            "network ls --filter scope=swarm", "service ps proxy", "node inspect self");

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    private static MureCli docker(Path socket) {
        return SHARED.get().cli().with("DOCKER_HOST", "unix://" + socket);
    }

    private static Path nodeSocket() {
        return SHARED.get().awaitLeader().dataDir().resolve("docker.sock");
    }

    @Test
    void servesBothTheEngineAndTheSwarmApi() {
        MureCli docker = docker(nodeSocket());
        docker.type("docker service create --name shop --update-monitor 1s redis:3.0.6").succeeded();

        assertThat(docker.type("docker service ls").succeeded()).contains("shop", "1/1");
        assertThat(docker.type("docker ps").succeeded()).contains("shop.1.");
        assertThat(docker.type("docker info").succeeded()).contains("Swarm: active", "Is Manager: true", "Images: 3");
        assertThat(docker.type("docker version").succeeded()).contains("Mure");
        assertThat(docker.type("docker inspect --format {{.Spec.Name}} shop").succeeded()).isEqualTo("shop\n");
        assertThat(docker.type("docker network create --driver overlay all").succeeded()).isNotBlank();
        assertThat(docker.type("docker network ls").succeeded()).contains("all", "host");

        assertThat(docker.type("docker run --rm --network host redis:3.0.6 /usr/bin/redis-cli --version").succeeded())
                .startsWith("redis-cli");
        String task = docker.type("docker ps --quiet --filter label=com.docker.swarm.service.name=shop").succeeded()
                .strip();
        assertThat(docker.type("docker exec " + task + " /usr/bin/redis-cli PING").succeeded()).isEqualTo("PONG\n");
        assertThat(docker.type("printf 'ECHO one\\nECHO two\\n' | docker exec -i " + task + " /usr/bin/redis-cli")
                .succeeded()).isEqualTo("one\ntwo\n");

        await("the second of the event has passed").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(docker.type("docker events --since 5m --until 0s").succeeded())
                        .contains("service create", "container create", "network create"));

        docker.type("docker service rm shop").succeeded();
        docker.type("docker network rm all").succeeded();
    }

    /** The engine detects a cancelled request with the containerd image store, but not with the classic one. */
    @Test
    void runsContainersWhileTheManagerHangs() {
        MureCli docker = docker(nodeSocket());
        if (DockerEngine.usesContainerdStore()) {
            assertThat(docker.type("docker info").succeeded()).contains("io.containerd.snapshotter");
        }
        HostImages.createBusybox(ENGINE.get().api());
        MureProcess manager = SHARED.get().awaitLeader().process();
        manager.pause();
        try {
            CliResult echoed = docker.type(
                    "head -c 20000000 /dev/zero | docker run -i --rm --network host bb:1 /bin/busybox cat | wc -c");
            assertThat(echoed.out()).as("%s", echoed).isEqualTo("20000000\n");
            assertThat(docker.type("docker info --format '{{.Swarm.ControlAvailable}} {{.Swarm.Error}}'").succeeded())
                    .startsWith("true the manager of this node did not respond");
        } finally {
            manager.resume();
            docker.type("docker rmi --force bb:1").succeeded();
        }
        SHARED.get().awaitReady();
    }

    /** Over SSH, docker-py runs exactly this command on the node, without a socket path. */
    @Test
    void isReachableOverSshThroughTheUsersContext(@TempDir Path configuration) {
        MureCli user = SHARED.get().cli().with("DOCKER_HOST", "").with("DOCKER_CONFIG", configuration.toString());
        user.type("docker context create mure --docker host=unix://" + nodeSocket()).succeeded();
        user.type("docker context use mure").succeeded();
        assertThat(user.type("printf 'GET /nodes HTTP/1.0\\r\\n\\r\\n' | docker system dial-stdio").succeeded())
                .startsWith("HTTP/1.1 200 ").contains("\"Hostname\":\"m1\"");
    }

    /** Mounts the socket into a container, as proxies and dashboards do. */
    @Test
    void mountedSocketSurvivesAnAgentKill() throws IOException {
        StringBuilder mounts = new StringBuilder(mountCopy(DockerEngine.client(), Path.of("/docker")));
        for (Path library : HostImages.libraries(DockerEngine.client().toString())) {
            mounts.append(mountCopy(library, library));
        }
        MureCli docker = docker(nodeSocket());
        docker.type("docker service create --name proxy --update-monitor 1s --mount " + MOUNT + mounts + " redis:3.0.6")
                .succeeded();
        MureCli engine = docker(ENGINE.get().socket());
        String task = engine.type("docker ps --quiet --filter label=com.docker.swarm.service.name=proxy").succeeded()
                .strip();
        String execPrefix = "docker exec " + task + " /docker ";

        MureProcess agent = SHARED.get().agents().getFirst();
        for (int i = 0; i < 2; i++) {
            agent.kill();
            List<CompletableFuture<CliResult>> pending = POLLED_COMMANDS.stream()
                    .map(command -> CompletableFuture.supplyAsync(() -> engine.type(execPrefix + command)))
                    .toList();
            agent.start();
            pending.forEach(result -> assertThat(result.join().succeeded()).isNotBlank());
        }
        docker.type("docker service rm proxy").succeeded();
    }

    /** Returns the flag that mounts a copy of the file, because the engine's host may not have the original. */
    private static String mountCopy(Path file, Path target) throws IOException {
        Path copy = Files.copy(file, nodeSocket().resolveSibling(target.getFileName()));
        return " --mount type=bind,source=" + copy + ",target=" + target;
    }
}
