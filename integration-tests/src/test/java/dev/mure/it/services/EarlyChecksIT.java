package dev.mure.it.services;

import static dev.mure.lab.ClusterHarness.CONVERGENCE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureProcess;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kills an agent during and after an early health check. The engine's own first check comes only after the test. */
@Tag("long")
@Tag("runtimes")
class EarlyChecksIT {

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(1, 1), () -> ENGINE.get().socket());

    /** The first check hangs, and the second records which processes run beside it. The test decides the others. */
    private static final String CHECK =
            "if busybox mkdir /out/first; then busybox sleep 1000; true; elif [ ! -e /out/processes ]; then"
                    + " busybox ps >/out/processes; else [ ! -e /out/broken ]; fi";

    @Test
    void aRestartedAgentKillsTheCheckThatItsPredecessorLeftAndGoesOnAfterAPass(@TempDir Path out) throws IOException {
        HostImages.createImagesForManual(ENGINE.get().api());
        ClusterHarness cluster = SHARED.get();
        cluster.cli().run("service", "create", "--detach", "--name", "web", "--mount",
                "type=bind,target=/out,source=" + out, "--health-cmd", CHECK, "--health-interval", "20m",
                "--health-timeout", "10m", "busybox", "httpd", "-f").succeeded();
        await("the first check").atMost(CONVERGENCE_TIMEOUT).until(() -> Files.exists(out.resolve("first")));
        ObservedService web = new ObservedService(cluster, "web");
        Task task = web.tasks().getFirst();

        MureProcess agent = cluster.agents().getFirst();
        agent.kill();
        agent.start();

        web.awaitRunning(1, 1);
        assertThat(web.runningTasks(1)).extracting(Task::getId).containsExactly(task.getId());
        assertThat(Files.readAllLines(out.resolve("processes"))).anyMatch(line -> line.endsWith("httpd -f"))
                .noneMatch(line -> line.endsWith("sleep 1000"));

        agent.kill();
        Files.createFile(out.resolve("broken"));
        agent.start();

        await().atMost(CONVERGENCE_TIMEOUT).untilAsserted(() -> assertThat(cluster.cli().run("explain", "web").out())
                .contains("fails its health check, which it passed at first", "mure service logs " + task.getId()));
        cluster.cli().run("service", "logs", task.getId()).succeeded();
    }
}
