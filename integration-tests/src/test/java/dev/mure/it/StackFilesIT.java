package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.MureCli;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stack files of the kinds that people have, deployed by the docker command. */
@Tag("long")
class StackFilesIT {

    private static final Path FILES = Path.of("src/test/resources/stacks").toAbsolutePath();

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    @ParameterizedTest
    @ValueSource(strings = {

        "proxy", "blog", "monitoring", "logs", "secrets", "cron", "search", "spread", "mail", "worker"})
    void runsAndIsLeftAloneWhenItIsDeployedAgain(String name) {
        LocalCluster cluster = SHARED.get();
        MureCli docker = cluster.cli()
                .with("DOCKER_HOST", "unix://" + cluster.awaitLeader().dataDir().resolve("docker.sock"));
        String deploy = "docker stack deploy -c " + FILES.resolve(name + ".yml") + " " + name;
        docker.type(deploy).succeeded();
        await("all its tasks run").atMost(LocalCluster.SETTLE_LIMIT).untilAsserted(() -> assertThat(
                docker.type("docker stack services --format {{.Replicas}} " + name).succeeded().lines())
                .as(() -> docker.type("docker stack ps --no-trunc " + name).out())
                .isNotEmpty().allMatch(replicas -> replicas.matches("(\\d+)/\\1.*")));

        String tasks = docker.type("docker stack ps --quiet " + name).out();
        docker.type(deploy).succeeded();
        assertThat(docker.type("docker stack ps --quiet " + name).out()).isEqualTo(tasks);
        assertUnchanged(docker, FILES.resolve(name + ".yml").toString(), name);
        assertUnchanged(docker.piping(docker.run("stack", "export", name).succeeded()), "-", name);

        docker.type("docker stack rm " + name).succeeded();
        assertThat(docker.type("docker stack ls --format {{.Name}}").succeeded()).doesNotContain(name);
    }

    /** Who goes on with our own command has nothing restarted. */
    private static void assertUnchanged(MureCli mure, String file, String stack) {
        assertThat(mure.run("stack", "deploy", "--plan", "--resolve-image", "changed", "-c", file, stack).succeeded()
                .lines())
                .isNotEmpty().allMatch(line -> line.startsWith("unchanged"));
    }
}
