package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.node.CommandResult;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.Explanation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Alters the states of managers, and types the commands that {@code mure explain} then prints. */
@Tag("long")
@Tag("nodes")
class StatesDifferIT {

    /** A report takes two comparisons, and each may have to be retried on a busy host. */
    private static final Duration REPORT_TIMEOUT = Duration.ofMinutes(5);
    private static final String IMAGE = "redis:3.0.6";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 0).withSnapshotEntries(100));

    private final ClusterHarness cluster = SHARED.get();

    @BeforeEach
    void createTheService() {
        cluster.control().create(Specs.service("idle", IMAGE, 0));
    }

    @AfterEach
    void removeTheService() {
        cluster.control().remove("idle");
    }

    @Test
    void aLeaderInTheMinorityIsNamedAndReplaced() throws Exception {
        ManagerNode wrong = cluster.follower();
        alterState(wrong, "wrong:1");
        makeLeader(wrong);
        List<ManagerNode> others = othersThan(wrong);

        Explanation report = awaitReportOnAllManagers();

        assertThat(report.getSummary()).contains(wrong.name() + " disagrees with the majority");
        assertThat(cluster.awaitLeader()).as("nothing acts on the report").isEqualTo(wrong);
        assertThat(report.getStep()).startsWith("on " + others.getFirst().name() + ',');
        typeAndAssertRepaired(others.getFirst(), report.getCommand());
    }

    @Test
    void threeDifferentStatesAreReplacedByTheChosenOne() throws Exception {
        ManagerNode leader = cluster.awaitLeader();
        ManagerNode kept = othersThan(leader).getFirst();
        // The leader comes last, so that its successor compares all three without waiting for an hour.
        for (ManagerNode wrong : List.of(othersThan(leader).getLast(), leader)) {
            alterState(wrong, "wrong-on-" + wrong.name() + ":1");
        }

        Explanation report = awaitReportOnAllManagers();

        assertThat(report.getSummary()).endsWith("no majority agrees (m1 / m2 / m3)");
        for (ManagerNode wrong : othersThan(kept)) {
            assertThat(cluster.cli(wrong.host()).type(report.getCommand()).succeeded())
                    .contains("wrong-on-" + wrong.name());
        }
        String prefix = "to keep the state of " + kept.name() + ", run on " + kept.name() + ": ";
        typeAndAssertRepaired(kept, report.getDetailsList().stream().filter(choice -> choice.startsWith(prefix))
                .findAny().orElseThrow().substring(prefix.length()));
    }

    private void alterState(ManagerNode manager, String image) throws Exception {
        String clusterId = cluster.reader().cluster().getCluster().getId();
        try (AcknowledgedWrites _ = AcknowledgedWrites.start(cluster, "filler-" + manager.process().pid())) {
            ManagerSnapshots.awaitNext(manager);
        }
        manager.process().terminate();
        Path program = Path.of(Objects.requireNonNull(StatesDifferIT.class.getResource("AlterSnapshot.java")).toURI());
        Path jars = Distribution.ofThisBuild().launcher().resolveSibling("../lib/*");
        CommandResult result = CommandResult.run(new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
                "-cp", jars.toString(), program.toString(), manager.dataDir().toString(), clusterId,
                ManagerSnapshots.newest(manager).orElseThrow().toString(), image), ClusterHarness.CONVERGENCE_TIMEOUT);
        assertThat(result.exitCode()).as(result.errors()).isZero();
        manager.process().start();
        cluster.awaitReady();
    }

    /** Stops the others so that the follower has the longest log of those that run. */
    private void makeLeader(ManagerNode follower) {
        ManagerNode leader = cluster.awaitLeader();
        if (leader.equals(follower)) {
            return;
        }
        ManagerNode third =
                othersThan(follower).stream().filter(other -> !other.equals(leader)).findAny().orElseThrow();
        third.process().kill();
        cluster.control().create(Specs.service("missed", IMAGE, 0));
        leader.process().kill();
        third.process().start();
        assertThat(cluster.awaitLeader()).isEqualTo(follower);
        leader.process().start();
        cluster.awaitReady();
    }

    private Explanation awaitReportOnAllManagers() {
        await("every manager reports the difference among all three").atMost(REPORT_TIMEOUT)
                .until(() -> cluster.managers().stream().allMatch(manager -> report(manager)
                        .filter(report -> !report.toString().contains("not compared")).isPresent()));
        return report(cluster.follower()).orElseThrow();
    }

    private void typeAndAssertRepaired(ManagerNode typedOn, String command) {
        cluster.cli(typedOn.host()).type(command).succeeded();
        assertThat(report(typedOn)).as("the report ends at once").isEmpty();
        cluster.awaitReady();
        for (ManagerNode manager : cluster.managers()) {
            assertThat(cluster.cli(manager.host()).run("service", "ls", "--stale").succeeded()).contains("idle")
                    .doesNotContain("wrong");
        }
    }

    private static Optional<Explanation> report(ManagerNode manager) {
        return manager.control().control().explain(ExplainRequest.getDefaultInstance()).getExplanationsList().stream()
                .filter(explanation -> explanation.getCause().equals("states-differ")).findAny();
    }

    private List<ManagerNode> othersThan(ManagerNode manager) {
        return cluster.managers().stream().filter(other -> !other.equals(manager))
                .sorted(Comparator.comparing(ManagerNode::name)).toList();
    }
}
