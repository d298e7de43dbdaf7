package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests autolock: managers must be unlocked after a restart. */
@Tag("long")
@Tag("security")
class AutolockIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private static final int FAILURE = 1;
    private static final int WRONG_USAGE = 125;
    private static final String LOCKED_MESSAGE =
            "Swarm is encrypted and needs to be unlocked before it can be used. Please use"
                    + " \"mure swarm unlock\" to unlock it.";

    @Test
    void restartedManagerWaitsForTheUnlockKey() throws IOException {
        ClusterHarness cluster = SHARED.get();
        assertThat(cluster.cli().run("swarm", "unlock-key").err()).contains("no unlock key is set");
        assertThat(cluster.cli(cluster.manager("m1").host()).withInput("MUREKEY-1-x\n").run("swarm", "unlock").err())
                .contains("swarm is not locked");
        String first = enableAutolock(cluster);
        assertThat(cluster.cli().run("swarm", "unlock-key", "-q").succeeded()).isEqualTo(first + "\n");

        ManagerNode locked = cluster.follower();
        locked.process().kill();
        locked.process().start();
        awaitLocked(cluster, locked);
        assertThat(cluster.cli().run("node", "ls").succeeded()).as("status reported by the other managers")
                .contains(locked.name());

        CliResult wrong = cluster.cli(locked.host()).withInput(wrongKey(first) + "\n").run("swarm", "unlock");
        assertThat(wrong.exitCode()).isEqualTo(FAILURE);
        assertThat(wrong.err()).contains("swarm could not be unlocked: invalid key provided");
        assertThat(cluster.cli(locked.host()).withInput("open sesame\n").run("swarm", "unlock").err())
                .contains("not an unlock key").doesNotContain("sesame");
        awaitLocked(cluster, locked);
        unlock(cluster, locked, first);
        cluster.cli(locked.host()).run("node", "ls").succeeded();
        cluster.awaitReady();
        verifyUnlockWithDockerCli(cluster, locked, first);

        String second = rotateKeyWhileOffline(cluster, locked, first);
        verifyFullRestartWithKey(cluster, second);
        disableAutolock(cluster);
    }

    private static void verifyUnlockWithDockerCli(ClusterHarness cluster, ManagerNode locked, String key) {
        if (!DockerEngine.isRequired() && !DockerEngine.hasClient()) {
            return;
        }
        locked.process().kill();
        locked.process().start();
        awaitLocked(cluster, locked);
        MureCli docker = cluster.cli().with("DOCKER_HOST", "unix://" + locked.dataDir().resolve("mure.sock"));
        assertThat(docker.type("docker service ls").err())
                .isEqualTo(
                        "Error response from daemon: " + LOCKED_MESSAGE.replace("mure swarm", "docker swarm") + "\n");
        assertThat(docker.type("docker info").out()).contains("Swarm: locked");
        assertThat(docker.withInput(wrongKey(key) + "\n").type("docker swarm unlock").err())
                .contains("swarm could not be unlocked: invalid key provided");
        docker.withInput(key + "\n").type("docker swarm unlock").succeeded();
        cluster.awaitReady();
        assertThat(docker.type("docker info").out()).contains("Swarm: active");
    }

    /**
     * Rotates the unlock key while a manager is down. That manager needs the old key once more, and the new key from
     * the following start on.
     */
    private static String rotateKeyWhileOffline(ClusterHarness cluster, ManagerNode offline, String oldKey)
            throws IOException {
        offline.process().terminate();
        CliResult rotation = cluster.cli().run("swarm", "unlock-key", "--rotate");
        assertThat(rotation.succeeded()).startsWith("Successfully rotated manager unlock key.\n\nTo unlock a swarm");
        String newKey = cluster.cli().run("swarm", "unlock-key", "-q").succeeded().strip();
        assertThat(newKey).isNotEqualTo(oldKey);

        offline.process().start();
        awaitLocked(cluster, offline);
        assertThat(cluster.cli(offline.host()).withInput(newKey).run("swarm", "unlock").err())
                .contains("a manager that was down when the key was rotated needs the previous key");
        unlock(cluster, offline, oldKey);
        cluster.awaitReady();
        for (ManagerNode manager : cluster.managers()) {
            await("the keys of " + manager.name() + " are locked with the new key")
                    .atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .pollInterval(Duration.ofMillis(200))
                    .until(() -> countLogLines(manager, "are locked with a new key") == 2);
        }
        return newKey;
    }

    private static void verifyFullRestartWithKey(ClusterHarness cluster, String key) throws IOException {
        Path file = Files.createTempFile("unlock", ".key");
        try {
            Files.writeString(file, key + "\n");
            cluster.managers().forEach(manager -> manager.process().kill());
            ManagerNode recovered = cluster.manager("m1");
            List<String> recoverCommand = List.of("manager", "recover", "--data-dir", recovered.dataDir().toString(),
                    "--raft-port", Integer.toString(recovered.raftPort()));
            CliResult withoutKey = cluster.cli().run(recoverCommand.toArray(String[]::new));
            assertThat(withoutKey.exitCode()).isEqualTo(FAILURE);
            assertThat(withoutKey.err()).contains("are locked: give the unlock key with --unlock-key-file");
            assertThat(
                    cluster.cli().with("MURE_UNLOCK_KEY", key).run(recoverCommand.toArray(String[]::new)).succeeded())
                    .contains("Nothing was changed.");
            for (ManagerNode manager : cluster.managers()) {
                cluster.withFlags(manager, "--unlock-key-file", file.toString()).process().start();
            }
            cluster.awaitReady();
        } finally {
            Files.delete(file);
        }
        ManagerNode missingKeyFile = cluster.manager("m2");
        missingKeyFile.process().kill();
        missingKeyFile.process().start();
        assertThat(missingKeyFile.process().awaitExit()).as("with a missing file").isEqualTo(WRONG_USAGE);
        assertThat(missingKeyFile.process().log()).contains("--unlock-key-file " + file + " can't be read");
        ManagerNode restarted = cluster.withFlags(missingKeyFile);
        restarted.process().start();
        awaitLocked(cluster, restarted);
        restarted.process().terminate();
        assertThat(restarted.process().awaitExit()).as("a planned stop while it is locked").isZero();
        restarted.process().start();
        awaitLocked(cluster, restarted);
        unlock(cluster, restarted, key);
        cluster.awaitReady();
    }

    private static void disableAutolock(ClusterHarness cluster) {
        assertThat(cluster.cli().run("swarm", "update", "--autolock=false").succeeded()).isEqualTo("Swarm updated.\n");
        for (ManagerNode manager : cluster.managers()) {
            await(manager.name() + " is not locked").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> Files.exists(manager.dataDir().resolve("data-keys.kek")));
        }
        cluster.managers().forEach(manager -> manager.process().kill());
        cluster.managers().forEach(manager -> cluster.withFlags(manager).process().start());
        cluster.awaitReady();
    }

    private static String enableAutolock(ClusterHarness cluster) {
        String text = cluster.cli().run("swarm", "update", "--autolock=true").succeeded();
        assertThat(text).startsWith("Swarm updated.\nTo unlock a swarm manager after it restarts, run the `mure swarm");
        for (ManagerNode manager : cluster.managers()) {
            await(manager.name() + " is locked").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> !Files.exists(manager.dataDir().resolve("data-keys.kek")));
        }
        return text.lines().map(String::strip).filter(line -> line.startsWith("MUREKEY-1-")).findFirst().orElseThrow();
    }

    private static void awaitLocked(ClusterHarness cluster, ManagerNode manager) {
        CommandWaits.awaiting(manager.name() + " reports that it is locked").untilAsserted(() -> {
            CliResult rejected = cluster.cli(manager.host()).run("node", "ls");
            assertThat(rejected.exitCode()).as("%s", rejected).isNotZero();
            assertThat(rejected.err()).isEqualTo("mure: " + LOCKED_MESSAGE + "\n");
        });
    }

    private static void unlock(ClusterHarness cluster, ManagerNode manager, String key) {
        assertThat(cluster.cli(manager.host()).withInput(key + "\n").run("swarm", "unlock").succeeded()).isEmpty();
    }

    private static long countLogLines(ManagerNode manager, String substring) {
        return manager.process().log().lines().filter(line -> line.contains(substring)).count();
    }

    private static String wrongKey(String key) {
        int first = "MUREKEY-1-".length();
        return key.substring(0, first) + (key.charAt(first) == 'A' ? 'B' : 'A') + key.substring(first + 1);
    }
}
