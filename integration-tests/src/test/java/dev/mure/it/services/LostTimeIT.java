package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that commands say where an update lost time, and fall silent once their advice is followed. */
@Tag("long")
@Tag("services")
class LostTimeIT {

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(1, 1), () -> ENGINE.get().socket());

    @Test
    void stacksAndServicesNameTheCausesInOneLine(@TempDir Path directory) throws IOException {
        HostImages.createImagesForManual(ENGINE.get().api());
        assertThat(deploy(directory, "1s", 1)).isEmpty();

        assertThat(deploy(directory, "6s", 2)).singleElement().asString()
                .contains("old tasks of shop_worker (3s each)", "stop_grace_period", "stop_signal",
                        "healthcheck.interval");
        assertKills(1);
        assertThat(deploy(directory, "6s", 3)).as("no task was replaced").isEmpty();
        // The update may complete before the old task is killed.
        var _ = lostTime("service update --force --update-order start-first shop_worker");
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertKills(2));
        assertThat(lostTime(
                "service update --stop-signal SIGUSR1 --update-order stop-first --health-interval 1s shop_worker"))
                .singleElement()
                .asString().contains("--stop-signal").doesNotContain("--health-interval");
        assertThat(lostTime("service update --force shop_worker")).isEmpty();
    }

    @Test
    void aGracePeriodOfZeroEndsTheWaitOfAnUpdate() throws IOException {
        HostImages.createImagesForManual(ENGINE.get().api());
        var cli = SHARED.get().cli();
        cli.run("service", "create", "--name", "busy", "--network", "host", "--stop-grace-period", "1h",
                "--update-monitor", "100ms", "busybox", "sh", "-c",
                "trap 'echo finishing' TERM; while :; do busybox sleep 1; done").succeeded();
        cli.run("service", "update", "--detach", "--force", "busy").succeeded();
        await().atMost(Duration.ofMinutes(1))
                .until(() -> cli.run("service", "logs", "busy").out().contains("finishing"));

        cli.run("service", "update", "--stop-grace-period", "0s", "busy").succeeded();

        assertThat(cli.run("service", "ps", "busy").succeeded()).containsOnlyOnce("after its grace period of 0s");
    }

    private static void assertKills(int count) {
        var cli = SHARED.get().cli();
        assertThat(cli.run("service", "ps", "shop_worker").succeeded().lines())
                .filteredOn(line -> line.contains("killed after its grace period of 3s")).hasSize(count);
        assertThat(cli.run("events", "--since", "1h", "--until", "0s", "--filter", "service=shop_worker").succeeded()
                .lines())
                .filteredOn(line -> line.contains("service task-") && !line.contains("service task-stop"))
                .hasSize(count)
                .allMatch(line -> line.contains("task-killed") && line.contains("--stop-grace-period"));
    }

    /** The worker handles only SIGUSR1, and gets no early checks. */
    private static List<String> deploy(Path directory, String interval, int release) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yml"), """
                services:
                  worker:
                    image: busybox
                    command: [sh, -c, 'trap exit USR1; busybox sleep 1000 & wait']
                    network_mode: host
                    stop_grace_period: 3s
                    healthcheck: {test: 'true', interval: %s}
                    deploy: {update_config: {monitor: 100ms}, labels: {release: '%d'}}
                """.formatted(interval, release));
        return lostTime("stack deploy -c " + file + " shop");
    }

    private static List<String> lostTime(String commandLine) {
        CliResult result = SHARED.get().cli().run(commandLine.split(" "));
        result.succeeded();
        return result.err().lines().filter(line -> line.contains("time was lost") || line.contains("were killed"))
                .toList();
    }
}
