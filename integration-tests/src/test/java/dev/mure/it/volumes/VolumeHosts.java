package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.util.ArrayList;
import java.util.List;

/** Two hosts, each with its own engine, network and {@link #LOCAL} directory. */
final class VolumeHosts {

    static final List<String> NODES = List.of("a1", "a2");
    /** Starts empty on each host. */
    static final String LOCAL = "/srv";
    /** Where Redis listens in its container. */
    static final String REDIS_SOCKET = "/tmp/redis.sock";

    private final EngineHosts hosts = new EngineHosts(NODES.toArray(String[]::new));

    AgentRuntime start() {
        assumeTrue(DockerEngine.isRequired() || DockerEngine.hasClient(), "docker is not installed");
        AgentRuntime runtime = hosts.start();
        for (String node : NODES) {
            hosts.shareMounts(node);
            String _ = shell(node, "mount -t tmpfs none " + LOCAL);
            HostImages.createBusybox(engine(node).api());
        }
        return runtime;
    }

    Network network() {
        return hosts.network();
    }

    DockerEngine engine(String node) {
        return hosts.engine(node);
    }

    /** Creates a Redis that syncs each write to the {@code VOLUME} of its image before it responds. */
    void createRedis(String image, String volume) {
        derive("redis:3.0.6", image, "VOLUME " + volume, """
                CMD ["/usr/bin/redis-server", "--dir", "%s", "--appendonly", "yes", "--appendfsync", "always", \
                "--unixsocket", "%s"]""".formatted(volume, REDIS_SOCKET));
    }

    /** Creates an image whose program only waits. */
    void createIdle(String image, String volume) {
        derive("bb:1", image, "VOLUME " + volume);
    }

    private void derive(String base, String image, String... changes) {
        String flags = "-c '" + String.join("' -c '", changes) + "'";
        for (String node : NODES) {
            assertThat(shell(node,
                    "id=$(docker create " + base + "); docker commit " + flags + " $id " + image + "; docker rm $id"))
                    .contains("sha256:");
        }
    }

    /** Runs a script on a host, where {@code docker} talks to the engine and not to Mure. */
    String shell(String node, String script) {
        List<String> command = new ArrayList<>(network().host(node).launcher());
        command.addAll(List.of("env", "DOCKER_HOST=unix://" + engine(node).socket(), "sh", "-ec", script));
        return SystemCommand.run(command);
    }
}
