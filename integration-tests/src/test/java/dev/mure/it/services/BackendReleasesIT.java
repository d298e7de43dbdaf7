package dev.mure.it.services;

import static dev.mure.it.cluster.CommandWaits.awaiting;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.v1.Rollout;
import dev.mure.v1.TrafficVerdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Deploys releases of an application under gunicorn, which uses Redis, while nginx has the domain. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on its own host")
@Tag("long")
@Tag("services")
@ResourceLock(RequestLoad.EXCLUSIVE)
class BackendReleasesIT {

    private static final int REQUESTS_PER_SECOND = 5;
    private static final int ROLLED_BACK = 11;
    /** Long enough for a verdict, if the errors counted. */
    private static final Duration OUTAGE = Duration.ofSeconds(35);
    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT.multipliedBy(2);
    private static final EngineHosts HOSTS = new EngineHosts("a1");
    private static final String STACK = """
            services:
              nginx:
                image: rq:1
                command: [nginx, -c, /nginx.conf]
                depends_on: [api]
                x-mure: {domain: "shop.test:80,tls=off"}
              api:
                image: rq:1
                command: [gunicorn, --bind, ":80", --threads, "4", --timeout, "0", "app:counter"]
                environment: [RELEASE]
                depends_on: [redis]
                healthcheck: {interval: 1s, start_period: 10m}
                deploy: {update_config: {failure_action: rollback, monitor: 10s}}
                x-mure: {health-http: /healthz}
              redis:
                image: redis:7
                command: [redis-server, --protected-mode, "no"]
                x-mure: {health-tcp: 6379}
            """;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster
            .of(ClusterShape.of(3, 1).withElectionTimeout(Duration.ofMillis(1500)), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @Test
    void onlyTheBadReleaseIsRolledBack() throws IOException {
        HostImages.createImagesForManual(HOSTS.engine("a1").api());
        HostImages.createRq(HOSTS.engine("a1").api());
        Files.writeString(file(), STACK);
        deploy("1").await(TIMEOUT).succeeded();
        awaiting("nginx serves").until(this::serves);

        try (PacedLoad load = new PacedLoad(this::serves, REQUESTS_PER_SECOND)) {
            awaiting("a baseline").until(() -> load.sent() >= 30);
            rollBackBadReleaseAcrossLeaders();
            keepGoodReleaseWhileDatabaseRestarts(load);
            keepGoodReleaseThatListensLate(load);
        }
    }

    private void rollBackBadReleaseAcrossLeaders() {
        RunningCli deployment = deploy("broken");
        awaiting("the leader has seen errors").until(() -> rollout().getWatch().getErrors() > 0);
        long startedMillis = cluster.control().tasks("shop_api").stream()
                .mapToLong(view -> view.getTask().getStatus().getRunningClockMillis()).max().orElseThrow();
        cluster.awaitLeader().kill();

        CliResult result = deployment.await(TIMEOUT);
        assertThat(result.exitCode()).as(result.toString()).isEqualTo(ROLLED_BACK);
        assertThat(result.err())
                .containsPattern("shop_api: revision \\d failed \\d+ of \\d+ requests through shop_nginx");
        Duration untilRollback = Duration.ofMillis(rollout().getStartedClockMillis() - startedMillis);
        System.out.println("The rollback began after " + untilRollback + ": " + result.err());
        assertThat(untilRollback).isPositive().isLessThan(Duration.ofMinutes(1));
        awaiting("the good release serves").until(this::serves);
        assertThat(mure.run("service", "history", "shop_nginx").succeeded()).contains("stable")
                .doesNotContain("failed");
    }

    private void keepGoodReleaseWhileDatabaseRestarts(PacedLoad load) {
        deploy("2").await(TIMEOUT).succeeded();
        long failed = load.failed();
        mure.run("service", "scale", "--detach", "shop_redis=0").succeeded();
        awaiting("the watch has seen the outage, or has ended").atMost(TIMEOUT).until(this::rollout,
                update -> !update.hasWatch() || update.getWatch().getDependencyDownMillis() >= OUTAGE.toMillis());
        mure.run("service", "scale", "shop_redis=1").succeeded();
        assertThat(load.failed()).isGreaterThan(failed);

        awaiting("a verdict").atMost(TIMEOUT).until(() -> !rollout().hasWatch());
        assertThat(rollout().getVerdict().getOutcome()).as(rollout().toString())
                .isEqualTo(TrafficVerdict.Outcome.PASSED);
    }

    private void keepGoodReleaseThatListensLate(PacedLoad load) throws IOException {
        Files.writeString(file(), STACK.replace("\"app:counter\"", "--preload, \"app:slow_counter()\"")
                .replace("{interval: 1s, start_period: 10m}", "{disable: true}")
                .replace("{health-http: /healthz}", "{}"));
        long failed = load.failed();

        deploy("3").await(TIMEOUT).succeeded();

        assertThat(load.failed() - failed).isGreaterThan(OUTAGE.toSeconds() * REQUESTS_PER_SECOND / 2);
        assertThat(serves()).as("the deployment has waited for the release").isTrue();
        assertThat(rollout().getWatch().getBadIntervals()).as(rollout().toString()).isZero();
    }

    private RunningCli deploy(String release) {
        return mure.with("RELEASE", release)
                .start("stack", "deploy", "--resolve-image", "never", "-c", file().toString(), "shop");
    }

    private Path file() {
        return cluster.directory().resolve("stack.yml");
    }

    private Rollout rollout() {
        return cluster.control().service("shop_api").getRollout();
    }

    private boolean serves() {
        return HOSTS.httpStatus("a1", cluster.httpPort(), "shop.test") == 200;
    }
}
