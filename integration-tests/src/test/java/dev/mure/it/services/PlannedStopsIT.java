package dev.mure.it.services;

import static dev.mure.lab.ClusterHarness.CONVERGENCE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.golden.DockerTable;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.MachineLoss;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.v1.NodeState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Takes nodes away from services that run once on each of three engines. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("services")
class PlannedStopsIT {

    private static final List<String> NODES = List.of("a1", "a2", "a3");
    private static final EngineHosts HOSTS = new EngineHosts(NODES.toArray(String[]::new));
    private static final String OLD_IMAGE = "redis:3.0.6";
    private static final String NEW_IMAGE = "redis:3.0.7";
    private static final Duration DELAY = Duration.ofSeconds(5);

    private static final String STACK = """
            services:
              web:
                image: %s
                deploy:
                  replicas: 3
                  placement: {max_replicas_per_node: 1}
                  update_config: {monitor: 1s}
                  rollback_config: {monitor: 1s}
            """;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster
            .of(ClusterShape.of(3, 3).withElectionTimeout(Duration.ofMillis(1500)), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @AfterEach
    void removeServices() {
        cluster.control().services().forEach(service -> cluster.control().remove(service.getId()));
    }

    @Test
    void aGlobalServiceSurvivesAMistypedConstraintAndTwoDrains() {
        mure.type("mure service create --name logs --mode global --max-unavailable 1 --update-monitor 1s"
                + " --rollback-monitor 1s " + OLD_IMAGE).succeeded();
        ObservedService logs = new ObservedService(cluster, "logs");

        refusesAConstraintThatNoNodeMeets(logs);
        givesUpNodesInTurnUntilRolledBack(logs);
        keepsItsTaskInASecondDrain(logs);
    }

    private void refusesAConstraintThatNoNodeMeets(ObservedService logs) {
        List<String> containers = containersOf(logs, NODES);
        CliResult refused = mure.type("mure service update --constraint-add node.role==wroker logs");
        assertThat(refused.exitCode()).as("%s", refused).isOne();
        assertThat(refused.err()).contains("would stop on all nodes", "wroker", "nothing was changed");
        assertThat(containersOf(logs, NODES)).hasSize(3).isEqualTo(containers);
    }

    private void givesUpNodesInTurnUntilRolledBack(ObservedService logs) {
        List<String> kept = containersOf(logs, List.of("a1"));
        String update =
                "mure service update --constraint-add node.hostname==a1 --update-delay " + DELAY.toSeconds() + "s logs";
        assertThat(mure.type(update + " --plan").succeeded())
                .containsPattern("Removes: +the tasks on (a2, a3|a3, a2) \\(excluded by the placement");

        mure.type(update).succeeded();
        assertThat(containersOf(logs, NODES)).isEqualTo(kept);
        List<Long> stops = mure.type(stopEvents(logs) + " --format '{{.TimeNano}}'").succeeded().lines()
                .map(Long::valueOf).toList();
        assertThat(stops).hasSize(2);
        assertThat(Duration.ofNanos(stops.getLast() - stops.getFirst())).isGreaterThanOrEqualTo(DELAY);

        mure.type("mure service rollback logs").succeeded();
        assertThat(containersOf(logs, NODES)).hasSize(3).containsAll(kept);
    }

    private void keepsItsTaskInASecondDrain(ObservedService logs) {
        List<String> others = containersOf(logs, List.of("a2", "a3"));
        try {
            mure.type("mure node update --availability drain --wait a1").succeeded();
            mure.type("mure node update --availability drain a2").succeeded();
            CommandWaits.awaiting("the drain waits").untilAsserted(
                    () -> assertThat(explain("a2")).contains("max-unavailable allows no further task to stop"));
            List<String> advice = Pattern.compile("mure service update .*?logs").matcher(explain("logs")).results()
                    .map(MatchResult::group).toList();
            assertThat(advice).containsExactly("mure service update --max-unavailable 2 logs");
            assertThat(containersOf(logs, NODES)).isEqualTo(others);

            mure.type(advice.getFirst()).succeeded();
            CommandWaits.awaiting("the second task stops")
                    .untilAsserted(() -> assertThat(containersOf(logs, NODES)).containsExactly(others.getLast()));
            assertThat(stopCauses("service ps logs")).containsExactly("drain", "drain");
        } finally {
            mure.type("mure node update --availability active a1; mure node update --availability active a2")
                    .succeeded();
        }
        CommandWaits.awaiting("the tasks return")
                .untilAsserted(() -> assertThat(containersOf(logs, NODES)).hasSize(3));
    }

    @Test
    void oneReplicaPerNodeIsUpdatedAndRolledBackWhileANodeIsDead(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("shop.yml"), STACK.formatted(OLD_IMAGE));
        mure.type("mure stack deploy -c " + file + " shop").succeeded();
        // The delay keeps the update going until its leader is killed.
        mure.type("mure service create --name api --replicas 3 --replicas-max-per-node 1 --update-monitor 1s"
                + " --rollback-monitor 1s --update-delay " + DELAY.toSeconds() + "s " + OLD_IMAGE).succeeded();
        ObservedService api = new ObservedService(cluster, "api");
        ObservedService web = new ObservedService(cluster, "shop_web");
        String apiSlot = slotOn("a3", api);
        String webSlot = slotOn("a3", web);

        cluster.agent("a3").kill();
        HOSTS.engine("a3").simulatePowerFailure();
        try {
            new MachineLoss(cluster, HOSTS.network()).awaitState("a3", NodeState.NODE_STATE_DOWN);

            RunningCli update = mure.start("service", "update", "--image", NEW_IMAGE, "api");
            api.awaitTask("the first slot is updated",
                    task -> task.getRevision() == 2 && ObservedService.isRunning(task));
            cluster.awaitLeader().process().kill();
            assertPassed(update.await(CONVERGENCE_TIMEOUT), apiSlot, api, NEW_IMAGE);
            assertPassed(mure.type("mure service rollback api"), apiSlot, api, OLD_IMAGE);
            assertThat(stopCauses("service ps api")).contains("update", "rollback", "node-gone");
            assertThat(mure.type(stopEvents(api) + " --format '{{.Actor.Attributes.cause}}'").succeeded().lines())
                    .containsExactlyInAnyOrder("node-gone", "update", "update", "rollback", "rollback");

            Files.writeString(file, STACK.formatted(NEW_IMAGE));
            assertPassed(mure.type("mure stack deploy -c " + file + " shop"), webSlot, web, NEW_IMAGE);
            assertPassed(mure.type("mure stack rollback shop"), webSlot, web, OLD_IMAGE);
            assertThat(stopCauses("stack ps shop")).contains("update", "rollback");
        } finally {
            HOSTS.engine("a3").restart();
        }

        cluster.restore();
        for (ObservedService service : List.of(api, web)) {
            service.awaitRunning(1, 3);
        }
    }

