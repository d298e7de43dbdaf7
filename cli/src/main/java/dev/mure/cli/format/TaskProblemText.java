package dev.mure.cli.format;

import dev.mure.docker.DockerText;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.time.Instant;

/** What there is to say of a task that does not run: why, and how it goes on after several failures in a row. */
public final class TaskProblemText {
    /** A single restart is nothing to talk about. */
    private static final int FEWEST_RESTARTS = 2;

    private TaskProblemText() {}

    /** For example {@code task: non-zero exit (1); crash loop: 4 restarts in a row}; empty if nothing is wrong. */
    public static String words(TaskView view) {
        String error = view.getTask().getStatus().getError();
        String why = view.getTrouble().isEmpty() ? error : view.getTrouble();
        // An error of its own is news; the loop is what there is to say while it waits.
        String loop = error.isEmpty() ? crashLoop(view.getTask()) : "";
        return why + (why.isEmpty() || loop.isEmpty() ? "" : "; ") + loop;
    }

    /**
     * The same with the time of the next start: {@code …; crash loop: 4 restarts in a row, next in 35s}.
     *
     * @param now compared with the task's own times, each of which is known on the state's clock and on the wall
     */
    public static String words(TaskView view, Instant now) {
        String words = words(view);
        Task task = view.getTask();
        if (crashLoop(task).isEmpty() || !task.getStatus().getError().isEmpty() || !task.getStatus().hasAt()
                || task.getStatus().getClockMillis() == 0) {
            return words;
        }
        Duration left = Duration
                .ofMillis(task.getRestart().getNotBeforeClockMillis() - task.getStatus().getClockMillis())
                .minus(DockerText.since(task.getStatus().getAt(), now));
        long seconds = (left.toMillis() + 999) / 1000;
        return words + (seconds > 0 ? ", next in " + GoDuration.print(Duration.ofSeconds(seconds)) : ", next is due");
    }

    private static String crashLoop(Task task) {
        boolean waits = task.getDesired().getState() == TaskState.TASK_STATE_READY;
        return waits && task.getRestart().getInARow() >= FEWEST_RESTARTS
                ? "crash loop: " + task.getRestart().getInARow() + " restarts in a row"
                : "";
    }
}
