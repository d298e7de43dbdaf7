package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.features.FeatureLevel;
import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.NodeSnapshot;
import dev.mure.testkit.FailureLogs;
import dev.mure.v1.RolloutState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/** Reverts managers to older copies of their directories, so that the cluster loses acknowledged writes. */
@Tag("raft")
class LostHistoryIT {

    private static final int SNAPSHOT_ENTRIES = 100;
    private static final String OLD_IMAGE = "redis:3.0.6";
    private static final String NEW_IMAGE = "redis:3.0.7";

    private ClusterHarness cluster;
    private ObservedService app;
    private ManagerNode m1;
    private ManagerNode m2;
    private ManagerNode m3;

    @BeforeEach
    void startCluster() {
        cluster = ClusterHarness.start(ClusterShape.of(3, 1).withSnapshotEntries(SNAPSHOT_ENTRIES),
                new AgentRuntime.Processes());
        TestImages.addTo(cluster);
        m1 = cluster.manager("m1");
        m2 = cluster.manager("m2");
        m3 = cluster.manager("m3");
        app = new ObservedService(cluster, "app");
        cluster.control().create(Specs.withMonitor(Specs.service("app", OLD_IMAGE, 1), 100));
        app.awaitRunning(1, 1);
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @RegisterExtension
    final TestExecutionExceptionHandler attachLogs = (context, failure) -> {
        FailureLogs.attach(new LocalCluster(cluster), context, failure);
        throw failure;
    };

    @Test
    @Tag("long")
    void aLossStaysKnownWhateverIsWrittenUntilItIsAccepted() throws IOException {
        Map<String, SortedSet<Long>> running = loseWritesThatOnlyM1Has();
        awaitOutput(m2, List.of("explain"), "history was lost", "a1", "no manager is known to have the lost changes");
        // Enough to pass the agent's index, and to make the leader send m1 a snapshot.
        for (int i = 0; i < 2 * SNAPSHOT_ENTRIES + 20; i++) {
            m2.control().create(Specs.service("filler" + i, OLD_IMAGE, 0));
        }
        m1.process().start();

        awaitOutput(m2, List.of("explain"), "m1 has the newest state", "mure manager recover", "accept-loss --plan");
        awaitOutput(m3, List.of("swarm", "status"), "2 of 3 managers online", "History: lost: a1, m1", "Diverged");
        awaitOutput(m1, List.of("explain"), "this manager has committed changes that");
        assertThat(run(m2, "events", "--since", "1h", "--until", "0s")).contains("problem.new=history-lost");
        assertThat(ScrapedMetrics.of(m2).value("mure_diverged_nodes")).isEqualTo(2);
        assertThat(run(m1, "service", "ls", "--stale")).contains("new").doesNotContain("filler");
        assertThat(cluster.cli(m1.host()).run("swarm", "accept-loss").err()).contains("run the command on m");
        assertThat(run(m2, "node", "ls")).containsPattern("a1 +Ready .*held");
        assertThat(run(m3, "swarm", "accept-loss", "--plan"))
                .containsPattern("app.1 +a1 +redis:3.0.7 +be replaced, with redis:3.0.6")
                .containsPattern("new.1 +a1 +redis:3.0.6 +stop")
                .contains("join again: m1");
        assertThat(cluster.taskProcesses()).isEqualTo(running);

        assertThat(run(m3, "swarm", "accept-loss")).contains("The loss is accepted.");

        assertLossIsAccepted(running);
        assertThat(run(m1, "service", "ls", "--stale")).contains("filler");
        assertThat(m2.reader().cluster().getCluster().getFeatureLevel()).isEqualTo(FeatureLevel.MINIMUM);
    }

    @Test
    @Tag("long")
    void aNodeIsHeldOnlyWhileItCallsAndAcceptingRestoresTheQuorum() throws IOException {
        Map<String, SortedSet<Long>> running = loseWritesThatOnlyM1Has();
        awaitOutput(m2, List.of("node", "ls"), "held");

        cluster.agent("a1").pause();
        awaitOutput(m2, List.of("node", "ls"), "Down");
        assertThat(run(m2, "swarm", "accept-loss", "--plan")).contains("not reported their tasks: a1");
        cluster.agent("a1").resume();
        awaitOutput(m2, List.of("node", "ls"), "held");

        m3.kill();
        m1.process().start();
        awaitOutput(m2, List.of("swarm", "status"), "1 of 3 managers online", "Diverged", "Leader:  none");
        awaitOutput(m1, List.of("explain"), "none is known to have the newest state", "m2 is at index");
        awaitOutput(m2, List.of("swarm", "accept-loss", "--plan"), "new.1", "join again: m1");

        assertThat(run(m2, "swarm", "accept-loss")).contains("The loss is accepted.");

        m2.control().create(Specs.service("later", OLD_IMAGE, 0));
        m3.process().start();
        assertLossIsAccepted(running);
    }

    @Test
    @Tag("long")
    void managersOfThreeAgesAreRecoveredFromTheNewest() {
        NodeSnapshot oldest = snapshot(m1);
        cluster.control().create(Specs.service("e1", OLD_IMAGE, 0));
        NodeSnapshot older = snapshot(m2);
        Map<String, SortedSet<Long>> running = writeWhatWillBeLost();
        NodeSnapshot newest = snapshot(m3);
        cluster.control().create(Specs.service("e3", OLD_IMAGE, 0));
        cluster.managers().forEach(ManagerNode::kill);
        List.of(oldest, older, newest).forEach(cluster::restore);
        m1.process().start();
        m2.process().start();
        awaitOutput(m1, List.of("explain"), "history was lost", "a1");
        m3.process().start();
        awaitOutput(m1, List.of("explain"), "m3 has the newest state");

        m3.process().terminate();
        String[] recover = {"manager", "recover", "--data-dir", m3.dataDir().toString(), "--force-new-cluster"};
        assertThat(cluster.cli().run(recover).err()).contains("stop all other managers first");
        for (ManagerNode other : List.of(m1, m2)) {
            other.kill();
            cluster.untrack(other);
        }
        cluster.cli().run(recover).succeeded();
        m3.process().start();

        awaitOutput(m3, List.of("explain"), "no problems found");
        m3.control().create(Specs.service("later", OLD_IMAGE, 1));
        new ObservedService(cluster, "later").awaitRunning(1, 1);
        assertThat(cluster.taskProcesses()).containsAllEntriesOf(running);
        assertThat(run(m3, "explain")).contains("no problems found");
        assertThat(m3.process().log()).as("a forced recovery is no loss").doesNotContain("History was lost");
    }

    /** m2 is down, m1 and m3 acknowledge writes, m3 is reverted, and m1 dies. Returns the tasks that run. */
    private Map<String, SortedSet<Long>> loseWritesThatOnlyM1Has() {
        NodeSnapshot old = snapshot(m3);
        m2.process().terminate();
        Map<String, SortedSet<Long>> running = writeWhatWillBeLost();
        m3.kill();
        m1.kill();
        cluster.restore(old);
        m2.process().start();
        m3.process().start();
        return running;
    }

    private Map<String, SortedSet<Long>> writeWhatWillBeLost() {
        cluster.control().create(Specs.service("new", OLD_IMAGE, 1));
        cluster.control().update("app", spec -> Specs.withImage(spec, NEW_IMAGE));
        new ObservedService(cluster, "new").awaitRunning(1, 1);
        app.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        app.awaitRunning(2, 1);
        return cluster.taskProcesses();
    }

    private NodeSnapshot snapshot(ManagerNode manager) {
        cluster.awaitReady();
        return cluster.snapshot(manager.name());
    }

    private void assertLossIsAccepted(Map<String, SortedSet<Long>> before) throws IOException {
        awaitOutput(m1, List.of("swarm", "status"), "3 of 3 managers online");
        await("the lost tasks stop").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(cluster.taskProcesses().keySet()).hasSize(1)
                        .doesNotContainAnyElementsOf(before.keySet()));
        app.awaitRunning(1, 1);
        awaitOutput(m1, List.of("explain"), "no problems found");
        try (Stream<Path> files = Files.list(m1.dataDir())) {
            assertThat(files.filter(file -> file.getFileName().toString().startsWith("raft-left-diverged-")))
                    .singleElement().satisfies(aside -> assertThat(aside.resolve("raft")).isNotEmptyDirectory());
        }
    }

    private String run(ManagerNode manager, String... arguments) {
        return cluster.cli(manager.host()).run(arguments).succeeded();
    }

    private void awaitOutput(ManagerNode manager, List<String> command, String... texts) {
        await(String.join(" ", command) + " at " + manager.name()).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(cluster.cli(manager.host()).run(command.toArray(String[]::new)).out())
                        .contains(texts));
    }
}
