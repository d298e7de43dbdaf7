package dev.mure.it.services;

import static dev.mure.lab.ClusterHarness.CONVERGENCE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs members whose role and health are files in their containers. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("ci")
@Tag("runtimes")
class PrimaryIT {

    private static final EngineHosts HOSTS = new EngineHosts("a1");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 1), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();
    private final ObservedService db = new ObservedService(cluster, "db");

    @Test
    void anUpdateTakesAKeptTaskFirstAndThePrimaryLast() {
        HostImages.createImagesForManual(HOSTS.engine("a1").api());
        mure.run("service", "create", "--name", "db", "--no-resolve-image", "--replicas", "3", "--health-cmd",
                "! cat /sick", "--health-interval", "1s", "--health-retries", "2", "--stop-grace-period", "0s",
                "--update-monitor", "1s", "busybox", "httpd", "-f").succeeded();

        mure.run("service", "update", "--primary-cmd", "test -e /leads", "--unhealthy-action", "keep", "db")
                .succeeded();
        anUpdateWaitsUntilAMemberLeads();
        List<String> members = db.runningTasks(2).stream().map(Task::getId).toList();

        exec(2, ": >/leads");
        awaitLine("db.2", "(primary)");
        makeSick(3);
        assertThat(mure.run("explain", "db").out()).contains("kept running without traffic", "no quorum");

        MureProcess agent = cluster.agent("a1");
        agent.kill();
        agent.start();
        await().atMost(CONVERGENCE_TIMEOUT).until(() -> mure.run("exec", "db.3", "rm", "/sick").exitCode() == 0);
        await().atMost(CONVERGENCE_TIMEOUT).until(() -> mure.run("service", "ls").succeeded().contains("3/3"));
        assertThat(db.runningTasks(2)).map(Task::getId).hasSameElementsAs(members);

        makeSick(3);
        assertThat(mure.run("service", "update", "--plan", "--force", "db").succeeded())
                .containsSubsequence("db.3", "db.1", "db.2 (primary)");
        exec(1, ": >/leads");
        exec(2, "rm /leads");
        mure.run("service", "update", "--force", "db").succeeded();

        assertThat(db.runningTasks(3).stream()
                .sorted(Comparator.comparingLong(task -> task.getStatus().getRunningClockMillis())))
                .map(Task::getSlot).containsExactly(3, 2, 1);
    }

    private void anUpdateWaitsUntilAMemberLeads() {
        CliResult update = mure.run("service", "update", "--force", "db");
        assertThat(update.exitCode()).as("%s", update).isEqualTo(10);
        assertThat(update.err()).contains("primary-cmd succeeds in no task");
        assertThat(db.runningTasks(1)).hasSize(3);
        assertThat(mure.run("explain", "db").out()).contains("primary-cmd succeeds in none of them",
                "mure rollout resume db");

        exec(1, ": >/leads");
        db.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    private void makeSick(int slot) {
        exec(slot, "echo no quorum >/sick");
        awaitLine("db." + slot, "unhealthy");
    }

    private void exec(int slot, String line) {
        mure.run("exec", "db." + slot, "sh", "-c", line).succeeded();
    }

    private void awaitLine(String task, String text) {
        await().atMost(CONVERGENCE_TIMEOUT).until(() -> mure.run("service", "ps", "db").succeeded().lines()
                .anyMatch(line -> line.contains(task) && line.contains(text)));
    }
}
