package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a service's flags reach its containers, and survive an unrelated update. */
@Tag("long")
@Tag("services")
class ServiceFlagsIT {

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(1, 1), () -> ENGINE.get().socket());

    /** Maps each flag to the expected fragment of the engine's inspect output. */
    private static final Map<String, String> FLAGS = Map.ofEntries(
            Map.entry("--cap-add=NET_ADMIN", "\"CapAdd\":[\"CAP_NET_ADMIN\"]"),
            Map.entry("--cap-drop=MKNOD", "\"CapDrop\":[\"CAP_MKNOD\"]"),
            Map.entry("--container-label=team=shop", "\"team\":\"shop\""),
            Map.entry("--dns-option=timeout:3", "\"DnsOptions\":[\"timeout:3\"]"),
            Map.entry("--dns-search=shop.test", "\"DnsSearch\":[\"shop.test\"]"),
            Map.entry("--dns=10.1.1.1", "\"Dns\":[\"10.1.1.1\"]"),
            Map.entry("--env=LEVEL=7", "\"LEVEL=7\""),
            Map.entry("--generic-resource=gpu=1", "\"DOCKER_RESOURCE_GPU=" + DockerEngine.GPU + '"'),
            Map.entry("--group=2000", "\"GroupAdd\":[\"2000\"]"),
            Map.entry("--host=db:10.9.8.7", "\"ExtraHosts\":[\"db:10.9.8.7\"]"),
            Map.entry("--hostname={{.Service.Name}}", "\"Hostname\":\"shop_web\""),
            Map.entry("--limit-cpu=0.5", "\"NanoCpus\":500000000"),
            Map.entry("--limit-memory=64m", "\"Memory\":67108864"),
            Map.entry("--limit-pids=50", "\"PidsLimit\":50"),
            Map.entry("--log-driver=json-file", "\"Type\":\"json-file\""),
            Map.entry("--log-opt=max-size=1m", "\"max-size\":\"1m\""),
            Map.entry("--memory-swap=1m", "\"MemorySwap\":68157440"),
            // cgroup v2 does not support this setting, so engines omit it.
            Map.entry("--memory-swappiness=40",
                    Files.exists(Path.of("/sys/fs/cgroup/memory")) ? "\"MemorySwappiness\":40" : ""),
            Map.entry("--mount=type=tmpfs,target=/scratch", "\"/scratch\""),
            Map.entry("--no-healthcheck", "\"Test\":[\"NONE\"]"),
            Map.entry("--oom-score-adj=100", "\"OomScoreAdj\":100"),
            Map.entry("--read-only", "\"ReadonlyRootfs\":true"),
            Map.entry("--reserve-memory=128m", "\"MemoryReservation\":67108864"),
            Map.entry("--stop-signal=SIGINT", "\"StopSignal\":\"SIGINT\""),
            Map.entry("--sysctl=net.core.somaxconn=99", "\"Sysctls\":{\"net.core.somaxconn\":\"99\"}"),
            Map.entry("--tty", "\"Tty\":true"),
            Map.entry("--ulimit=nofile=99:111", "\"Name\":\"nofile\""),
            Map.entry("--user=1000", "\"User\":\"1000\""));

    @Test
    void flagsReachTheContainerAndSurviveAnUnrelatedUpdate() {
        MureCli mure = SHARED.get().cli();
        List<String> command = new ArrayList<>(List.of("service", "create", "--name", "shop_web"));
        command.addAll(FLAGS.keySet());
        command.add("redis:3.0.6");
        mure.run(command.toArray(String[]::new)).succeeded();
        assertThat(inspectContainer()).contains(FLAGS.values());

        mure.run("service", "update", "--env-add", "A=b", "--update-monitor", "1s", "shop_web").succeeded();
        assertThat(inspectContainer()).contains(FLAGS.values()).contains("\"A=b\"");
    }

    private static String inspectContainer() {
        EngineContainer running = ENGINE.get().api().containers(EngineContainer.TASK_LABEL).stream()
                .filter(EngineContainer::isRunning).findAny().orElseThrow();
        return ENGINE.get().api().inspect(running.id());
    }
}
