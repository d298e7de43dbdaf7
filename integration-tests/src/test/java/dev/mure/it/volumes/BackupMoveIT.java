package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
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
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Retires nodes one after the other, and checks that every snapshot follows. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs three engines")
@Tag("long")
@Tag("volumes")
class BackupMoveIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(3, 3));

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @Test
    void theOldestSnapshotSurvivesRepeatedMovesAndAKilledLeader() throws IOException {
        SHARED.engines().forEach(engine -> HostImages.createBusybox(engine.api()));
        run("node update --availability pause a2");
        run("node update --availability drain a3");
        run("service create --no-resolve-image --name db --update-monitor 1s --mount source=data,target=/data bb:1");
        run("volume update --backup-schedule @yearly --backup-max-pause 2m data");
        Path file = SHARED.engine("a1").volumePath("data").resolve("file");
        Files.writeString(file, "oldest");
        run("volume backup data");
        String oldest = snapshots().getFirst();
        Files.writeString(file, "current");
        byte[] ballast = new byte[64 << 20]; // Makes a copy last until the leader is killed.
        new Random(1).nextBytes(ballast);
        Files.write(file.resolveSibling("ballast"), ballast);
        run("node update --availability active a2");
        run("node update --availability pause a3");

        // The volume can only join its backups on a2, so a3 gets a new one.
        retire("a1");
        CommandWaits.awaiting("the backup is replaced").atMost(TIMEOUT)
                .until(() -> run("node update --availability drain --move-volumes --plan a3")
                        .contains("the backups of volume data: would move"));
        List<String> snapshots = snapshots();
        assertThat(snapshots).hasSize(2).endsWith(oldest);

        run("volume rm --outdated data");
        run("node update --availability active a1");
        retireWhileTheLeaderDies("a3");
        run("node update --availability active a3");
        retire("a2");
        assertThat(start("node rm --force a2").await(TIMEOUT).err()).isEmpty();

        assertThat(snapshots()).isEqualTo(snapshots);
        Path moved = SHARED.engine("a3").volumePath("data").resolve("file");
        assertThat(moved).hasContent("current");
        run("volume backup data");
        run("volume restore --snapshot " + oldest + " data");
        assertThat(moved).hasContent("oldest");
    }

    private void retireWhileTheLeaderDies(String node) {
        run("node update --availability drain " + node);
        assertThat(mure.run("explain", "--check", node).exitCode()).isEqualTo(1);
        ManagerNode leader = cluster.awaitLeader();
        RunningCli drain = start("node update --availability drain --move-volumes --wait " + node);
        CommandWaits.awaiting("the move has begun").until(() -> drain.output().contains("tasks have left"));
        leader.process().kill();
        assertRetired(node, drain);
        leader.process().start();
    }

    private void retire(String node) {
        assertRetired(node, start("node update --availability drain --move-volumes --wait " + node));
    }

    private void assertRetired(String node, RunningCli drain) {
        CliResult result = drain.await(TIMEOUT);
        result.succeeded();
        assertThat(result.err()).doesNotContain("still needed");
        run("explain --check " + node);
    }

    private List<String> snapshots() {
        return run("volume backups --quiet data").lines().toList();
    }

    private RunningCli start(String command) {
        return mure.start(command.split(" "));
    }

    private String run(String command) {
        return start(command).await(TIMEOUT).succeeded();
    }
}
