package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.internal.TestDirectory;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a backup restores the cluster after all managers and their data directories are lost, and that running
 * tasks keep running.
 */
@Tag("long")
@Tag("raft")
class BackupIT {

    private static final int FAILURE = 1;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 2));

    @TempDir
    Path dir;

    @Test
    void restoresABackupTakenMidRolloutWithoutStoppingItsTasks() {
        ClusterHarness cluster = ensureThreeManagers();
        ObservedService kept = startService(cluster, "kept", 3);
        ObservedService undone = startService(cluster, "undone", 1);
        ObservedService rolled = startService(cluster, "rolled", 4);
        Map<String, SortedSet<Long>> keptProcesses = kept.processes();
        String token = cluster.reader().joinToken(CertificateRole.CERTIFICATE_ROLE_MANAGER);
        Cluster before = cluster.reader().cluster().getCluster();

        cluster.control().update("rolled", spec -> Specs.withDelay(Specs.withImage(spec, "redis:3.0.7"), 500));
        rolled.awaitTask("the first slot is updated",
                task -> task.getRevision() == 2 && ObservedService.isRunning(task));
        Path file = dir.resolve("backup");
        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "meanwhile")) {
            assertThat(cluster.cli(cluster.follower().host()).run("swarm", "backup", "--plaintext", file.toString())
                    .succeeded())
                    .startsWith("Saved the state at index ");
            writes.assertNoneLost();
        }
        for (ManagerNode manager : cluster.managers()) {
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> ScrapedMetrics.of(manager).value("mure_cluster_backup_timestamp_seconds") > 0);
        }
        assertThat(permissions(file)).isEqualTo("rw-------");
        assertThat(dir).isDirectoryNotContaining(path -> !path.equals(file));

        // Changes made after the backup.
        rolled.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        Set<String> lateTasks = ids(startService(cluster, "late", 1).tasks());
        Set<String> stopped = ids(undone.tasks());
        cluster.control().remove("undone");
        awaitExited(cluster, stopped);

        ManagerNode first = cluster.managers().getFirst();
        destroyAllManagers(cluster);
        ManagerNode restored = cluster.withFlags(first);
        assertThat(restore(cluster, restored, file, "--check").succeeded()).contains("Cluster:    " + before.getId(),
                "The backup is intact.");
        assertThat(restore(cluster, restored, file).succeeded()).contains("Restored as manager ");
        CliResult secondRestore = restore(cluster, restored, file);
        assertThat(secondRestore.exitCode()).as("%s", secondRestore).isEqualTo(FAILURE);
        assertThat(secondRestore.err()).contains("is not empty").hasLineCount(1);
        restored.process().start();
        cluster.awaitReady();

        assertThat(kept.processes()).as("processes that should be unaffected").isEqualTo(keptProcesses);
        Cluster after = cluster.reader().cluster().getCluster();
        assertThat(after.getId()).isEqualTo(before.getId());
        assertThat(after.getEpoch()).isGreaterThan(before.getEpoch());
        assertThat(restored.process().log()).as("a restore is no loss").doesNotContain("History was lost");
        assertThat(cluster.reader().joinToken(CertificateRole.CERTIFICATE_ROLE_MANAGER)).isEqualTo(token);
        assertThat(cluster.control().services()).extracting(service -> service.getSpec().getName())
                .doesNotContain("late");
        awaitExited(cluster, lateTasks);
        undone.awaitRunning(1, 1);
        rolled.awaitRunning(2, 4);
        rolled.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        ObservedService.assertProcessesMatchState(cluster);
        assertThat(kept.processes()).as("processes that should be unaffected").isEqualTo(keptProcesses);

        ensureThreeManagers();
        assertThat(cluster.cli().run("swarm", "status").succeeded())
                .contains("3 of 3 managers online, 2 needed: 1 more may fail");
        cluster.control().update("kept", spec -> Specs.withImage(spec, "redis:3.0.7"));
        kept.awaitRunning(2, 3);
        for (String service : List.of("kept", "undone", "rolled")) {
            cluster.control().remove(service);
        }
    }

    @Test
    void aBackupWithoutAPassphraseIsReportedUntilOneIsTypedInATerminal() throws IOException {
        MureCli mure = ensureThreeManagers().cli();
        mure.withInput("hunter2").run("secret", "create", "typed", "-").succeeded();
        Path file = dir.resolve("backup");

        assertThat(mure.run("swarm", "backup", file.toString()).exitCode()).isEqualTo(FAILURE);
        assertThat(file).doesNotExist();
        assertThat(mure.run("explain").out()).contains("'mure swarm backup' had no passphrase");

        mure.type("printf 'correct horse\\ncorrect horse\\n' | script -qec 'mure swarm backup " + file + "' /dev/null")
                .succeeded();
        assertThat(mure.run("explain").out()).doesNotContain("passphrase");
        Path passphrase = Files.writeString(dir.resolve("passphrase"), "correct horse\n");
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).doesNotContain("hunter2");
        mure.run("manager", "restore", "--check", "--passphrase-file", passphrase.toString(), file.toString())
                .succeeded();
    }

    @Test
    void restoresAnEncryptedBackupOnANewManagerAndRedirectsAgents() throws IOException {
        ClusterHarness cluster = ensureThreeManagers();
        ObservedService service = startService(cluster, "moved", 2);
        Map<String, SortedSet<Long>> processes = service.processes();
        Path passphrase = Files.writeString(dir.resolve("passphrase"), "correct horse battery\n");
        Path wrongPassphrase = Files.writeString(dir.resolve("wrong"), "correct horse buttery\n");
        Path file = dir.resolve("backup");
        CliResult backup = cluster.cli().run("swarm", "backup", "--passphrase-file", passphrase.toString(),
                file.toString());
        assertThat(backup.succeeded()).startsWith("Saved the state at index ");
        assertThat(backup.err()).isEmpty();

        destroyAllManagers(cluster);
        ManagerNode newManager = cluster.addManager();
        CliResult rejected = restore(cluster, newManager, file, "--passphrase-file", wrongPassphrase.toString());
        assertThat(rejected.exitCode()).as("%s", rejected).isEqualTo(FAILURE);
        assertThat(rejected.err()).contains("the passphrase is wrong").hasLineCount(1);
        assertThat(newManager.dataDir()).isEmptyDirectory();
        restore(cluster, newManager, file, "--passphrase-file", passphrase.toString()).succeeded();
        newManager.process().start();
        cluster.awaitLeader();
        for (MureProcess agent : cluster.agents()) {
            agent.kill();
            cluster.withJoinTarget(agent, newManager).start();
        }
        cluster.awaitReady();

        assertThat(service.processes()).as("processes that should be unaffected").isEqualTo(processes);
        cluster.control().update("moved", spec -> Specs.withImage(spec, "redis:3.0.7"));
        service.awaitRunning(2, 2);
        cluster.control().remove("moved");
    }

    private static ClusterHarness ensureThreeManagers() {
        ClusterHarness cluster = SHARED.get();
        while (cluster.managers().size() < 3) {
            cluster.addManager("--join", cluster.managers().getFirst().address()).process().start();
        }
        cluster.awaitReady();
        return cluster;
    }

    private static ObservedService startService(ClusterHarness cluster, String name, int replicas) {
        ObservedService service = new ObservedService(cluster, name);
        cluster.control().create(Specs.service(name, "redis:3.0.6", replicas));
        service.awaitRunning(1, replicas);
        return service;
    }

    private static void destroyAllManagers(ClusterHarness cluster) {
        for (ManagerNode manager : cluster.managers()) {
            manager.process().kill();
            cluster.untrack(manager);
            TestDirectory.delete(manager.dataDir());
        }
    }

    private static void awaitExited(ClusterHarness cluster, Set<String> tasks) {
        await("the processes of " + tasks + " end").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(cluster.taskProcesses().keySet()).doesNotContainAnyElementsOf(tasks));
    }

    private static Set<String> ids(List<Task> tasks) {
        return tasks.stream().map(Task::getId).collect(Collectors.toSet());
    }

    private static CliResult restore(ClusterHarness cluster, ManagerNode manager, Path file, String... flags) {
        List<String> command = new ArrayList<>(List.of("manager", "restore", file.toString(), "--data-dir",
                manager.dataDir().toString(), "--raft-port", Integer.toString(manager.raftPort())));
        command.addAll(List.of(flags));
        return cluster.cli().run(command.toArray(String[]::new));
    }

    private static String permissions(Path file) {
        try {
            return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