    private void assertPassed(CliResult command, String slot, ObservedService service, String image) {
        assertThat(command.succeeded() + command.err()).contains("no node has room for " + slot);
        for (String node : List.of("a1", "a2")) {
            assertThat(running(service, node)).as("on %s", node).map(EngineContainer::image).containsExactly(image);
        }
    }

    private String slotOn(String node, ObservedService service) {
        return service.name() + '.' + cluster.control().tasks(service.name()).stream()
                .filter(view -> view.getNodeName().equals(node)).findFirst().orElseThrow().getTask().getSlot();
    }

    private String explain(String subject) {
        return mure.run("explain", subject).out().replaceAll("\\s+", " ");
    }

    private List<String> stopCauses(String command) {
        return DockerTable.parse(mure.type("mure " + command).succeeded()).column("STOP CAUSE").stream()
                .filter(cause -> !cause.isEmpty()).toList();
    }

    private static String stopEvents(ObservedService service) {
        return "mure events --since 1h --until 0s --filter event=task-stop --filter service=" + service.name();
    }

    /** Returns the tasks that the engines really run, in the order of the nodes. */
    private static List<String> containersOf(ObservedService service, List<String> nodes) {
        return nodes.stream().flatMap(node -> running(service, node).stream()).map(EngineContainer::taskId).toList();
    }

    private static List<EngineContainer> running(ObservedService service, String node) {
        return HOSTS.engine(node).api().containers("com.docker.swarm.service.name=" + service.name()).stream()
                .filter(EngineContainer::isRunning).toList();
    }
}
