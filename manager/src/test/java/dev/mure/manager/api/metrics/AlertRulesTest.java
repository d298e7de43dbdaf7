package dev.mure.manager.api.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.CommandResult;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Mount;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.NodeState;
import dev.mure.v1.UpdateConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Has {@code promtool} evaluate the manual's rules on the metrics of scenarios. Each of the three nodes is a manager,
 * whose Raft metrics are modelled here: it stops with its node, and every stop changes the leader.
 */
@Tag("long")
@Tag("monitoring")
class AlertRulesTest {

    private static final Path PROMTOOL = Path.of("/usr/bin/promtool");
    private static final Path RULES = Path.of("../docs/prometheus/alerts.yml").toAbsolutePath();
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private final Scenario cluster = Scenario.nodes(NODES.size());
    private final ScenarioMetrics metrics = new ScenarioMetrics(cluster);
    /** The values by series and number of the scrape. */
    private final Map<String, Map<Integer, Double>> series = new TreeMap<>();
    private final Map<String, Double> startTimes = new HashMap<>();
    private final Map<String, Double> leaderChanges = new HashMap<>();
    private final Path directory;
    private int intervalSeconds = 15;
    private int scrapes;

    AlertRulesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void requirePromtool() {
        assumeTrue(Files.isExecutable(PROMTOOL) || "required".equals(System.getProperty("mure.tools")),
                "promtool is not installed: .ci/run installs it");
    }

    @ParameterizedTest
    @CsvSource({"web, 3, 60", "web, 3, 540", "database, 1, 540", "database, 3, 540", "global, 0, 540"})
    void aRoundOfPatchingFiresNoAlert(String kind, int replicas, int rebootSeconds) throws Exception {
        create(kind, replicas);
        for (String node : NODES) {
            cluster.availability(node, Availability.DRAIN);
            restartManager(node); // The upgrade of its package.
            run(30);
            cluster.nodeDown(node);
            restartManager(node);
            run(rebootSeconds);
            cluster.nodeUp(node).availability(node, Availability.ACTIVE);
        }
        run(1_200);

        assertFired();
    }

    @Test
    void aDrainedMachineThatDoesNotReturnFires() throws Exception {
        create("database", 1);
        cluster.availability("n1", Availability.DRAIN).settle().nodeDown("n1");
        run(960);

        assertFired("MureProblem n1", "MureProblem web", "MureServiceDown", "MureManagerMissing",
                "MureManagerNotScraped");
    }

    @Test
    void anUnplannedOutageIsNotExcusedByAnotherNodesDrain() throws Exception {
        create("database", 1);
        cluster.availability("n2", Availability.DRAIN).nodeDown("n1");
        run(330);

        assertFired("MureProblem n1", "MureProblem web", "MureServiceDown", "MureManagerMissing");
    }

    @Test
    void aBlockedMeshFires() throws Exception {
        NODES.forEach(cluster::joinMesh);
        cluster.createNetwork("shop", "10.80.0.0/18").reportConditions("n1", HostCondition.newBuilder()
                .setUnreachablePeers(HostCondition.UnreachablePeers.newBuilder().addNodeIds("n2")).build());
        run(360);

        assertFired("MureProblem cluster");
    }

    @Test
    void aTaskThatKeepsRunningOutOfMemoryFiresFiveMinutesAfterTheSecondKill() throws Exception {
        create("web", 1);
        for (int i = 0; i < 5; i++) {
            if (TaskStates.isRunning(cluster.newest(1))) {
                cluster.crash(1, ErrorReason.Code.OUT_OF_MEMORY);
            }
            run(90);
        }

        assertFired("MureProblem web");
    }

