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

/**
 * Derives the progress of each slot of a service from the slot's current task, provided that the task runs the desired
 * revision.
 */
final class SlotLines {
    private SlotLines() {}

    /**
     * Returns one line per slot.
     *
     * @param slots the service's number of slots
     */
    static List<SlotLine> of(ServiceProgress progress, int slots) {
        List<SlotLine> lines = new ArrayList<>();
        boolean global = isGlobal(progress);
        for (TaskView view : progress.getTasksList()) {
            Task task = view.getTask();
            // Skip slots that are being removed by a scale-down, and slots of a global service whose node is down.
            if (lines.size() < slots && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                    && !(global && view.getLost())) {
                String id = global ? shortNodeId(task) : lines.size() + 1 + "/" + slots;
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

    /** Returns the short node id, which identifies a task of a global service. */
    private static String shortNodeId(Task task) {
        return DockerText.shortId(task.getOnlyNodeId().isEmpty() ? task.getNodeId() : task.getOnlyNodeId());
    }

    private static SlotLine line(String id, TaskView view) {
        if (!view.getUpToDate()) {
            return SlotLine.blank(id);
        }
        Task task = view.getTask();
        String error = TaskProblemText.describe(view).replace('\n', ' ');
        if (!error.isEmpty()) {
            return new SlotLine(id, "", 0, error);
        }
        int position = position(task.getStatus().getState());
        return isActive(view) && position > 0
                ? new SlotLine(id, DockerText.of(task.getStatus().getState()), position, "")
                : SlotLine.blank(id);
    }

    /**
     * Returns the progress towards RUNNING; 0 for a terminal state. These are Docker's numbers, in which 2 is an
     * obsolete state.
     */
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

    /** True if the task is up to date, is not lost, and has a desired state of at most RUNNING. */
    static boolean isActive(TaskView view) {
        return view.getUpToDate() && !view.getLost()
                && view.getTask().getDesired().getState().getNumber() <= TaskState.TASK_STATE_RUNNING_VALUE;
    }

    /**
     * Returns the number of slots to wait for. Excludes slots bound to a node that is down, because they make no
     * progress until the node returns, which may take indefinitely.
     */
    static int slotCount(ServiceProgress progress) {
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

    /** Returns the number of tasks that are running or have completed. For a job, only completed tasks count. */
    static int convergedCount(ServiceProgress progress) {
        if (isJob(progress)) {
            return completedCount(progress);
        }
        int running = 0;
        for (TaskView view : progress.getTasksList()) {
            if (isActive(view) && view.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING) {
                running++;
            }
        }
        return running + completedCount(progress);
    }

    /** Returns the number of tasks that have completed. */
    static int completedCount(ServiceProgress progress) {
        int completed = 0;
        for (TaskView view : progress.getTasksList()) {
            completed += isCompleted(progress, view) ? 1 : 0;
        }
        return completed;
    }

    /** Returns the number of slots whose task failed and will not be restarted. */
    static int permanentlyFailedCount(ServiceProgress progress) {
        RestartPolicy policy = progress.getService().getSpec().getTask().getRestart();
        if (policy.getCondition() != RestartPolicy.Condition.NONE && policy.getMaxAttempts() == 0) {
            return 0;
        }
        int failed = 0;
        for (TaskView view : progress.getTasksList()) {
            failed += isTerminated(view) && !isCompleted(progress, view) ? 1 : 0;
        }
        return failed;
    }

    /** True if the task exited with code 0 and its restart policy does not restart it in that case. */
    private static boolean isCompleted(ServiceProgress progress, TaskView view) {
        return isTerminated(view) && view.getTask().getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                && switch (progress.getService().getSpec().getTask().getRestart().getCondition()) {
                    case NONE, ON_FAILURE -> true;
                    case ANY, CONDITION_UNSPECIFIED, UNRECOGNIZED -> false;
                };
    }

    /** True if the slot's latest up-to-date task has terminated and has no successor. */
    private static boolean isTerminated(TaskView view) {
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

    static boolean isJob(ServiceProgress progress) {
        ServiceSpec spec = progress.getService().getSpec();
        return spec.hasReplicatedJob() || spec.hasGlobalJob();
    }
}
