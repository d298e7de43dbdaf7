package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Deploys a set-up container and a server, both with {@code restart: "no"}, to a real engine without the default network. */
@Tag("long")
@Tag("services")
class RestartNoIT {
    private static final String COMPOSE_FILE = """
            services:
              setup:
                image: bb:1
                command: [/bin/busybox, "true"]
                network_mode: none
                restart: "no"
              server:
                image: bb:1
                command: [/bin/busybox, sh, -c, "trap 'exit 0' TERM; /bin/busybox sleep 600 & wait"]
                network_mode: none
                restart: "no"
                depends_on: [setup]
            """;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    private final MureCli mure = SHARED.get().cli();

    @Test
    void onlyAnExitOfItsOwnEndsAService() throws Exception {
        DockerEngine engine = ENGINE.get();
        HostImages.createBusybox(engine.api());
        mure.withInput(COMPOSE_FILE).type("mure stack deploy --resolve-image never -c - shop").succeeded();

        // The engine stops the server, which exits with 0.
        ProcessHandle daemon = ProcessHandle.of(engine.pid()).orElseThrow();
        daemon.destroy();
        daemon.onExit().get(ClusterHarness.CONVERGENCE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        engine.restart();
        awaitServer("Running", "Failed");

        engine.simulatePowerFailure();
        engine.restart();
        awaitServer("Running", "Failed", "Failed");

        assertThat(states("shop_setup")).containsExactly("Complete");
    }

    private void awaitServer(String... states) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(states("shop_server")).containsExactly(states));
    }

    private List<String> states(String service) {
        return mure.run("service", "ps", "--format", "{{.CurrentState}}", service).succeeded().lines()
                .map(state -> state.split(" ", -1)[0]).toList();
    }
}
