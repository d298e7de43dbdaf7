package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.CommandProcesses;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.agent.runtime.process.ProcessRuntime;
import dev.mure.agent.task.HookRecord.Phase;
import dev.mure.features.ProtoTime;
import dev.mure.testing.StoredSamples;
import dev.mure.v1.Assignment;
import dev.mure.v1.FailedHook;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the hooks of a real process. The hooks and the program's signal handler write to one journal. */
@Timeout(120)
class PreStopHooksTest implements StatusSink {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String LOOP = "do sleep 0.05; done";
    private static final String AWAIT_RELEASE = "until [ -e release ]; " + LOOP;

    @TempDir
    Path state;
    /** Unique, because the processes of a hook are found on the whole host. */
    private final String taskId = UUID.randomUUID().toString();
    private final TaskSpec.Builder spec = TaskSpec.newBuilder();
    private ContainerRuntime runtime;
    private TaskRegistry registry;
    private volatile TaskStatus status = TaskStatus.getDefaultInstance();

    @BeforeEach
    void startAgent() throws Exception {
        Files.writeString(Files.createDirectories(state.resolve("shell/1")).resolve("image.json"), "{}");
        runtime = new ProcessRuntime(state, state.resolve("process"), "test");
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

    @Test
    void hooksThatARunningTaskGotRunInOrderBeforeTheSignal() throws Exception {
        run();
        addHook("echo first >>journal");
        addHook("echo $WORD in ${PWD##*/} >>../journal").addEnv("WORD=second").setDir(state + "/shell");

        stop(HOUR);

        awaitShutdown("first", "second in shell", "signal");
        assertThat(status.getContainer().getHooksBegun()).isTrue();
        assertThat(status.getContainer().hasFailedHook()).isFalse();
    }

    @Test
    void aFailureIsReportedAndEndsTheHooksButNotTheStop() throws Exception {
        addHook("echo first >>journal");
        addHook("echo looking; echo no replica; exit 3");
        addHook("echo third >>journal");
        run();

        stop(HOUR);

        awaitShutdown("first", "signal");
        assertThat(failure()).isEqualTo("2: exit code 3: no replica");
        assertThat(status.getError()).isEmpty();
    }

    @Test
    void aMissingProgramIsAFailure() throws Exception {
        spec.addPreStopBuilder().addCommand("/no/such/program");
        run();

        stop(HOUR);

        awaitShutdown("signal");
        assertThat(failure()).startsWith("1: exit code 127: ").contains("/no/such/program");
    }

    @Test
    void aHookIsKilledAfterTheGracePeriodAndTheProgramGetsAnother() throws Exception {
        addHook("echo waiting; echo hook >>journal; " + AWAIT_RELEASE);
        addHook("echo second >>journal");
        run("echo signal >>journal");
        stop(HOUR);
        awaitJournal("hook");

        stop(Duration.ofSeconds(3));
        await().atMost(TIMEOUT).until(() -> status.getContainer().hasFailedHook());
        stop(HOUR);

        awaitJournal("hook", "signal");
        assertThat(failure()).isEqualTo("1: timed out after 3s: waiting");
        await().atMost(TIMEOUT).until(() -> CommandProcesses.ofHook(taskId, 1).count() == 0);
        assertThat(records().get(taskId).orElseThrow().phase()).isEqualTo(StopRecord.Phase.SENT);

        restartAgent();
        stop(Duration.ZERO);
        awaitShutdown("hook", "signal");
        assertThat(failure()).as("outlasts the agent").contains("timed out");
    }

    @Test
    void theHooksShareOneGracePeriod() throws Exception {
        addHook("echo first >>journal");
        addHook("echo second >>journal; " + AWAIT_RELEASE);
        run();
        restartAgentWith(new HookRecord(pid(), 1, Phase.ENDED, System.nanoTime(), HOUR.minusSeconds(2)));

        stop(HOUR);

        awaitShutdown("second", "signal");
        assertThat(failure()).isEqualTo("2: timed out after 1h0m0s: ");
    }

    @Test
    void aRestartedAgentWaitsForTheHookAndRunsTheNext() throws Exception {
        addHook("echo first >>journal; " + AWAIT_RELEASE + "; echo released >>journal");
        addHook("echo second >>journal");
        run();
        stop(HOUR);
        awaitJournal("first");

        restartAgent();
        CommandProcesses.ofNode("node").terminate();
        stop(HOUR);
        await().during(Duration.ofSeconds(1)).untilAsserted(() -> assertThat(journal()).containsExactly("first"));
        Files.createFile(state.resolve("release"));

        awaitShutdown("first", "released", "second", "signal");
        assertThat(failure()).startsWith("1: result unknown");
    }

    @Test
    void theAbsenceOfTheAgentCostsNoHookItsTurn() throws Exception {
        addHook("echo first >>journal");
        addHook("echo second >>journal");
        run();
        Duration grace = TIMEOUT.dividedBy(2);
        restartAgentWith(new HookRecord(pid(), 1, Phase.BEGUN, System.nanoTime() - grace.toNanos(), Duration.ZERO));

        stop(grace);

        awaitShutdown("second", "signal");
    }

    @Test
    void aRestartedAgentRunsNoHookAfterAFailure() throws Exception {
        addHook("exit 1");
        addHook("echo second >>journal");
        run();
        restartAgentWith(new HookRecord(pid(), 1, Phase.FAILED, System.nanoTime(), Duration.ZERO));

        stop(HOUR);

        awaitShutdown("signal");
    }

    @Test
    void aHookMayStopTheProgramItself() throws Exception {
        addHook("kill $(cat pid); " + AWAIT_RELEASE);
        run();

        stop(HOUR);

        awaitShutdown("signal");
        assertThat(status.getContainer().hasFailedHook()).isFalse();
    }

    @Test
    void anUnhealthyTaskIsStoppedWithoutHooks() throws Exception {
        addHook("echo hook >>journal");
        spec.getContainerBuilder().getHealthBuilder().addTest("CMD-SHELL").addTest("! [ -e " + state + "/sick ]")
                .setInterval(ProtoTime.toProto(Duration.ofMillis(100))).setRetries(1);
        run();

        Files.createFile(state.resolve("sick"));

        await().atMost(TIMEOUT).until(() -> status.getState() == TaskState.TASK_STATE_FAILED);
        assertThat(journal()).containsExactly("signal");
    }

    @Test
    void readsFormat2() throws Exception {
        StoredSamples.unpack("stops-2.zip", state);
        StopRecords records = records();

        assertThat(List.of("a", "b", "c")).map(task -> (HookRecord) records.progress(task).orElseThrow())
                .map(hooks -> hooks.pid() + " " + hooks.phase() + " " + hooks.number() + " " + hooks.usedBefore())
                .containsExactly("100 BEGUN 1 PT0S", "101 ENDED 2 PT1.5S", "102 FAILED 1 PT10S");
    }

    private LifecycleHook.Builder addHook(String script) {
        return spec.addPreStopBuilder().addAllCommand(List.of("/bin/sh", "-c", script));
    }

    private void run() {
        run("echo signal >>journal; exit");
    }

    private void run(String signalHandler) {
        spec.getContainerBuilder().setImage("shell:1").setDir(state.toString()).addAllCommand(
                List.of("/bin/sh", "-c", "trap '" + signalHandler + "' TERM; echo $$ >pid; while :; " + LOOP));
        assign(TaskState.TASK_STATE_RUNNING, HOUR);
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(status.getState()).as(status.getError()).isEqualTo(TaskState.TASK_STATE_RUNNING);
            assertThat(state.resolve("pid")).isNotEmptyFile();
        });
    }

    private void stop(Duration grace) {
        assign(TaskState.TASK_STATE_SHUTDOWN, grace);
    }

    private void assign(TaskState desired, Duration grace) {
        spec.getContainerBuilder().setStopGracePeriod(ProtoTime.toProto(grace));
        Assignment assignment = SupervisionTestBase.assignment(taskId, desired).toBuilder().setSpec(spec)
                .setObserved(status.getState()).setContainer(status.getContainer()).build();
        registry.apply(SupervisionTestBase.changed(assignment));
    }

    private void restartAgent() throws Exception {
        registry.close();
        runtime.close();
        startAgent();
    }

    private void restartAgentWith(HookRecord record) throws Exception {
        records().put(taskId, record);
        restartAgent();
    }

    private StopRecords records() {
        return StopRecords.open(state, new DiskMonitor());
    }

    private long pid() {
        return status.getContainer().getPid();
    }

    private String failure() {
        FailedHook failed = status.getContainer().getFailedHook();
        return failed.getNumber() + ": " + failed.getOutcome() + ": " + failed.getOutput();
    }

    private List<String> journal() throws IOException {
        Path journal = state.resolve("journal");
        return Files.exists(journal) ? Files.readAllLines(journal) : List.of();
    }

    private void awaitJournal(String... lines) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(journal()).containsExactly(lines));
    }

    private void awaitShutdown(String... journal) throws IOException {
        await().atMost(TIMEOUT).until(() -> status.getState() == TaskState.TASK_STATE_SHUTDOWN);
        assertThat(journal()).containsExactly(journal);
    }

    @Override
    public void report(String id, TaskStatus latest, ReportPriority priority) {
        status = latest;
    }

    @Override
    public void report(VolumeDeletion volume) {}
}
