package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Removes a service and recreates it immediately, while its old task is still stopping. */
@Tag("long")
@Tag("services")
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "mounts a directory of the test")
class RecreatedServiceIT {

    /** Logs its start and its exit. After the stop signal, exits only when the test allows it. */
    private static final String PROGRAM =
            "stop() { until /bin/busybox rm /data/go; do /bin/busybox sleep 0.1; done; echo end >>/data/log; exit; };"
                    + " trap stop TERM; echo start >>/data/log; /bin/busybox sleep 3600 & wait";

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    @Test
    void newTaskStartsOnlyAfterTheOldOneHasReleasedItsData() throws IOException {
        HostImages.createBusybox(ENGINE.get().api());
        ClusterHarness cluster = SHARED.get();
        MureCli cli = cluster.cli()
                .with("DOCKER_HOST", "unix://" + cluster.awaitLeader().dataDir().resolve("docker.sock"));
        Path data = Files.createDirectory(cluster.directory().resolve("pg"));
        String create = " service create --detach --name pg --stop-grace-period 5m --mount type=bind,source=" + data
                + ",target=/data bb:1 /bin/busybox sh -c '" + PROGRAM + "'";
        cli.type("mure" + create).succeeded();
        String log = "start\n";
        awaitLog(data, log);

        for (String client : List.of("mure", "docker")) {
            cli.type(client + " service rm pg").succeeded();
            cli.type(client + create).succeeded();
            await("explain names the old task").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .untilAsserted(() -> assertThat(cli.run("explain", "pg").out().replaceAll("\\s+", " "))
                            .contains("pg.1 of a removed service is still stopping on " + data));
            Files.createFile(data.resolve("go"));
            log += "end\nstart\n";
            awaitLog(data, log);
        }
        Files.createFile(data.resolve("go"));
    }

    private static void awaitLog(Path data, String expected) {
        await("the tasks do not overlap").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(data.resolve("log")).hasContent(expected));
    }
}
