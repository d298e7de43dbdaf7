package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FailedTaskLogs;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.v1.LogPart;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskState;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which logs the supervision of tasks retains, and when. */
class RetainedLogTest extends SupervisionTestBase implements TaskAccess {
    @TempDir
    Path directory;

    private final List<TaskState> reportedWhenRead = new CopyOnWriteArrayList<>();
    private volatile CountDownLatch readable = new CountDownLatch(0);
    private Optional<FailedTaskLogs> logs = Optional.empty();

    @Override
    Optional<FailedTaskLogs> failedLogs() {
        logs = Optional.of(FailedTaskLogs.open(directory, this, InstantSource.system()));
        return logs;
    }

    @AfterEach
    void closeLogs() {
        logs.ifPresent(FailedTaskLogs::close);
    }

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink) throws InterruptedException {
        readable.await();
        reportedWhenRead.add(lastStatus(container.taskId()).getState());
    }

    @Override
    public RunningCommand exec(ContainerRef container, TaskCommand command) {
        throw new UnsupportedOperationException();
    }

    private void assignTask(TaskState desired, boolean timedOut) throws Exception {
        registry.adopt(SCOPE.clusterId());
        registry.apply(changed(assignment("t", desired).toBuilder().setServiceId("web").setTimedOut(timedOut).build()));
        awaitState("t", desired);
    }

    @Test
    void savesTheLogBeforeItReportsTheFailure() throws Exception {
        assignTask(TaskState.TASK_STATE_RUNNING, false);
        runtime.terminate("t", new ContainerState.Exited(1, ""));
        awaitState("t", TaskState.TASK_STATE_FAILED);

        assertThat(directory.resolve("web.t")).exists();
        assertThat(reportedWhenRead).containsExactly(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void aSlowLogDoesNotHoldUpTheReport() throws Exception {
        registry.close();
        closeLogs();
        registry = newRegistry(SHORT_TIMEOUT_SETTINGS);
        readable = new CountDownLatch(1);
        assignTask(TaskState.TASK_STATE_RUNNING, false);
        runtime.terminate("t", new ContainerState.Exited(1, ""));
        awaitState("t", TaskState.TASK_STATE_FAILED);

        readable.countDown();
        await().atMost(TIMEOUT).until(() -> logs.orElseThrow().has("t"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void retainsTheLogOfAStoppedTaskOnlyIfItsJobTimedOut(boolean timedOut) throws Exception {
        assignTask(TaskState.TASK_STATE_RUNNING, false);
        assignTask(TaskState.TASK_STATE_SHUTDOWN, timedOut);

        assertThat(logs.orElseThrow().has("t")).isEqualTo(timedOut);
    }
}
