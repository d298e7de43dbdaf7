package dev.mure.cli.format;

import dev.mure.docker.DockerText;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.time.Instant;

/** Describes why a task is not running, and its crash loop after several consecutive failures. */
public final class TaskProblemText {
    /** A single restart is not reported as a crash loop. */
    private static final int MIN_CRASH_LOOP_RESTARTS = 2;

    private TaskProblemText() {}

    /**
     * Describes the problem, for example {@code task: non-zero exit (1); crash loop: 4 restarts in a row}; empty if
     * there is none.
     */
    public static String describe(TaskView view) {
        String error = view.getTask().getStatus().getError();
        String reason = view.getTrouble().isEmpty() ? error : view.getTrouble();
        // A task's own error takes precedence; the crash loop is reported while the task waits to start.
        String loop = error.isEmpty() ? crashLoop(view.getTask()) : "";
        return reason + (reason.isEmpty() || loop.isEmpty() ? "" : "; ") + loop;
    }

    /**
     * Describes the problem with the time of the next start: {@code …; crash loop: 4 restarts in a row, next in 35s}.
     *
     * @param now compared with the task's status time, which is recorded on both the state clock and the wall clock
     */
    public static String describe(TaskView view, Instant now) {
        String description = describe(view);
        Task task = view.getTask();
        if (crashLoop(task).isEmpty() || !task.getStatus().getError().isEmpty() || !task.getStatus().hasAt()
                || task.getStatus().getClockMillis() == 0) {
            return description;
        }
        Duration remaining = Duration
                .ofMillis(task.getRestart().getNotBeforeClockMillis() - task.getStatus().getClockMillis())
                .minus(DockerText.since(task.getStatus().getAt(), now));
        long seconds = (remaining.toMillis() + 999) / 1000;
        return description
                + (seconds > 0 ? ", next in " + GoDuration.format(Duration.ofSeconds(seconds)) : ", next is due");
    }

    private static String crashLoop(Task task) {
        boolean waiting = task.getDesired().getState() == TaskState.TASK_STATE_READY;
        return waiting && task.getRestart().getInARow() >= MIN_CRASH_LOOP_RESTARTS
                ? "crash loop: " + task.getRestart().getInARow() + " restarts in a row"
                : "";
    }
}