    @Test
    void anAutomaticRollbackFiresOnlyItsOwnAlert() throws Exception {
        cluster.create("v1", 1).updatePolicy(policy -> policy.setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
        run(60);

        cluster.update("crash");
        run(1_200);

        assertFired("MureRolledBack");
    }

    @Test
    void leaderChangesWithoutRestartsFire() throws Exception {
        for (int i = 0; i < 7; i++) {
            changeLeader();
            run(60);
        }

        assertFired("MureLeaderChangesOften");
    }

    @Test
    void theSecondMissingNightlyBackupFires() throws Exception {
        intervalSeconds = 3_600;
        run(24 * 3_600);
        cluster.updateCluster(settings -> settings.setBackedUpAt(Timestamps.fromSeconds(24 * 3_600)));
        run(48 * 3_600);
        assertFired();

        run(3 * 3_600);
        assertFired("MureClusterBackupOld");
    }

    @Test
    void aFillingStateFiresBeforeAnythingIsRefused() throws Exception {
        create("web", 3);
        cluster.updateCluster(settings -> settings.setStateQuotaBytes(cluster.state().sizeBytes() * 100 / 75));
        run(1_200);
        assertFired();

        cluster.updateCluster(settings -> settings.setStateQuotaBytes(cluster.state().sizeBytes() * 100 / 85));
        run(1_200);
        assertFired("MureStateNearQuota");
    }

    @Test
    void theMetricsFollowTheNamingRules() throws Exception {
        cluster.create("crash", 1).settleFor(10_000);

        promtool(metrics.text(), "check", "metrics");
    }

    private void create(String kind, int replicas) throws IOException {
        switch (kind) {
            case "global" -> cluster.createGlobal("v1");
            case "database" -> cluster.create("v1", 0).update(spec -> {
                spec.getContainerBuilder()
                        .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"));
                // Each member has its own copy of the volume.
                spec.getPlacementBuilder().setMaxReplicas(1);
                return spec;
            }).scale(replicas);
            default -> cluster.create("v1", replicas);
        }
        run(60);
    }

    private void restartManager(String node) {
        startTimes.merge(node, 1.0, Double::sum);
        leaderChanges.remove(node);
        changeLeader();
    }

    private void changeLeader() {
        NODES.forEach(node -> leaderChanges.merge(node, 1.0, Double::sum));
    }

    private void run(int seconds) throws IOException {
        for (int i = 0; i < seconds / intervalSeconds; i++) {
            cluster.settle().advance(intervalSeconds * 1_000L).settle();
            List<String> running = NODES.stream()
                    .filter(node -> cluster.state().node(node).orElseThrow().getState() == NodeState.NODE_STATE_READY)
                    .toList();
            NODES.forEach(node -> record(node, "up", running.contains(node) ? 1 : 0));
            Map<String, Double> values = metrics.scrape();
            for (String node : running) {
                values.forEach((name, value) -> record(node, name, value));
                record(node, "mure_ready", 1);
                record(node, "mure_raft_voters", NODES.size());
                record(node, "mure_raft_voters_answering", node.equals(running.getFirst()) ? running.size() : 0);
                record(node, "mure_raft_leader_changes_total", leaderChanges.getOrDefault(node, 0.0));
                record(node, "process_start_time_seconds", startTimes.getOrDefault(node, 0.0));
            }
            scrapes++;
        }
    }

    private void record(String node, String name, double value) {
        String target = "{cluster=\"test\",job=\"mure\",instance=\"" + node + "\"";
        series.computeIfAbsent(name.contains("{") ? name.replace("{", target + ",") : name + target + "}",
                _ -> new HashMap<>()).put(scrapes, value);
    }

    /** Asserts that exactly these alerts have fired so far, each given with its label {@code name} if it has one. */
    private void assertFired(String... alerts) throws Exception {
        List<String> inputs = new ArrayList<>();
        series.forEach((name, values) -> {
            List<String> samples = new ArrayList<>();
            for (int i = 0; i < scrapes; i++) {
                samples.add(values.containsKey(i) ? String.valueOf(values.get(i)) : "stale");
            }
            inputs.add("{series: '%s', values: '%s'}".formatted(name, String.join(" ", samples)));
        });
        List<String> expected = new ArrayList<>();
        for (String alert : alerts) {
            expected.add("{labels: '{alertname=\"%s\"}', value: 1}".formatted(alert.replace(" ", "\",name=\"")));
        }
        Path file = Files.writeString(directory.resolve("test.yml"), """
                rule_files: ['%1$s']
                evaluation_interval: %2$ds
                tests:
                  - interval: %2$ds
                    input_series: %3$s
                    promql_expr_test:
                      - expr: max by (alertname, name) (max_over_time(ALERTS{alertstate="firing"}[1w]))
                        eval_time: %4$ds
                        exp_samples: %5$s
                """.formatted(RULES, intervalSeconds, inputs, (scrapes - 1) * intervalSeconds, expected));
        promtool("", "test", "rules", file.toString());
    }

    private static void promtool(String input, String... arguments) throws Exception {
        ProcessBuilder command = new ProcessBuilder(PROMTOOL.toString());
        command.command().addAll(List.of(arguments));
        CommandResult result = CommandResult.run(command, input, Duration.ofMinutes(2));
        assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
    }
}
