package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.testing.ThirdPartyTools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Runs rolling updates under load behind an unmodified Traefik, which discovers tasks by polling the Docker API. */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("docker-api")
@ResourceLock(RequestLoad.EXCLUSIVE)
class TraefikIT {

    private static final List<String> NODES = List.of("m1", "a1");
    private static final EngineHosts HOSTS = new EngineHosts(NODES.toArray(String[]::new));
    private static final String COMPOSE_FILE =
            Path.of("src/test/resources/traefik/compose.yml").toAbsolutePath().toString();
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @RegisterExtension
    static final SharedCluster SHARED =
            SharedCluster.of(new ClusterShape(1, 1, true), TraefikIT::engines, HOSTS::network);

    private final MureCli mure = SHARED.get().cli().with("TRAEFIK", ThirdPartyTools.program("traefik").toString());

    private static AgentRuntime engines() {
        AgentRuntime engines = HOSTS.start();
        NODES.forEach(node -> HostImages.createBusybox(HOSTS.engine(node).api()));
        return engines;
    }

    @Test
    void noRequestIsLostInAStartFirstOrAStopFirstUpdate() {
        deploy(1, "start-first").await(TIMEOUT).succeeded();
        awaitRelease(1);
        assertThat(mure.run("service", "update", "--plan", "--force", "site_web").succeeded())
                .contains("Shutdown delay: old tasks keep serving for 20s");
        assertThat(mure.with("RELEASE", "2").with("ORDER", "start-first")
                .run("stack", "deploy", "--plan", "-c", COMPOSE_FILE, "site").succeeded())
                .contains("shutdown delay: old tasks keep serving for 20s");

        try (RequestLoad load = RequestLoad.toHttp(8080, HOSTS.network(), List.of("m1"), 2)) {
            update(2, "start-first");
            update(3, "stop-first");

            RequestLoad.Result result = load.stop();
            assertThat(result.losses()).isEmpty();
            assertThat(result.sent()).isGreaterThan(500);
        }
        assertThat(mure.run("service", "inspect", "site_web").succeeded()).doesNotContain("ShutdownDelay");
        mure.run("stack", "rm", "site").succeeded();
    }

    private void update(int release, String order) {
        RunningCli deployment = deploy(release, order);
        await("a task in its shutdown delay").atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(mure.run("service", "ps", "--no-trunc", "site_web").succeeded())
                        .contains("keeps serving until its shutdown delay has ended"));
        deployment.await(TIMEOUT).succeeded();
        await("the old tasks have stopped").atMost(TIMEOUT).pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> assertThat(
                        mure.run("service", "ls", "--filter", "name=site_web", "--format", "{{.Replicas}}").succeeded())
                        .isEqualTo("2/2\n"));
        awaitRelease(release);
    }

    private RunningCli deploy(int release, String order) {
        return mure.with("RELEASE", Integer.toString(release)).with("ORDER", order)
                .start("stack", "deploy", "-c", COMPOSE_FILE, "site");
    }

    private static void awaitRelease(int release) {
        await("Traefik serves release " + release).atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(HOSTS.httpGet("m1", 8080, "/")).isEqualTo("release " + release));
    }
}
