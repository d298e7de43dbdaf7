package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.OptionalEngine;
import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests manually controlled and failing rollouts, with the leader killed in the middle. Uses real containers if an
 * engine is available, otherwise processes.
 */
@Order(1)
@Tag("long")
@Tag("services")
class RolloutControlIT {

    private static final String OLD_IMAGE = "redis:3.0.6";
    private static final String NEW_IMAGE = "redis:3.0.7";
    private static final String BAD_IMAGE = "redis:bad";
    private static final Duration CLI_TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;
    private static final int REPLICAS = 3;

    @RegisterExtension
    @Order(1)
    static final OptionalEngine ENGINE = new OptionalEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(3, 3), ENGINE::runtime);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();
    private final ObservedService web = new ObservedService(cluster, "web");

    @BeforeEach
    void createService() {
        mure.run("service", "create", "--name", "web", "--replicas", "" + REPLICAS, "--update-monitor", "1s",
                "--rollback-monitor", "1s", "--restart-delay", "1s", OLD_IMAGE).succeeded();
        CommandWaits.awaiting("revision 1 is stable")
                .until(() -> mure.run("service", "history", "web").succeeded().contains("stable"));
    }

    @AfterEach
    void removeService() {
        mure.run("service", "rm", "web").succeeded();
        await("its tasks are gone").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> cluster.control().tasks().isEmpty());
    }

    @Test
    void pauseSurvivesALeaderFailureAndResumesAtTheSameSlot() {
        List<Task> before = web.tasks();
        mure.run("service", "update", "--detach", "--image", NEW_IMAGE, "--update-delay", "1s", "web").succeeded();
        web.awaitTask("the first new task runs", task -> task.getRevision() == 2 && ObservedService.isRunning(task));
        mure.run("rollout", "pause", "web").succeeded();
        long started = countStarted(2);
        killLeader();
        await("no more slots are started").during(Duration.ofSeconds(3)).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> countStarted(2) == started);
        assertThat(rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_PAUSED);
        assertThat(rollout().getMessage()).isEqualTo("update paused by request");
        mure.run("rollout", "resume", "web").succeeded();
        web.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        web.awaitRunning(2, REPLICAS);
        assertThat(web.tasks().stream().filter(task -> task.getRevision() == 1)).as("each old task was stopped once")
                .hasSameSizeAs(before);
    }

    @Test
    void tenConcurrentUpdatesAreAllApplied() {
        List<String> variables = IntStream.rangeClosed(1, 10).mapToObj(script -> "SCRIPT_" + script + "=here").toList();
        List<RunningCli> scripts = variables.stream()
                .map(variable -> mure.start("service", "update", "--detach", "--env-add", variable, "web"))
                .toList();
        scripts.forEach(script -> script.await(CLI_TIMEOUT).succeeded());
        assertThat(mure.run("service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Env}}", "web")
                .succeeded()).contains(variables);
    }

    @Test
    void failedUpdateRollsBackAcrossALeaderFailure() {
        RunningCli update = mure.start("service", "update", "--image", BAD_IMAGE, "--update-failure-action", "rollback",
                "--rollback-delay", "1s", "web");
        web.awaitRollout(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED);
        killLeader();
        CliResult result = update.await(CLI_TIMEOUT);
        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(11);
        assertThat(rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        web.awaitRunning(1, REPLICAS);
        String status = mure.run("rollout", "status", "web").succeeded();
        assertThat(status).contains("rollback completed", "non-zero exit (1)");
    }

    @Test
    void manualRollbackCompletesAcrossALeaderFailure() {
        mure.run("service", "update", "--image", NEW_IMAGE, "web").succeeded();
        RunningCli rollback = mure.start("service", "rollback", "web");
        web.awaitTask("the first task of the old revision runs again",
                task -> task.getRevision() == 1 && ObservedService.isRunning(task));
        killLeader();
        rollback.await(CLI_TIMEOUT).succeeded();
        web.awaitRunning(1, REPLICAS);
        assertThat(rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(mure.run("service", "inspect", "--pretty", "web").succeeded()).contains(OLD_IMAGE)
                .contains("rollback completed");
    }

    @Test
    void canaryAwaitsPromotionAcrossALeaderFailure() {
        CliResult update = mure.run("service", "update", "--image", NEW_IMAGE, "--update-canary", "1", "web");
        assertThat(update.exitCode()).as("exit code of %s", update).isEqualTo(10);
        killLeader();
        cluster.awaitLeader();
        assertThat(rollout().getPauseCause()).isEqualTo(PauseCause.PAUSE_CAUSE_CANARY);
        assertThat(web.runningTasks(2)).hasSize(1);
        assertThat(web.runningTasks(1)).hasSize(REPLICAS - 1);
        mure.run("rollout", "promote", "web").succeeded();
        web.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        web.awaitRunning(2, REPLICAS);
    }

    @Test
    void abortRollsBackAcrossALeaderFailure() {
        mure.run("service", "update", "--detach", "--image", NEW_IMAGE, "--update-delay", "1s", "web").succeeded();
        web.awaitTask("the first new task runs", task -> task.getRevision() == 2 && ObservedService.isRunning(task));
        mure.run("rollout", "abort", "web").succeeded();
        killLeader();
        web.awaitRollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        web.awaitRunning(1, REPLICAS);
    }

    @Test
    void planIsTheSameUnderANewLeaderAndChangesNothing() {
        String plan = mure.run("service", "update", "--plan", "--image", NEW_IMAGE, "web").succeeded();
        assertThat(plan).contains(OLD_IMAGE, NEW_IMAGE);
        killLeader();
        cluster.awaitLeader();
        assertThat(mure.run("service", "update", "--plan", "--image", NEW_IMAGE, "web").succeeded()).isEqualTo(plan);
        assertThat(cluster.control().service("web").getRevision()).isEqualTo(1);
        web.awaitRunning(1, REPLICAS);
    }

    @Test
    void unschedulableSlotPausesTheUpdateWithAReason() {
        RunningCli update = mure.start("service", "update", "--image", NEW_IMAGE, "--constraint-add",
                "node.labels.zone==nowhere", "--update-start-deadline", "3s", "web");
        web.awaitTask("a task waits for a node", task -> task.getStatus().getError().startsWith("no suitable node"));
        killLeader();
        CliResult result = update.await(CLI_TIMEOUT);
        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(10);
        assertThat(mure.run("rollout", "status", "web").succeeded())
                .contains("no suitable node (scheduling constraints not satisfied on 3 nodes)");
        web.awaitRunning(1, REPLICAS);
    }

    @Test
    void drainMovesTasksAcrossALeaderFailure() {
        String drained = web.tasks().getFirst().getNodeId();
        mure.run("node", "update", "--availability", "drain", drained).succeeded();
        killLeader();
        await("the node is empty").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
            List<Task> running = web.runningTasks(1);
            assertThat(running).hasSize(REPLICAS).noneMatch(task -> task.getNodeId().equals(drained));
        });
        mure.run("node", "update", "--availability", "active", drained).succeeded();
    }

    private Rollout rollout() {
        return cluster.control().service("web").getRollout();
    }

    /** Counts the tasks with desired state RUNNING, whether or not they are running yet. */
    private long countStarted(long revision) {
        return web.tasks().stream()
                .filter(task -> task.getRevision() == revision
                        && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .count();
    }

    private void killLeader() {
        ManagerNode leader = cluster.awaitLeader();
        leader.process().kill();
    }
}
