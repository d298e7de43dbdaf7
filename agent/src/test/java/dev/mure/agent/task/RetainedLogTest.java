package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.v1.LogPart;
import dev.mure.v1.SavedLog;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which logs the supervision of tasks retains, and when. */
class RetainedLogTest extends SupervisionTestBase implements TaskAccess {
    @TempDir
    Path directory;

    private volatile CountDownLatch readable = new CountDownLatch(0);
    private final CountDownLatch reading = new CountDownLatch(1);
    private final AtomicInteger failures = new AtomicInteger();
    private Optional<SavedLogs> logs = Optional.empty();

    @Override
    Optional<SavedLogs> savedLogs() {
        logs = Optional.of(SavedLogs.open(directory, this, InstantSource.system()));
        return logs;
    }

    @AfterEach
    void closeLogs() {
        logs.ifPresent(SavedLogs::close);
    }

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink) throws IOException, InterruptedException {
        boolean fails = failures.getAndDecrement() > 0;
        reading.countDown();
        readable.await();
        if (fails) {
            throw new IOException("the engine is restarting");
        }
    }

    @Override
    public Optional<SavedLog> identifyLog(ContainerRef container) {
        return Optional.of(SavedLog.newBuilder().setTaskId(container.taskId()).setServiceId("web").build());
    }

    @Override
    public PreparedCommand prepare(ContainerRef container, TaskCommand command, boolean privileged) {
        throw new UnsupportedOperationException();
    }

    private void assignTask(TaskState desired, boolean discardLog, TaskState expected) throws Exception {
        registry.adopt(SCOPE.clusterId());
        registry.apply(
                changed(assignment("t", desired).toBuilder().setServiceId("web").setDiscardLog(discardLog).build()));
        awaitState("t", expected);
    }

    @Test
    void theLogOfAFailedTaskIsSavedAtOnceWithoutHoldingUpTheReport() throws Exception {
        readable = new CountDownLatch(1);
        assignTask(TaskState.TASK_STATE_RUNNING, false, TaskState.TASK_STATE_RUNNING);

        runtime.terminate("t", new ContainerState.Exited(1, ""));

        awaitState("t", TaskState.TASK_STATE_FAILED);
        readable.countDown();
        await().atMost(TIMEOUT).until(() -> logs.orElseThrow().has("t"));
    }

    @Test
    void anUpdateContinuesWhileALogIsBeingSaved() throws Exception {
        readable = new CountDownLatch(1);
        assignTask(TaskState.TASK_STATE_RUNNING, false, TaskState.TASK_STATE_RUNNING);
        assignTask(TaskState.TASK_STATE_REMOVE, false, TaskState.TASK_STATE_SHUTDOWN);
        reading.await();

        // Each successor waits for the stop of a task whose log is not saved yet.
        registry.apply(changed(successor("second", "t").toBuilder().setServiceId("web").build()));
        awaitState("second", TaskState.TASK_STATE_RUNNING);
        registry.apply(changed(successor("third", "second")).toBuilder()
                .addChanged(assignment("second", TaskState.TASK_STATE_REMOVE).toBuilder().setServiceId("web")).build());
        awaitState("second", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("third", TaskState.TASK_STATE_RUNNING);

        assertThat(logs.orElseThrow().has("t")).isFalse();
        readable.countDown();
        await().atMost(TIMEOUT).until(() -> logs.orElseThrow().has("t") && logs.orElseThrow().has("second"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLogOfAStoppedTaskIsSavedBeforeItsContainerIsRemoved(boolean discardLog) throws Exception {
        assignTask(TaskState.TASK_STATE_RUNNING, false, TaskState.TASK_STATE_RUNNING);

        assignTask(TaskState.TASK_STATE_REMOVE, discardLog, TaskState.TASK_STATE_SHUTDOWN);

        await().atMost(TIMEOUT).until(() -> registry.taskIdsWithContainer().isEmpty());
        assertThat(logs.orElseThrow().has("t")).isEqualTo(!discardLog);
    }

    @Test
    void aSaveIsRepeatedEvenIfTheRemovalIsAlreadyDue() throws Exception {
        failures.set(1);
        assignTask(TaskState.TASK_STATE_RUNNING, false, TaskState.TASK_STATE_RUNNING);

        assignTask(TaskState.TASK_STATE_REMOVE, false, TaskState.TASK_STATE_SHUTDOWN);

        await().atMost(TIMEOUT).until(() -> registry.taskIdsWithContainer().isEmpty());
        assertThat(logs.orElseThrow().has("t")).isTrue();
    }

    @Test
    void aFailedSaveIsRepeatedBeforeTheContainerIsRemoved() throws Exception {
        failures.set(1);
        assignTask(TaskState.TASK_STATE_RUNNING, false, TaskState.TASK_STATE_RUNNING);
        runtime.terminate("t", new ContainerState.Exited(1, ""));
        reading.await();

        assignTask(TaskState.TASK_STATE_REMOVE, false, TaskState.TASK_STATE_FAILED);

        await().atMost(TIMEOUT).until(() -> registry.taskIdsWithContainer().isEmpty());
        assertThat(logs.orElseThrow().has("t")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLogOfATaskThatTheManagersHaveForgottenIsSaved(boolean running) throws Exception {
        runtime.addContainer(SCOPE, "t", running ? new ContainerState.Running(1) : new ContainerState.Exited(0, ""));
        registry.adopt(SCOPE.clusterId());

        registry.apply(changed(assignment("t", TaskState.TASK_STATE_REMOVE).toBuilder().setDiscardLog(true).build()));

        await().atMost(TIMEOUT).until(() -> registry.taskIdsWithContainer().isEmpty());
        assertThat(logs.orElseThrow().serviceIds()).containsExactly("web");
    }
}
