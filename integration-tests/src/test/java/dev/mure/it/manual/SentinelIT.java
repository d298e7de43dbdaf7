package dev.mure.it.manual;

import static dev.mure.it.cluster.CommandWaits.awaiting;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the manual's Redis with Sentinel on three engines, under a client that counts acknowledged writes. */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("services")
class SentinelIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final EngineHosts HOSTS = new EngineHosts(SentinelRecipe.NODES.toArray(String[]::new));
    private static final SentinelRecipe RECIPE = new SentinelRecipe(HOSTS::engine);

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster
            .of(ClusterShape.of(3, 3).withElectionTimeout(Duration.ofMillis(1500)), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @BeforeAll
    static void createImages() {
        RECIPE.createImages();
    }

    @Test
    void recipeWorksAsWritten() throws IOException {
        ManualShell.run(mure, SentinelRecipe.steps());
    }

    @Test
    void plannedStopsHandOverOnceAndLoseNoWrite() throws IOException {
        Path file = SentinelRecipe.writeFile(mure, cluster.directory());
        deploy(file).await(TIMEOUT).succeeded();
        Files.writeString(file, Files.readString(file).replace("redis:7", "redis:7.1"));

        assertOneHandover("an update", () -> deploy(file).await(TIMEOUT).succeeded());
        assertOneHandover("a rollback", () -> mure.start("stack", "rollback", "kv").await(TIMEOUT).succeeded());
        assertOneHandover("a drain", this::drainPrimaryAndReturn);
        assertOneHandover("an update whose leader is killed", () -> {
            Set<String> oldTasks = runningMembers();
            RunningCli update = deploy(file);
            killLeaderWhenPrimaryIsNext(oldTasks);
            update.await(TIMEOUT).succeeded();
        });

        List<ManualStep> steps = SentinelRecipe.steps();
        ManualShell.run(mure, steps.subList(steps.size() - 2, steps.size()));
    }

    private void assertOneHandover(String name, Runnable operation) throws IOException {
        try (SentinelWriter writer = RECIPE.startWriter()) {
            int epoch = RECIPE.epoch();

            operation.run();

            RECIPE.awaitPrimaryNode();
            SentinelWriter.Result result = writer.stop();
            System.out.println(name + ": " + result);
            assertThat(result.lost()).as("lost writes in %s: %s", name, result).isZero();
            assertThat(result.handovers()).as("handovers in %s", name).isOne();
            assertThat(RECIPE.epoch()).as("the Sentinels' epoch after %s", name).isEqualTo(epoch + 1);
        }
    }

    private RunningCli deploy(Path file) {
        return mure.start("stack", "deploy", "-c", file.toString(), "-c", SentinelRecipe.CLIENT_FILE.toString(), "kv");
    }

    private void drainPrimaryAndReturn() {
        String node = RECIPE.awaitPrimaryNode();
        mure.run("node", "update", "--availability", "drain", node).succeeded();
        awaiting("the node runs no task").until(() -> HOSTS.engine(node).api().containers(EngineContainer.TASK_LABEL)
                .stream().noneMatch(EngineContainer::isRunning));
        mure.run("node", "update", "--availability", "active", node).succeeded();
    }

    /** Makes the next leader decide about the primary from the replicated state alone. */
    private void killLeaderWhenPrimaryIsNext(Set<String> oldTasks) {
        awaiting("both replicas are replaced").atMost(TIMEOUT)
                .until(() -> runningMembers().stream().filter(id -> !oldTasks.contains(id)).count() >= 2);
        MureProcess leader = cluster.awaitLeader().process();
        leader.kill();
        cluster.awaitLeader();
        leader.start();
    }

    private Set<String> runningMembers() {
        return cluster.control().tasks("kv_redis").stream().map(TaskView::getTask)
                .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_RUNNING).map(Task::getId)
                .collect(Collectors.toSet());
    }
}
