package dev.mure.cli.progress;

import dev.mure.cli.format.TaskProblemText;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.docker.DockerText;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;

/** What there is to see of each slot of a service: the task that stands for it, as far as it runs what is wanted. */
final class SlotLines {
    private SlotLines() {}

    /**
     * The lines.
     *
     * @param slots how many the service has
     */
    static List<SlotLine> of(ServiceProgress progress, int slots) {
        List<SlotLine> lines = new ArrayList<>();
        boolean global = isGlobal(progress);
        for (TaskView view : progress.getTasksList()) {
            Task task = view.getTask();
            // A slot that goes away because of a smaller number of replicas has no line; nor one whose node has to come back first.
            if (lines.size() < slots && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                    && !(global && view.getLost())) {
                String id = global ? node(task) : lines.size() + 1 + "/" + slots;
                lines.add(isCompleted(progress, view)
                        ? new SlotLine(id, DockerText.of(TaskState.TASK_STATE_COMPLETE), SlotLine.END, "")
                        : line(id, view));
            }
        }
        while (!global && lines.size() < slots) {
            lines.add(SlotLine.blank(lines.size() + 1 + "/" + slots));
        }
        return lines;
    }

    /** A global service's tasks are known by their nodes. */
    private static String node(Task task) {
        return DockerText.shortId(task.getOnlyNodeId().isEmpty() ? task.getNodeId() : task.getOnlyNodeId());
    }

    private static SlotLine line(String id, TaskView view) {
        if (!view.getUpToDate()) {
            return SlotLine.blank(id);
        }
        Task task = view.getTask();
        String error = TaskProblemText.words(view).replace('\n', ' ');
        if (!error.isEmpty()) {
            return new SlotLine(id, "", 0, error);
        }
        int position = position(task.getStatus().getState());
        return counts(view) && position > 0
                ? new SlotLine(id, DockerText.of(task.getStatus().getState()), position, "")
                : SlotLine.blank(id);
    }

    /** How far on the way to running; 0 for a task that ended. Docker's numbers, in which 2 is a state of the past. */
    private static int position(TaskState state) {
        return switch (state) {
            case TASK_STATE_NEW -> 1;
            case TASK_STATE_PENDING -> 3;
            case TASK_STATE_ASSIGNED -> 4;
            case TASK_STATE_ACCEPTED -> 5;
            case TASK_STATE_PREPARING -> 6;
            case TASK_STATE_READY -> 7;
            case TASK_STATE_STARTING -> 8;
            case TASK_STATE_RUNNING -> SlotLine.END;
            case TASK_STATE_COMPLETE, TASK_STATE_SHUTDOWN, TASK_STATE_FAILED, TASK_STATE_REJECTED, TASK_STATE_REMOVE,
                    TASK_STATE_ORPHANED, UNRECOGNIZED -> 0;
        };
    }

    /** Whether a task runs what is wanted and is meant to live. */
    static boolean counts(TaskView view) {
        return view.getUpToDate() && !view.getLost()
                && view.getTask().getDesired().getState().getNumber() <= TaskState.TASK_STATE_RUNNING_VALUE;
    }

    /**
     * How many slots there are to wait for. What is bound to a node that is down goes on when that is back, and nobody can say when
     * that will be.
     */
    static int slots(ServiceProgress progress) {
        ServiceSpec spec = progress.getService().getSpec();
        if (!isGlobal(progress)) {
            return spec.hasReplicatedJob()
                    ? spec.getReplicatedJob().getTotalCompletions()
                    : spec.getReplicated().getReplicas();
        }
        int slots = progress.getService().getDesiredTasks() + progress.getService().getCompletedTasks();
        for (TaskView view : progress.getTasksList()) {
            slots -= view.getLost() ? 1 : 0;
        }
        return slots;
    }

    /** How many tasks are as the service asks: they run, or have done what they are there for. Of a job only the latter counts. */
    static int asAsked(ServiceProgress progress) {
        if (isJob(progress)) {
            return completed(progress);
        }
        int running = 0;
        for (TaskView view : progress.getTasksList()) {
            if (counts(view) && view.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING) {
                running++;
            }
        }
        return running + completed(progress);
    }

    /** How many tasks have done what they are there for. */
    static int completed(ServiceProgress progress) {
        int completed = 0;
        for (TaskView view : progress.getTasksList()) {
            completed += isCompleted(progress, view) ? 1 : 0;
        }
        return completed;
    }

    /** How many slots nothing will start again although their tasks failed. */
    static int givenUp(ServiceProgress progress) {
        RestartPolicy policy = progress.getService().getSpec().getTask().getRestart();
        if (policy.getCondition() != RestartPolicy.Condition.NONE && policy.getMaxAttempts() == 0) {
            return 0;
        }
        int givenUp = 0;
        for (TaskView view : progress.getTasksList()) {
            givenUp += isOver(view) && !isCompleted(progress, view) ? 1 : 0;
        }
        return givenUp;
    }

    /** An end with exit code 0 is what is asked of a task that its restart policy does not start again then. */
    private static boolean isCompleted(ServiceProgress progress, TaskView view) {
        return isOver(view) && view.getTask().getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                && switch (progress.getService().getSpec().getTask().getRestart().getCondition()) {
                    case NONE, ON_FAILURE -> true;
                    case ANY, CONDITION_UNSPECIFIED, UNRECOGNIZED -> false;
                };
    }

    /** Whether the slot's last task of what is wanted ended and none follows it. */
    private static boolean isOver(TaskView view) {
        Task task = view.getTask();
        return view.getUpToDate() && task.getDesired().getState() == TaskState.TASK_STATE_SHUTDOWN
                && task.getStatus().getState().getNumber() > TaskState.TASK_STATE_RUNNING_VALUE;
    }

    static boolean isGlobal(ServiceProgress progress) {
        return switch (progress.getService().getSpec().getModeCase()) {
            case GLOBAL, GLOBAL_JOB -> true;
            case REPLICATED, REPLICATED_JOB, MODE_NOT_SET -> false;
        };
    }

    /** Whether its tasks are there to end. */
    static boolean isJob(ServiceProgress progress) {
        ServiceSpec spec = progress.getService().getSpec();
        return spec.hasReplicatedJob() || spec.hasGlobalJob();
    }
}
