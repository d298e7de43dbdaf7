package dev.mure.cli.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.testing.SampleViews;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Restart;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TaskView;
import org.junit.jupiter.api.Test;

class TaskProblemTextTest {
    /** Returns a task that was prepared five seconds ago, at state clock 100 s, and may start at 140 s. */
    private static TaskView waitingTask(int consecutiveRestarts) {
        Task task = Task.newBuilder().setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_READY))
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_READY).setClockMillis(100_000)
                        .setAt(SampleViews.secondsAgo(5)))
                .setRestart(Restart.newBuilder().setInARow(consecutiveRestarts).setNotBeforeClockMillis(140_000))
                .build();
        return TaskView.newBuilder().setTask(task).build();
    }

    @Test
    void showsTheTimeUntilTheNextRestart() {
        assertThat(TaskProblemText.describe(waitingTask(4), SampleViews.NOW))
                .isEqualTo("crash loop: 4 restarts in a row, next in 35s");
        assertThat(TaskProblemText.describe(waitingTask(4), SampleViews.NOW.plusSeconds(34).plusMillis(1)))
                .isEqualTo("crash loop: 4 restarts in a row, next in 1s");
        assertThat(TaskProblemText.describe(waitingTask(4), SampleViews.NOW.plusSeconds(35)))
                .isEqualTo("crash loop: 4 restarts in a row, next is due");
    }

    @Test
    void omitsTheTimeIfUnknown() {
        TaskView.Builder task = waitingTask(2).toBuilder();
        task.getTaskBuilder().getStatusBuilder().clearClockMillis();

        assertThat(TaskProblemText.describe(task.build(), SampleViews.NOW))
                .isEqualTo("crash loop: 2 restarts in a row");
        assertThat(TaskProblemText.describe(task.build())).isEqualTo("crash loop: 2 restarts in a row");
    }

    @Test
    void isEmptyForASingleRestartOrARunningTask() {
        assertThat(TaskProblemText.describe(waitingTask(1), SampleViews.NOW)).isEmpty();
        TaskView.Builder running = waitingTask(4).toBuilder();
        running.getTaskBuilder().getDesiredBuilder().setState(TaskState.TASK_STATE_RUNNING);
        assertThat(TaskProblemText.describe(running.build(), SampleViews.NOW)).isEmpty();
    }

    @Test
    void startsWithTheReason() {
        assertThat(TaskProblemText.describe(waitingTask(1).toBuilder().setTrouble("no such image: web:9").build()))
                .isEqualTo("no such image: web:9");
        assertThat(TaskProblemText.describe(waitingTask(4).toBuilder().setTrouble("no such image: web:9").build(),
                SampleViews.NOW))
                .isEqualTo("no such image: web:9; crash loop: 4 restarts in a row, next in 35s");
    }

    @Test
    void showsTheTasksOwnError() {
        TaskView.Builder waiting = waitingTask(4).toBuilder();
        waiting.getTaskBuilder().getStatusBuilder().setError("no suitable node");
        assertThat(TaskProblemText.describe(waiting.build(), SampleViews.NOW)).isEqualTo("no suitable node");
    }
}
