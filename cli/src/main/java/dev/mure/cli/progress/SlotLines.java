package dev.mure.cli.progress;

import dev.mure.cli.format.TaskProblemText;
import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import dev.mure.client.outcome.SlotCounts;
import dev.mure.docker.DockerText;
import dev.mure.v1.ServiceProgress;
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
        boolean global = SlotCounts.isGlobal(progress);
        for (TaskView view : progress.getTasksList()) {
            Task task = view.getTask();
            // Skip slots that are being removed by a scale-down, and slots of a global service whose node is down.
            if (lines.size() < slots && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                    && !(global && view.getLost())) {
                String id = global ? shortNodeId(task) : lines.size() + 1 + "/" + slots;
                lines.add(SlotCounts.isCompleted(progress, view)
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
    static String shortNodeId(Task task) {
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
        return SlotCounts.isActive(view) && position > 0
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
}
