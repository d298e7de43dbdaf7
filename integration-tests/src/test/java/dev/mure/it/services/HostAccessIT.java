package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Deploys a compose file with host settings and a relative bind mount to a real engine. */
@Tag("long")
@Tag("security")
class HostAccessIT {
    private static final String COMPOSE_FILE = """
            services:
              app:
                image: bb:1
                command: [/bin/busybox, sleep, "600"]
                network_mode: none
                pid: host
                devices: ["/dev/zero:/dev/mine"]
                security_opt: ["no-new-privileges:true"]
                stop_signal: SIGKILL
                deploy: {update_config: {monitor: 1s}}
            """;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    @Test
    void hostSettingsTakeEffectOnlyAfterAnAdminEnablesThem(@TempDir Path directory) throws IOException {
        HostImages.createBusybox(ENGINE.get().api());
        MureCli mure = SHARED.get().cli();
        Path file = Files.writeString(directory.resolve("compose.yml"), COMPOSE_FILE);
        String deploy = "mure stack deploy --resolve-image never -c " + file + " shop";

        CliResult refused = mure.type(deploy);
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err()).hasLineCount(1).contains("device /dev/zero cannot be applied", "delete the key");

        Files.writeString(file, COMPOSE_FILE.replaceFirst(" *devices:.*\n", ""));
        CliResult confined = mure.type(deploy);
        confined.succeeded();
        assertThat(confined.err()).contains("runs without pid host");
        assertThat(inspectContainer()).contains("\"PidMode\":\"\"", "no-new-privileges");

        Files.writeString(file, COMPOSE_FILE);
        mure.type(refused.err().split("'", -1)[1]).succeeded();
        assertThat(mure.type(deploy + " --plan").succeeded()).contains("device: (none) -> /dev/zero:/dev/mine");
        mure.type(deploy).succeeded();
        assertThat(inspectContainer()).contains("\"PidMode\":\"host\"", "\"PathInContainer\":\"/dev/mine\"");
        assertThat(mure.type("mure service inspect --pretty shop_app").succeeded())
                .contains("Host Access:\tpid host, device /dev/zero");
        String exported = mure.type("mure stack export shop").succeeded();
        assertThat(mure.withInput(exported).type("mure stack deploy --resolve-image never -c - shop").succeeded())
                .contains("up to date");
        assertThat(mure.type("mure swarm update --host-access=false").err()).contains("in use by shop_app");

        mure.type("mure service create -d --no-resolve-image --name gpu --device /dev/no-such-device bb:1").succeeded();
        assertThat(mure.type("mure explain gpu").out()).contains("no device /dev/no-such-device");

        Files.writeString(file, COMPOSE_FILE + "    volumes: [./compose.yml:/present, ./absent:/absent]\n");
        assertThat(mure.type(deploy + " --plan").err()).hasLineCount(1).contains("/absent is missing on ");
    }

    private static String inspectContainer() {
        EngineContainer running = ENGINE.get().api().containers(EngineContainer.TASK_LABEL).stream()
                .filter(EngineContainer::isRunning).findAny().orElseThrow();
        return ENGINE.get().api().inspect(running.id());
    }
}
