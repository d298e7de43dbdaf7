package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.docker.PrivateEngine;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.agent.runtime.process.ProcessRuntime;
import dev.mure.agent.task.StopRecord.Phase;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the stop signals that real programs receive from task supervision. */
@Tag("long")
@Tag("runtimes")
@Timeout(120)
class StopSignalsTest implements StatusSink {

    private static final String LOOP = "while :; do sleep 0.05; done";
    private static final String WORKER = "trap 'echo signal' TERM; echo ready; " + LOOP;
    private static final int HOUR = 3_600;
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);

    private static PrivateEngine engine;

    @TempDir
    Path state;
    private final ContainerSpec.Builder spec = ContainerSpec.newBuilder().setImage(PrivateEngine.IMAGE);
    private final List<LifecycleHook> hooks = new ArrayList<>();
    private boolean plainProcess;
    private ContainerRuntime runtime;
    private TaskRegistry registry;
    private volatile TaskStatus status = TaskStatus.getDefaultInstance();

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            engine.stop();
        }
    }

    @BeforeEach
    void startAgent() throws Exception {
        runtime = plainProcess
                ? new ProcessRuntime(state, state.resolve("process"), "test")
                : PrivateEngine.newRuntime(engine.address());
        registry = new TaskRegistry("node", runtime, NetworkAccess.NONE, PushedImageProvider.NONE, this,
                SupervisionSettings.defaults(), true, () -> {}, Optional.empty(), new DiskMonitor(), records());
        registry.adopt("cluster");
    }

    @AfterEach
    void removeTask() throws Exception {
        registry.close();
        for (ExistingContainer found : runtime.listContainers(SupervisionTestBase.SCOPE)) {
            runtime.remove(found.container());
        }
        runtime.close();
    }

    /** While Docker's init waits for signals, it appears neither to catch nor to block them. */
    @ParameterizedTest
    @ValueSource(strings = {"container", "init", "paused", "process"})
    void aRestartedAgentDoesNotSignalAgain(String kind) throws Exception {
        if (kind.equals("process")) {
            plainProcess = true;
            Files.writeString(Files.createDirectories(state.resolve("shell/1")).resolve("image.json"), "{}");
            spec.setImage("shell:1");
            restartAgent();
        }
        spec.setInit(kind.equals("init"));
        run(WORKER);
        if (kind.equals("paused")) {
            engine.docker("pause", container().id());
        }
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);
        await().until(() -> output().contains("signal"));

        restartAgent();
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        assertOneSignalAndKill();
    }

    @Test
    void repeatsTheImagesDroppedSignalOnceThereIsAHandler() throws Exception {
        String template = engine.docker("create", "--stop-signal", "SIGUSR1", PrivateEngine.IMAGE, "sh").strip();
        engine.docker("commit", template, "mure-test/usr1:1");
        spec.setImage("mure-test/usr1:1");
        run("echo ready; until [ -e /loaded ]; do sleep 0.05; done; trap 'echo signal' USR1; " + LOOP);
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);
        await().untilAsserted(() -> assertThat(records().get("a")).map(StopRecord::phase).contains(Phase.DROPPED));
        restartAgent();
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        engine.docker("exec", container().id(), "sh", "-c", ": >/loaded");

        assertOneSignalAndKill();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theEngineKnowsWhetherAKilledAgentHadSentTheSignal(boolean sent) throws Exception {
        run(WORKER);
        StopSignal signal = runtime.stopSignal(container()).orElseThrow();
        records().put("a", StopRecord.now(status.getContainer().getPid(), Phase.SENDING));
        if (sent) {
            signal.send();
            await().until(() -> output().contains("signal"));
        }

        restartAgent();
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        assertOneSignalAndKill();
    }

    @Test
    void killsAContainerWhoseSignalTheEngineRejects() {
        spec.setStopSignal("32");
        run(WORKER);
        assign(TaskState.TASK_STATE_SHUTDOWN, 1);
        await().untilAsserted(() -> assertThat(status.getMessage()).isEqualTo("killed after its grace period of 1s"));
    }

    @Test
    void aHookWaitsForThePauseOfABackup() throws Exception {
        hooks.add(hook("echo hook >/proc/1/fd/1").build());
        run(WORKER);
        try (var _ = runtime.volumeHost().orElseThrow().pause(List.of(container()), Duration.ofMinutes(1))) {
            assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);
            await().during(QUIET_PERIOD)
                    .until(() -> status.getContainer().getHooksBegun() && !status.getContainer().hasFailedHook());
        }

        assertOneSignalAndKill();
        assertThat(output()).containsExactly("ready", "hook", "signal");
    }

    @Test
    void aHookThatEndsWithItsContainerHasNotFailed() {
        hooks.add(hook("kill 1; " + LOOP).build());
        run("trap exit TERM; echo ready; " + LOOP);

        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        await().until(() -> status.getState() == TaskState.TASK_STATE_SHUTDOWN);
        assertThat(status.getContainer().hasFailedHook()).isFalse();
    }

    /** A host that lacks a capability itself, such as a container, can only refuse the hook. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPrivilegedHookGetsAllCapabilities(boolean privileged) {
        hooks.add(hook("while read key value; do [ $key = CapEff: ] && echo $((0x$value >> 21 & 1)); done"
                + " </proc/self/status; exit 1").setPrivileged(privileged).build());
        run(WORKER);

        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        await().until(() -> status.getContainer().hasFailedHook());
        assertThat(status.getContainer().getFailedHook().getOutput()).as("CAP_SYS_ADMIN")
                .matches(privileged ? "1|.*unable to apply caps.*" : "0");
    }

    private static LifecycleHook.Builder hook(String script) {
        return LifecycleHook.newBuilder().addAllCommand(List.of("/bin/sh", "-c", script));
    }

    private void assertOneSignalAndKill() {
        await().during(QUIET_PERIOD).untilAsserted(() -> assertThat(output()).containsOnlyOnce("signal"));
        assign(TaskState.TASK_STATE_SHUTDOWN, 0);
        await().until(() -> status.getState() == TaskState.TASK_STATE_SHUTDOWN);
        assertThat(status.getMessage()).isEqualTo("killed after its grace period of 0s");
    }

    private void run(String script) {
        spec.addAllCommand(List.of("/bin/sh", "-c", script));
        assign(TaskState.TASK_STATE_RUNNING, HOUR);
        await().untilAsserted(
                () -> assertThat(status.getState()).as(status.getError()).isEqualTo(TaskState.TASK_STATE_RUNNING));
        await().until(() -> output().contains("ready"));
    }

    private void assign(TaskState desired, int graceSeconds) {
        spec.getStopGracePeriodBuilder().setSeconds(graceSeconds);
        Assignment.Builder assignment = SupervisionTestBase.assignment("a", desired).toBuilder();
        assignment.getSpecBuilder().setContainer(spec).addAllPreStop(hooks);
        registry.apply(SupervisionTestBase.changed(assignment.build()));
    }

    private void restartAgent() throws Exception {
        registry.close();
        runtime.close();
        startAgent();
    }

    private StopRecords records() {
        return StopRecords.open(state, new DiskMonitor());
    }

    private ContainerRef container() {
        return new ContainerRef("a", status.getContainer().getId());
    }

    private List<String> output() throws Exception {
        return runtime.logs(container(), 100);
    }

    @Override
    public void report(String taskId, TaskStatus latest, ReportPriority priority) {
        status = latest;
    }

    @Override
    public void report(VolumeDeletion volume) {}
}
