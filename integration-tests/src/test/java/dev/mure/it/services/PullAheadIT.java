package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.PrivateRegistry;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/** Tests that a node fetches an update's image before its slot's turn, with an engine for each node. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each node")
@Tag("long")
@Tag("images")
class PullAheadIT {

    @Test
    void aWaitingNodeFetchesPrivateAndPushedImages() {
        assumeTrue(DockerEngine.isRequired()
                || (DockerEngine.unavailableReason().isEmpty() && PrivateRegistry.isInstalled()),
                "needs an engine and docker-registry");
        try (PrivateRegistry registry = PrivateRegistry.start();
                DockerEngine first = DockerEngine.start();
                DockerEngine second = DockerEngine.start();
                ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2),
                        new AgentRuntime.Engines(Map.of("a1", first.socket(), "a2", second.socket())))) {
            MureCli user = cluster.cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory())
                    .with("DOCKER_HOST", "unix://" + first.socket());
            user.type("mure service create --name app --mode global --update-order start-first --update-monitor 1s"
                    + " --update-delay 1h --stop-grace-period 1s redis:3.0.6").succeeded();
            ObservedService app = new ObservedService(cluster, "app");
            String image = registry.name() + "/team/app";
            registry.push(first, "redis:3.0.7", image + ":2");

            user.type("mure service update --detach --with-registry-auth --image " + image + ":2 app").succeeded();

            app.awaitTask("the first slot is updated",
                    task -> task.getRevision() == 2 && ObservedService.isRunning(task));
            awaitImage(user, List.of(first, second), image);
            assertThat(app.tasks()).filteredOn(task -> task.getRevision() == 2).hasSize(1);
            registry.stop();
            user.type("mure rollout set --delay 0s app").succeeded();
            app.awaitRunning(2, 2);

            user.type("docker tag redis:3.0.6 app:3").succeeded();
            user.type("mure image push app:3").succeeded();
            user.type("mure service update --detach --image app:3 app").succeeded();

            app.awaitTask("the first slot is updated",
                    task -> task.getRevision() == 3 && ObservedService.isRunning(task));
            awaitImage(user, List.of(first, second), "mure.invalid/pushed");
            assertThat(app.tasks()).filteredOn(task -> task.getRevision() == 3).hasSize(1);
            for (MureProcess agent : cluster.agents()) {
                assertThat(agent.log()).doesNotContain(PrivateRegistry.PASSWORD);
            }
        }
    }

    private static void awaitImage(MureCli user, List<DockerEngine> engines, String repository) {
        for (DockerEngine engine : engines) {
            MureCli docker = user.with("DOCKER_HOST", "unix://" + engine.socket());
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> assertThat(
                    docker.type("docker image inspect -f '{{.RepoTags}} {{.RepoDigests}}' $(docker images -aq)").out())
                    .contains(repository));
        }
    }
}
