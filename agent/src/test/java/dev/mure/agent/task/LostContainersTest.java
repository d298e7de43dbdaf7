package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.docker.PrivateEngine;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests tasks whose containers keep running although a real engine no longer has them. */
@Tag("long")
@Tag("images")
class LostContainersTest implements StatusSink {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    Path directory;
    private volatile TaskStatus status = TaskStatus.getDefaultInstance();
    private volatile Optional<ProcessHandle> process = Optional.empty();
    private volatile boolean endedWhileRunning;

    private TaskRegistry startAgent(ContainerRuntime runtime, Assignment.Builder assignment) throws Exception {
        TaskRegistry registry = new TaskRegistry("node", runtime, NetworkAccess.NONE, PushedImageProvider.NONE, this,
                SupervisionSettings.defaults(), true, () -> {}, Optional.empty(), new DiskMonitor(),
                StopRecords.open(directory, new DiskMonitor()));
        registry.adopt("cluster");
        registry.apply(SupervisionTestBase.changed(assignment.build()));
        return registry;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theProcessGetsItsSignalAndIsGoneBeforeTheTaskEnds(boolean agentRestarts) throws Exception {
        Path configuration = directory.resolve("daemon.json");
        Path output = Files.createDirectory(directory.resolve("output"));
        Assignment.Builder assignment = SupervisionTestBase.assignment("a", TaskState.TASK_STATE_RUNNING).toBuilder();
        assignment.getSpecBuilder().setContainer(ContainerSpec.newBuilder().setImage(PrivateEngine.IMAGE)
                .setStopGracePeriod(ProtoTime.toProto(Duration.ofSeconds(3)))
                .addMounts(
                        Mount.newBuilder().setType(Mount.Type.BIND).setSource(output.toString()).setTarget("/output"))
                .addAllCommand(List.of("/bin/sh", "-c",
                        "trap ': >/output/signal' TERM; : >/output/ready; while :; do sleep 0.05; done")));
        PrivateEngine engine = PrivateEngine.startWithLiveRestoreOrSkip(configuration);
        Optional<ProcessHandle> shim = Optional.empty();
        try (ContainerRuntime runtime = PrivateEngine.newRuntime(engine.address())) {
            TaskRegistry registry = startAgent(runtime, assignment);
            await().atMost(TIMEOUT).until(
                    () -> status.getState() == TaskState.TASK_STATE_RUNNING && Files.exists(output.resolve("ready")));
            process = ProcessHandle.of(status.getContainer().getPid());
            shim = process.flatMap(ProcessHandle::parent);
            assignment.setObserved(status.getState()).setContainer(status.getContainer());
            if (agentRestarts) {
                registry.close();
            }

            engine.restartAndLose(status.getContainer().getId(), configuration);
            if (agentRestarts) {
                registry = startAgent(runtime, assignment);
            }

            await().atMost(TIMEOUT).until(() -> status.getState() != TaskState.TASK_STATE_RUNNING);
            registry.close();
            assertThat(endedWhileRunning).isFalse();
            assertThat(output.resolve("signal")).exists();
        } finally {
            process.ifPresent(ProcessHandle::destroyForcibly);
            shim.ifPresent(ProcessHandle::destroyForcibly);
            engine.stop();
        }
    }

    @Override
    public void report(String taskId, TaskStatus latest, ReportPriority priority) {
        if (latest.getState() != TaskState.TASK_STATE_RUNNING && process.filter(ProcessHandle::isAlive).isPresent()) {
            endedWhileRunning = true;
        }
        status = latest;
    }

    @Override
    public void report(VolumeDeletion volume) {}
}
