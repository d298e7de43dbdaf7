package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a crash can be found after its task and its container are gone. */
@Tag("long")
@Tag("services")
class CrashTraceIT {

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInSameThread().untilAsserted(assertion);
    }

    @Test
    void aCrashKeepsItsLogAfterADeploymentAndARestartOfTheAgent() {
        HostImages.createBusybox(ENGINE.get().api());
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        MureCli docker = mure.with("DOCKER_HOST", "unix://" + cluster.awaitLeader().dataDir().resolve("docker.sock"));
        mure.type("mure swarm update --task-history-limit 1").succeeded();
        String script = "echo started $RELEASE; if [ $RELEASE = 1 ]; then echo out of cheese >&2; exit 3; fi;"
                + " trap exit TERM; /bin/busybox sleep 3600 & wait";
        mure.run("service", "create", "--detach", "--no-resolve-image", "--name", "web", "--restart-delay", "1h",
                "--env", "RELEASE=1", "--update-monitor", "1s", "bb:1", "/bin/busybox", "sh", "-c", script).succeeded();
        String events = "mure events --since 1h --until 0s --filter event=task-failed";
        eventually(() -> assertThat(mure.type(events).succeeded()).contains("service task-failed", "name=web",
                "non-zero exit (3)", "logs=mure service logs web"));
        String crashed = mure.type(events + " --format '{{index .Actor.Attributes \"task.id\"}}'").succeeded().strip();

        mure.type("mure service update --no-resolve-image --env-add RELEASE=2 web").succeeded();
        eventually(() -> assertThat(docker.type("docker ps --all --no-trunc").succeeded()).doesNotContain(crashed));
        MureProcess agent = cluster.agents().getFirst();
        agent.kill();
        agent.start();

        eventually(() -> assertThat(mure.type("mure service logs --raw web").succeeded())
                .isEqualTo("started 1\nstarted 2\n"));
        assertThat(mure.type("mure service ps web").succeeded())
                .contains(crashed.substring(0, 12), " \\_ web.1", "Failed", "non-zero exit (3)");
        CliResult log = mure.type("mure service logs " + crashed.substring(0, 12));
        assertThat(log.succeeded()).contains("web.1." + crashed.substring(0, 12), "started 1");
        assertThat(log.err()).contains("out of cheese");
        assertThat(mure.type("mure explain web").succeeded()).doesNotContain("exit");

        assertThat(docker.type("docker service logs --raw web").succeeded()).isEqualTo("started 2\n");
        assertThat(docker.type("docker service ps web").succeeded()).doesNotContain("Failed");
        assertThat(docker.type("docker events --since 1h --until 0s --filter type=service").succeeded())
                .contains("service create").doesNotContain("task-failed");
    }
}
