package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Prunes and deletes the volume of a service that is scaled to 0, on a real engine. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "prunes the engine's volumes")
@Tag("long")
@Tag("volumes")
class DeletedVolumeIT {

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    private final MureCli mure = SHARED.get().cli();
    private final MureCli atEngine = mure.with("DOCKER_HOST", "unix://" + ENGINE.get().socket());

    @Test
    void aPruneSparesItAndItsServiceNeverStartsEmptyUnasked() throws IOException {
        HostImages.createWebServer(ENGINE.get().api());
        mure.type("mure service create --name db --no-resolve-image --update-monitor 1s --restart-delay 100ms"
                + " --stop-signal SIGKILL --mount source=db,target=/data httpd:1").succeeded();
        atEngine.type("docker volume create unused").succeeded();
        stop();

        // From version 1.42 on, a prune leaves out all named volumes.
        assertThat(mure.with("DOCKER_HOST", "unix://" + SHARED.get().awaitLeader().dataDir().resolve("docker.sock"))
                .with("DOCKER_API_VERSION", "1.41").type("docker volume prune --force").succeeded()).contains("unused");
        assertThat(atEngine.type("docker volume ls -q").succeeded().lines()).containsExactly("db");
        startAndExpect("");

        stop();
        atEngine.type("docker volume rm db").succeeded();
        startAndExpectRefusal();
        assertThat(atEngine.type("docker volume ls -q").succeeded()).isBlank();

        stop();
        atEngine.type("docker volume create db").succeeded();
        Files.writeString(ENGINE.get().volumePath("db").resolve("table"), "row");
        startAndExpect("table");

        stop();
        atEngine.type("docker volume rm db && docker volume create db").succeeded();
        startAndExpectRefusal();
        mure.type("mure volume release db").succeeded();
        awaitFiles("");
    }

    private void stop() {
        mure.type("mure service scale db=0").succeeded();
        CommandWaits.awaiting("no container is left")
                .untilAsserted(() -> assertThat(atEngine.type("docker ps -aq").succeeded()).isBlank());
    }

    private void startAndExpect(String files) {
        mure.type("mure service scale -d db=1").succeeded();
        awaitFiles(files);
    }

    private void awaitFiles(String files) {
        CommandWaits.awaiting("db runs").untilAsserted(() -> assertThat(mure.type("mure exec db /bin/busybox ls /data"))
                .extracting(CliResult::exitCode, result -> result.out().strip()).containsExactly(0, files));
    }

    private void startAndExpectRefusal() {
        mure.type("mure service scale -d db=1").succeeded();
        CommandWaits.awaiting("db is refused").untilAsserted(() -> assertThat(mure.type("mure explain db").out())
                .contains("volume db has lost its data", "mure volume release db"));
    }
}
