package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests updating a secret while the leader is killed, and that the secret is readable in its containers and nowhere
 * else.
 */
@Tag("long")
@Tag("security")
class SecretsIT {

    private static final String SECRET_PREFIX = "planted-7f3a-";
    private static final String FIRST_SECRET = SECRET_PREFIX + "one";
    private static final String SECOND_SECRET = SECRET_PREFIX + "two";

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(3, 1), () -> ENGINE.get().socket());

    @TempDir
    Path directory;

    @Test
    void containersGetEachVersionAndNoneReachesDisk() throws IOException, InterruptedException {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        ObservedService web = new ObservedService(cluster, "web");
        mure.withInput(FIRST_SECRET).run("secret", "create", "db", "-").succeeded();
        mure.withInput("listen=80").run("config", "create", "site", "-").succeeded();
        mure.run("service", "create", "--name", "web", "--replicas", "3", "--update-monitor", "1s", "--secret", "db",
                "--secret", "source=db,env=PASSWORD", "--config", "source=site,target=/etc/site", "redis:3.0.6")
                .succeeded();
        assertContainersHave(FIRST_SECRET);

        RunningCli update = mure.withInput(SECOND_SECRET).start("secret", "update", "db", "-");
        web.awaitTask("the first task with the new secret",
                task -> task.getRevision() == 2 && ObservedService.isRunning(task));
        ManagerNode killed = cluster.awaitLeader();
        killed.process().kill();
        CliResult updated = update.await(Duration.ofMinutes(2));
        assertThat(updated.exitCode()).as("%s", updated).isZero();
        killed.process().start();
        assertContainersHave(SECOND_SECRET);

        CliResult inUse = mure.run("secret", "rm", "db");
        assertThat(inUse.err()).contains("secret 'db' is in use by the following service: web");
        mure.run("service", "rollback", "web").succeeded();
        assertContainersHave(FIRST_SECRET);

        Path backup = directory.resolve("backup");
        Path passphrase = Files.writeString(directory.resolve("passphrase"), "long enough");
        mure.run("swarm", "backup", "--passphrase-file", passphrase.toString(), backup.toString()).succeeded();
        String output =
                mure.run("secret", "inspect", "db").succeeded() + mure.run("service", "inspect", "web").succeeded()
                        + mure.run("service", "ps", "web").succeeded();
        assertThat(output).contains("\"SecretName\": \"db\"").doesNotContain(SECRET_PREFIX);
        // Covers the data directories and logs of managers and agents, and the engine's data and API call log.
        assertThat(filesContainingSecret(cluster.managers().getFirst().dataDir().resolve("..").normalize(),
                ENGINE.get().socket().resolve("..").normalize(),
                directory)).isEmpty();

        mure.run("service", "rm", "web").succeeded();
        await("no container is left").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> assertThat(containers()).isEmpty());
        mure.run("secret", "rm", "db").succeeded();
        Path tmpfsPath =
                Path.of("/run/mure-files",
                        mure.run("node", "inspect", "--format", "{{.ID}}", "a1").succeeded().strip());
        assertThat(tmpfsPath).isDirectory();
        cluster.agents().forEach(MureProcess::terminate);
        assertThat(tmpfsPath).as("the agent's mounts").doesNotExist();
    }

    private static void assertContainersHave(String secret) {
        List<EngineContainer> running = containers().stream().filter(EngineContainer::isRunning).toList();
        assertThat(running).hasSize(3).allSatisfy(container -> {
            assertThat(ENGINE.get().api().readFile(container.id(), "/run/secrets/db")).isEqualTo(secret);
            assertThat(ENGINE.get().api().readFile(container.id(), "/etc/site")).isEqualTo("listen=80");
        });
    }

    private static List<EngineContainer> containers() {
        return ENGINE.get().api().containers(EngineContainer.TASK_LABEL);
    }

    /** Returns the files that contain a secret. */
    private static List<String> filesContainingSecret(Path... directories) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("grep", "-rlF", "--devices=skip", SECRET_PREFIX));
        for (Path searched : directories) {
            assertThat(searched).isNotEmptyDirectory();
            command.add(searched.toString());
        }
        Process grep = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        String found = new String(grep.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        grep.waitFor();
        return found.lines().toList();
    }
}
