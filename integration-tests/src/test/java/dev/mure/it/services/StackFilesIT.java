package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deploys realistic stack files with the Docker CLI, and stacks with a migration or an upgrade with the Mure CLI. */
@Tag("long")
@Tag("services")
class StackFilesIT {

    private static final Path FILES = Path.of("src/test/resources/stacks").toAbsolutePath();
    private static final String[] DEPLOY = {"stack", "deploy", "--resolve-image", "never", "-c", "-", "mg"};

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    @ParameterizedTest
    @ValueSource(strings = {

        "proxy", "blog", "monitoring", "logs", "secrets", "cron", "search", "spread", "mail", "worker"})
    void runsAndIsUnchangedByARedeploy(String name) {
        ClusterHarness cluster = SHARED.get();
        MureCli docker = cluster.cli()
                .with("DOCKER_HOST", "unix://" + cluster.awaitLeader().dataDir().resolve("docker.sock"));
        String deploy = "docker stack deploy -c " + FILES.resolve(name + ".yml") + " " + name;
        docker.type(deploy).succeeded();
        await("all its tasks run").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> assertThat(
                docker.type("docker stack services --format {{.Replicas}} " + name).succeeded().lines())
                .as(() -> docker.type("docker stack ps --no-trunc " + name).out())
                .isNotEmpty().allMatch(replicas -> replicas.matches("(\\d+)/\\1.*")));

        String tasks = docker.type("docker stack ps --quiet " + name).out();
        docker.type(deploy).succeeded();
        assertThat(docker.type("docker stack ps --quiet " + name).out()).isEqualTo(tasks);
        assertUnchanged(docker, FILES.resolve(name + ".yml").toString(), name);
        assertUnchanged(docker.withInput(docker.run("stack", "export", name).succeeded()), "-", name);

        docker.type("docker stack rm " + name).succeeded();
        assertThat(docker.type("docker stack ls --format {{.Name}}").succeeded()).doesNotContain(name);
    }

    @Test
    void failedMigrationKeepsItsLogAndARunningOneBlocksTheNextDeploy() {
        HostImages.createBusybox(ENGINE.get().api());
        MureCli mure = SHARED.get().cli();
        MureCli failing = migration(mure, "echo the cause; /bin/busybox seq 60; exit 1");

        CliResult failed = failing.run(DEPLOY);
        assertThat(failed.exitCode()).as(failed.toString()).isEqualTo(11);
        assertThat(failed.err()).contains("'mure service logs mg_migrate'").doesNotContain("the cause");
        assertThat(mure.run("service", "logs", "mg_migrate").succeeded()).contains("the cause");
        assertThat(mure.run("explain").out()).contains("mg_migrate.1", "mure service logs mg_migrate");

        RunningCli first = migration(mure, "echo started; trap exit TERM; /bin/busybox sleep 600 & wait").start(DEPLOY);
        await("the migration runs").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> mure.run("service", "logs", "mg_migrate").out().contains("started"));
        RunningCli second = migration(mure, "true").start(DEPLOY);
        await("the second deployment says that it waits").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> second.output().contains("waits for its current run to finish"));
        assertThat(first.await(ClusterHarness.CONVERGENCE_TIMEOUT).err()).contains("was changed concurrently");

        mure.run("service", "rm", "mg_migrate").succeeded();
        CliResult secondResult = second.await(ClusterHarness.CONVERGENCE_TIMEOUT);
        assertThat(secondResult.succeeded()).endsWith("Stack mg is deployed\n");
        assertThat(secondResult.err())
                .containsOnlyOnce("the deployment waits for it: 'mure service rm mg_migrate' stops it");
        mure.run("stack", "rm", "mg").succeeded();
    }

    @Test
    void aTypoDoesNotDowngradeTheDatabase() {
        HostImages.createBusybox(ENGINE.get().api());
        HostImages.createWebServer(ENGINE.get().api());
        MureCli mure = SHARED.get().cli();
        String stays = "service up_db stays on httpd:2";
        String returns = "service up_db returns to an earlier image (httpd:1)";
        deployDatabase(mure, 1, "sleep").succeeded();

        CliResult typo = deployDatabase(mure, 2, "slepe");

        assertThat(typo.exitCode()).as(typo.toString()).isEqualTo(11);
        assertThat(typo.err()).containsOnlyOnce(stays);
        assertThat(mure.run("stack", "history", "up").succeeded()).contains("failed, kept up_db");
        assertThat(mure.run("explain", "up").out()).contains(stays);
        assertThat(mure.run("stack", "rollback", "up").succeeded()).contains("nothing changes");
        assertThat(mure.run("stack", "rollback", "--to", "1", "--plan", "up").err()).contains(returns);
        assertThat(mure.run("stack", "services", "up").succeeded()).contains("httpd:2");

        CliResult downgrade = mure.run("stack", "rollback", "--to", "1", "up");

        assertThat(downgrade.exitCode()).as(downgrade.toString()).isEqualTo(12);
        assertThat(downgrade.err()).contains(returns, "deploy forward to httpd:2").doesNotContain("retries");
        deployDatabase(mure, 2, "sleep").succeeded();
        mure.run("stack", "rm", "up").succeeded();
    }

    /** Deploys a stand-in for a database, which refuses the data of its next version, and a client. */
    private static CliResult deployDatabase(MureCli mure, int version, String clientCommand) {
        return mure
                .withInput("""
                services:
                  db:
                    image: httpd:%d
                    command: [/bin/busybox, sh, -c, "[ ! -e /data/%d ] && : >/data/%d && exec /bin/busybox sleep 3600"]
                    volumes: ["data:/data"]
                    network_mode: host
                    stop_signal: SIGKILL
                    deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1m}}
                  app:
                    image: bb:1
                    command: [/bin/busybox, %s, "3600"]
                    network_mode: host
                    stop_signal: SIGKILL
                    depends_on: [db]
                    deploy: {update_config: {monitor: %s}, rollback_config: {monitor: 1s}}
                volumes: {data: {}}
                """.formatted(version, version + 1, version, clientCommand,
                        clientCommand.equals("sleep") ? "1s" : "1m"))
                .run("stack", "deploy", "--resolve-image", "never", "-c", "-", "up");
    }

    private static MureCli migration(MureCli mure, String script) {
        return mure.withInput("""
                services:
                  migrate: {image: "bb:1", command: [/bin/busybox, sh, -c, "%s"], network_mode: host}
                  app:
                    image: bb:1
                    network_mode: host
                    depends_on: {migrate: {condition: service_completed_successfully}}
                    deploy: {update_config: {monitor: 1s}}
                """.formatted(script));
    }

    /** Asserts that switching to {@code mure stack deploy} would restart nothing. */
    private static void assertUnchanged(MureCli mure, String file, String stack) {
        assertThat(mure.run("stack", "deploy", "--plan", "--resolve-image", "changed", "-c", file, stack).succeeded()
                .lines().filter(line -> !line.startsWith("Plan token: ")))
                .isNotEmpty().allMatch(line -> line.startsWith("unchanged"));
    }
}
