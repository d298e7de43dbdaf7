package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs some rows of the manager's {@code BadReleasesTest} on a real engine. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on its own host")
@Tag("long")
@Tag("services")
class BadReleasesIT {

    private static final int REQUESTS_PER_SECOND = 5;
    private static final int ROLLED_BACK = 11;
    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT.multipliedBy(2);

    private static final EngineHosts HOSTS = new EngineHosts("a1");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(3, 1),
            () -> HOSTS.start(DockerEngine.Trait.DEFAULT_BRIDGE), HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @BeforeAll
    static void createImages() {
        HostImages.createReleases(HOSTS.engine("a1").api());
    }

    @Test
    @Tag("ci")
    void oneReplicaWithAVolumeThatResponds500IsRolledBackAlthoughTheLeaderDies() {
        mure.run("service", "create", "--name", "one", "--domain", "one.test:80,tls=off", "--mount",
                "type=volume,source=one,target=/data", "--update-failure-action", "rollback", "app:good").succeeded();
        try (PacedLoad _ = load("one")) {
            RunningCli update = mure.start("service", "update", "--image", "app:500", "one");
            CommandWaits.awaiting("the leader has seen errors")
                    .until(() -> cluster.control().service("one").getRollout().getWatch().getErrors() > 0);
            ManagerNode leader = cluster.awaitLeader();
            leader.kill();

            CliResult result = update.await(TIMEOUT);

            leader.process().start();
            assertThat(result.exitCode()).as(result.toString()).isEqualTo(ROLLED_BACK);
            assertThat(result.err()).containsPattern("rolled back: revision 2 failed \\d+ of \\d+ requests");
        }
        assertServesTheGoodRelease("one");
    }

    @Test
    void replicasThatRefuseConnectionsNeverGetARequest() {
        mure.run("service", "create", "--name", "three", "--replicas", "3", "--domain", "three.test:80,tls=off",
                "--update-order", "start-first", "--update-failure-action", "rollback", "app:good").succeeded();
        try (PacedLoad load = load("three")) {
            CliResult result = mure.start("service", "update", "--image", "app:local", "--update-shares", "50%",
                    "--update-canary-wait", "10s", "--update-start-deadline", "10s", "--drain-period", "1s",
                    "--stop-grace-period", "1s", "three").await(TIMEOUT);

            assertThat(result.exitCode()).as(result.toString()).isEqualTo(ROLLED_BACK);
            assertThat(load.failed()).isZero();
        }
        assertServesTheGoodRelease("three");
    }

    @Test
    void aStackThatMovesToAnotherPortAndFailsThereIsRolledBackToItsOldPort() throws IOException {
        deploy("good", 80).succeeded();
        try (PacedLoad _ = load("shop")) {
            CliResult result = deploy("8080-500", 8080);

            assertThat(result.exitCode()).as(result.toString()).isEqualTo(ROLLED_BACK);
            assertThat(result.err()).containsPattern("shop_web: revision 2 failed \\d+ of \\d+ requests");
            assertThat(serves("shop")).isTrue();
        }
    }

    private CliResult deploy(String tag, int port) throws IOException {
        Path file = Files.writeString(cluster.directory().resolve("stack.yml"), """
                services:
                  web:
                    image: "app:%s"
                    deploy: {update_config: {failure_action: rollback}}
                    x-mure: {endpoint: {domains: ["shop.test:%d,tls=off"]}}
                """.formatted(tag, port));
        return mure.start("stack", "deploy", "--detach=false", "-c", file.toString(), "shop").await(TIMEOUT);
    }

    private PacedLoad load(String name) {
        CommandWaits.awaiting(name + " serves").until(() -> serves(name));
        return new PacedLoad(() -> serves(name), REQUESTS_PER_SECOND);
    }

    private boolean serves(String name) {
        return HOSTS.httpStatus("a1", cluster.httpPort(), name + ".test") == 200;
    }

    private void assertServesTheGoodRelease(String service) {
        assertThat(cluster.control().service(service).getRevision()).isEqualTo(1);
        assertThat(serves(service)).isTrue();
        assertThat(mure.run("service", "history", service).succeeded()).contains("rejected");
    }
}
