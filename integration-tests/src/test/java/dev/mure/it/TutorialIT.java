package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.golden.DockerTable;
import dev.mure.it.golden.GoldenText;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.v1.Task;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Follows Docker's rolling update tutorial and the pages before and after it step by step, comparing with the
 * tutorial's output.
 */
@Tag("long")
@Tag("services")
@Order(SharedCluster.POOLED_ORDER)
class TutorialIT {

    private static final Duration UPDATE_TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    /** One node is both a manager and an agent, as on the tutorial's hosts. */
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    /** A shell on a host that runs a manager. */
    private final MureCli mure = SHARED.get().cli(SHARED.get().manager("m1").host());

    @Test
    void appliesRollingUpdatesToAService() {
        ClusterHarness cluster = SHARED.get();
        listNodes();
        createService();
        List<Task> before = new ObservedService(cluster, "redis").tasks();
        updateService();
        new ObservedService(cluster, "redis").assertEachSlotReplacedOnce(before, 2);
        pauseOnFailureAndResume();
        scaleService();
        removeService();
    }

    private void listNodes() {
        String nodes = mure.run("node", "ls").succeeded();
        golden("node-ls").assertMatchesTable(nodes);
        assertThat(DockerTable.parse(nodes).column("MANAGER STATUS")).containsOnlyOnce("Leader");
    }

    private void createService() {
        String created = mure.run("service", "create", "--replicas", "3", "--name", "redis", "--update-delay", "10s",
                "redis:3.0.6").succeeded();
        List<String> lines = created.lines().toList();
        assertThat(lines.getFirst()).matches("[0-9a-z]{25}");
        assertThat(lines.getLast()).isEqualTo("verify: Service " + lines.getFirst() + " converged");
        golden("inspect-created").assertMatches(inspect());
        golden("ps-created").assertMatchesTable(ps());
        golden("ls").assertMatchesTable(mure.run("service", "ls").succeeded());
        ObservedService.assertProcessesMatchState(SHARED.get());
        assertThat(DockerTable.parse(ps()).column("NODE")).as("spread").doesNotHaveDuplicates();
    }

    private void updateService() {
        RunningCli update = mure.start("service", "update", "--image", "redis:3.0.7", "redis");
        await("some tasks run the new image and some the old").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> assertThat(runningImages()).contains("redis:3.0.6", "redis:3.0.7"));
        golden("inspect-updating").assertMatches(inspect());
        CliResult result = update.await(UPDATE_TIMEOUT);
        List<String> lines = result.succeeded().lines().toList();
        assertThat(lines.getFirst()).isEqualTo("redis");
        assertThat(lines.getLast()).isEqualTo("verify: Service redis converged");
        assertThat(result.took()).as("an update with two delays of ten seconds").isGreaterThan(Duration.ofSeconds(20));
        golden("inspect-completed").assertMatches(inspect());
        golden("ps-stop-causes").assertMatchesTable(ps());
        ObservedService.assertProcessesMatchState(SHARED.get());
    }

    private void pauseOnFailureAndResume() {
        CliResult update =
                mure.run("service", "update", "--image", "redis:bad", "--update-delay", "1s", "redis");
        assertThat(update.exitCode()).as("exit code of %s", update).isEqualTo(10);
        assertThat(update.err().lines().findFirst().orElse("")).matches("service update paused: "
                + "update paused due to failure or early termination of task [0-9a-z]{25}");
        golden("inspect-paused").assertMatches(inspect());
        assertThat(DockerTable.parse(ps()).column("ERROR")).contains("\"task: non-zero exit (1)\"");
        assertThat(runningImages()).as("tasks protected by the pause").containsExactly("redis:3.0.7", "redis:3.0.7");

        SHARED.get().taskControl().repairBadImage();
        List<String> lines = mure.run("service", "update", "redis").succeeded().lines().toList();
        assertThat(lines.getFirst()).isEqualTo("redis");
        assertThat(lines.getLast()).isEqualTo("verify: Service redis converged");
        assertThat(inspect()).contains(" State:\t\tcompleted\n");
        assertThat(runningImages()).containsExactly("redis:bad", "redis:bad", "redis:bad");
    }

    private void scaleService() {
        assertThat(mure.run("service", "scale", "redis=5").succeeded().lines().toList())
                .startsWith("redis scaled to 5").endsWith("verify: Service redis converged");
        assertThat(DockerTable.parse(mure.run("service", "ls").succeeded()).column("REPLICAS")).containsExactly("5/5");
        mure.run("service", "scale", "redis=2").succeeded();
        assertThat(DockerTable.parse(mure.run("service", "ls").succeeded()).column("REPLICAS")).containsExactly("2/2");
        ObservedService.assertProcessesMatchState(SHARED.get());
    }

    private void removeService() {
        assertThat(mure.run("service", "rm", "redis").succeeded()).isEqualTo("redis\n");
        assertThat(DockerTable.parse(mure.run("service", "ls").succeeded()).rows()).isEmpty();
        await("all tasks are gone").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> {
                    assertThat(SHARED.get().taskProcesses()).isEmpty();
                    assertThat(SHARED.get().control().tasks()).isEmpty();
                });
    }

    private String inspect() {
        return mure.run("service", "inspect", "--pretty", "redis").succeeded();
    }

    private String ps() {
        return mure.run("service", "ps", "redis").succeeded();
    }

    private List<String> runningImages() {
        return DockerTable.parse(ps()).rows().stream()
                .filter(row -> row.get(4).equals("Running") && row.get(5).startsWith("Running "))
                .map(row -> row.get(2)).toList();
    }

    private static GoldenText golden(String name) {
        return GoldenText.load("tutorial/" + name + ".txt");
    }
}
