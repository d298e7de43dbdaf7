package dev.mure.it.manual;

import static dev.mure.it.cluster.CommandWaits.awaiting;
import static dev.mure.lab.ClusterHarness.CONVERGENCE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.ContainerEvent;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineApi;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Replaces a busy RQ worker from the manual's recipe in several ways, beside nginx and gunicorn under load. Each job
 * runs until the test opens its gate in Redis.
 */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("services")
@ResourceLock(RequestLoad.EXCLUSIVE)
class QueueWorkerIT {

    private static final List<String> NODES = List.of("a1", "a2", "a3");
    private static final EngineHosts HOSTS = new EngineHosts(NODES.toArray(String[]::new));
    private static final Path OVERRIDES = Path.of("src/test/resources/queue/compose.yml").toAbsolutePath();
    private static final String WORKER = "queue_worker";
    /** The worker's start and progress deadlines in the update whose job outlasts them. */
    private static final Duration SHORT_DEADLINE = Duration.ofSeconds(30);
    /** Ample time for Mure to do something that it must not do. */
    private static final Duration OBSERVATION = Duration.ofSeconds(8);

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster
            .of(ClusterShape.of(3, 3).withElectionTimeout(Duration.ofMillis(1500)), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @BeforeAll
    static void createImages() {
        HostImages.createImagesForManual(HOSTS.engine("a1").api());
        NODES.forEach(node -> HostImages.createRq(HOSTS.engine(node).api()));
    }

    @Test
    void oldTasksFinishTheirJobsRequestsAndDownloads() throws Exception {
        deployFirstRelease();

        try (RequestLoad load = RequestLoad.toHttp(8080, HOSTS.network(), List.of("a1"), 2)) {
            updateWhileAgentAndLeaderRestart();
            rollBackBrokenRelease();
            drain();

            RequestLoad.Result result = load.stop();
            assertThat(result.losses()).isEmpty();
            assertThat(result.sent()).isGreaterThan(100);
        }
        scaleToZeroAndBack();
        updateWhileEngineRestarts();
        endTheWaitAsAdvised();

        assertThat(entries("started")).doesNotHaveDuplicates();
        assertThat(entries("finished")).containsExactly("update by release 1", "after-update by release 2",
                "rollback by release 2", "after-rollback by release 2", "drain by release 2",
                "after-drain by release 2", "scale by release 2", "after-scale by release 2",
                "after-engine by release 2", "after-kill by release 2");
    }

    private void deployFirstRelease() throws IOException {
        ManualShell.run(mure, cluster.directory(), List.of(recipeStep("cat >queue.yml")));
        // Keeps the worker on a2, whose agent is then told in advance to start each successor.
        mure.run("node", "update", "--availability", "pause", "a3").succeeded();

        deploy(mure.with("RELEASE", "1")).await(CONVERGENCE_TIMEOUT).succeeded();

        awaiting("nginx serves").untilAsserted(() -> assertThat(get("/")).isEqualTo("release 1"));
    }

    private void updateWhileAgentAndLeaderRestart() throws Exception {
        String worker = startJob("update");
        // The only API task leaves a2, which counts as down if its agent restarts slowly on a busy host.
        RunningCli update = deployDuringDownload(
                mure.with("RELEASE", "2").with("API_NODES", "== a1").with("DEADLINE",
                        SHORT_DEADLINE.toSeconds() + "s"));
        awaitStopSignal(worker);
        String wait = WORKER + ".*waits for the old task to stop: .* left at most";
        awaiting("progress shows the wait").untilAsserted(() -> assertThat(update.output()).containsPattern(wait));

        awaiting("the API is updated").until(() -> update.output().contains("queue_api: 1/1  done"));
        assertThat(get("/")).isEqualTo("release 2");

        cluster.agent("a2").terminate();
        cluster.agent("a2").start();
        cluster.awaitReady();
        killAndRestartLeader();

        assertKeepsRunning("a2", worker, SHORT_DEADLINE);
        assertThat(mure.run("rollout", "status", WORKER).out()).containsPattern(wait);
        assertThat(finishJob("update", update).succeeded()).endsWith("Stack queue is deployed\n");
        awaitNextJob("update");
        // Returns the API to a2 for the drain, and keeps later steps from racing with the short deadlines.
        deploy(mure.with("RELEASE", "2")).await(CONVERGENCE_TIMEOUT).succeeded();
    }

    /** Starts a deployment after gunicorn has written a whole response, and before the client has read it. */
    private RunningCli deployDuringDownload(MureCli release) throws Exception {
        String server = awaitTask("queue_files", TaskState.TASK_STATE_RUNNING);
        Process curl = new ProcessBuilder(asVisitor("curl", "-sSf", "--noproxy", "*", "--max-time", "180", "-H",
                "Host: files.test", "http://" + address() + ":" + cluster.httpPort() + "/download")).start();
        try {
            String size = awaiting("the response is written").until(() -> redis("GET", "download-size"),
                    value -> !value.isEmpty());
            RunningCli deployment = deploy(release);
            awaiting("the old server is replaced")
                    .until(() -> task(server).getDesired().getState() == TaskState.TASK_STATE_SHUTDOWN);
            assertKeepsRunning("a1", server, OBSERVATION);

            assertThat(curl.getInputStream().transferTo(OutputStream.nullOutputStream())).hasToString(size);
            assertThat(curl.waitFor()).as("curl's exit code").isZero();
            return deployment;
        } finally {
            curl.destroyForcibly();
        }
    }

    private void rollBackBrokenRelease() {
        String worker = startJob("rollback");
        EngineApi engine = HOSTS.engine("a2").api();
        Instant start = Instant.now();
        RunningCli deployment = deploy(mure.with("RELEASE", "broken").with("FILES_RELEASE", "2"));
        awaitStopSignal(worker);
        String rejected = awaitTask(WORKER, TaskState.TASK_STATE_READY);
        String container = containers("a2", rejected).getFirst().id();

        openGate("crash");

        awaiting("the rejected worker is cancelled")
                .until(() -> !tasks(WORKER, TaskState.TASK_STATE_READY).contains(rejected));
        CliResult result = finishJob("rollback", deployment);
        assertThat(result.exitCode()).as(result.toString()).isEqualTo(11);
        assertThat(result.err()).contains("stack queue was rolled back: queue_api.");
        awaitNextJob("rollback");
        assertThat(engine.events(start)).filteredOn(event -> event.container().equals(container))
                .extracting(ContainerEvent::action).contains("create").doesNotContain("start");
    }

    private void drain() {
        String worker = startJob("drain");
        mure.run("node", "update", "--availability", "active", "a3").succeeded();
        RunningCli drain = mure.start("node", "update", "--availability", "drain", "--wait", "a2");
        awaitStopSignal(worker);

        killAndRestartLeader();

        finishJob("drain", drain).succeeded();
        awaitNextJob("drain");
    }

    /** The recipe relies on this wait before it removes the stack. */
    private void scaleToZeroAndBack() throws IOException {
        String worker = startJob("scale");
        RunningCli scale = mure.startTyping(recipeStep("mure service scale").command());
        awaitStopSignal(worker);
        assertKeepsRunning("a3", worker, OBSERVATION);
        finishJob("scale", scale).succeeded();

        mure.run("service", "scale", WORKER + "=1").succeeded();
        awaitNextJob("scale");
    }

    /** The new engine sends a second signal, on which RQ drops its job. The update must complete regardless. */
    private void updateWhileEngineRestarts() {
        String worker = startJob("engine");
        RunningCli update = mure.start("service", "update", "--force", WORKER);
        awaitStopSignal(worker);

        DockerEngine engine = HOSTS.engine("a3");
        // An orderly shutdown would race with the start of the successor.
        engine.kill();
        engine.restart();

        update.await(CONVERGENCE_TIMEOUT).succeeded();
        awaitNextJob("engine");
        awaiting("the API is back").untilAsserted(() -> assertThat(get("/")).isEqualTo("release 2"));
    }

    private void endTheWaitAsAdvised() {
        String worker = startJob("kill");
        RunningCli update = mure.start("service", "update", "--force", WORKER);
        String advice = "mure service update --stop-grace-period 0s --detach " + WORKER;
        awaiting("a note").untilAsserted(() -> assertThat(mure.run("explain", WORKER).succeeded()).contains(advice));
        assertThat(events()).doesNotContain("task-killed");

        mure.type(advice).succeeded();

        update.await(CONVERGENCE_TIMEOUT).succeeded();
        awaitNextJob("kill");
        assertThat(mure.run("service", "ps", "--no-trunc", WORKER).succeeded()).containsPattern(worker + ".*killed");
        assertThat(events()).containsOnlyOnce("task-killed");
        assertThat(mure.run("explain", WORKER).succeeded()).doesNotContain(advice);
    }

    private static ManualStep recipeStep(String prefix) throws IOException {
        return ManualPage.of("recipes.md").only("A queue worker").steps().stream()
                .filter(step -> step.command().startsWith(prefix)).findFirst().orElseThrow();
    }

    private RunningCli deploy(MureCli release) {
        return release.start("stack", "deploy", "--resolve-image", "never", "-c",
                cluster.directory().resolve("queue.yml").toString(), "-c", OVERRIDES.toString(), "queue");
    }

    private void killAndRestartLeader() {
        MureProcess leader = cluster.awaitLeader().process();
        leader.kill();
        cluster.awaitLeader();
        leader.start();
        cluster.awaitReady();
    }

    /** Makes the worker busy, queues a short job for its successor, and returns the worker's task id. */
    private String startJob(String name) {
        openGate("after-" + name);
        for (String job : List.of(name, "after-" + name)) {
            assertThat(get("/enqueue/" + job)).startsWith("release");
        }
        awaiting("job " + name + " has started").until(() -> entries("started").contains(name));
        return awaitTask(WORKER, TaskState.TASK_STATE_RUNNING);
    }

    /** Lets a job finish, and returns the result of a command that must have waited for it. */
    private static CliResult finishJob(String name, RunningCli command) {
        assertThat(command.isAlive()).as(() -> "still waits: " + command.await(CONVERGENCE_TIMEOUT)).isTrue();
        openGate(name);
        return command.await(CONVERGENCE_TIMEOUT);
    }

    private static void awaitNextJob(String name) {
        awaiting("the successor works")
                .untilAsserted(() -> assertThat(entries("finished")).anyMatch(job -> job.startsWith("after-" + name)));
    }

    private void awaitStopSignal(String worker) {
        awaiting("RQ has handled its stop signal").untilAsserted(
                () -> assertThat(mure.run("service", "logs", worker).out()).contains("Warm shut down requested"));
    }

    private static void assertKeepsRunning(String node, String task, Duration duration) {
        awaiting("task " + task + " keeps running").during(duration)
                .until(() -> containers(node, task).stream().anyMatch(EngineContainer::isRunning));
    }

    private static List<EngineContainer> containers(String node, String task) {
        return HOSTS.engine(node).api().containers(EngineContainer.TASK_LABEL + "=" + task);
    }

    private String awaitTask(String service, TaskState state) {
        return awaiting("one task in " + state).until(() -> tasks(service, state), ids -> ids.size() == 1).getFirst();
    }

    private List<String> tasks(String service, TaskState state) {
        return cluster.control().tasks(service).stream().map(TaskView::getTask)
                .filter(task -> task.getStatus().getState() == state).map(Task::getId).toList();
    }

    private Task task(String id) {
        return cluster.control().tasks().stream().map(TaskView::getTask).filter(task -> task.getId().equals(id))
                .findFirst().orElseThrow();
    }

    private String events() {
        return mure.run("events", "--since", "1h", "--until", "0s", "--filter", "service=" + WORKER).succeeded();
    }

    private static String get(String path) {
        return HOSTS.httpGet("a1", 8080, path);
    }

    private static void openGate(String name) {
        assertThat(redis("RPUSH", "gate:" + name, "open")).isEqualTo("1");
    }

    private static List<String> entries(String list) {
        return redis("LRANGE", list, "0", "-1").lines().toList();
    }

    private static String redis(String... arguments) {
        List<String> command = asVisitor("redis-cli", "-h", address());
        command.addAll(List.of(arguments));
        return SystemCommand.run(command);
    }

    private static List<String> asVisitor(String... arguments) {
        List<String> command = new ArrayList<>(HOSTS.network().host("visitors").launcher());
        command.addAll(List.of(arguments));
        return command;
    }

    private static String address() {
        return HOSTS.network().host("a1").address();
    }
}
