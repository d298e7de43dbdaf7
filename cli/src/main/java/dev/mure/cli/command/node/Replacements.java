package dev.mure.cli.command.node;

import dev.mure.cli.command.Invocation;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TaskView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Tracks the slots that a drain takes off a node, until each has been seen running elsewhere. */
final class Replacements {
    private final Invocation invocation;
    /** The slots that were seen running on the node. A service that was already broken must not block the drain. */
    private final Set<String> wereRunning = new HashSet<>();
    /** The slot of each task that has run on the node, by id. An earlier command may have stopped the task. */
    private final Map<String, String> predecessors = new HashMap<>();
    private final Set<String> replaced = new HashSet<>();

    Replacements(Invocation invocation) {
        this.invocation = invocation;
    }

    void observe(List<TaskView> tasksOnNode) {
        for (TaskView view : tasksOnNode) {
            if (!view.getGlobal() && view.getJobRun() == 0
                    && (isRunning(view) || view.getTask().getStatus().getRunningClockMillis() > 0)) {
                predecessors.put(view.getTask().getId(), slot(view));
                if (isRunning(view)) {
                    wereRunning.add(slot(view));
                }
            }
        }
    }

    /** Returns a line for each replacement that is on its way. The drain has warned of those that no node can take. */
    List<String> findStarting() {
        if (predecessors.isEmpty()) {
            return List.of();
        }
        ListTasksRequest request = ListTasksRequest.newBuilder()
                .addAllNames(predecessors.values().stream().distinct().map(slot -> slot + '.').toList())
                .addDesiredStates(TaskState.TASK_STATE_READY).addDesiredStates(TaskState.TASK_STATE_RUNNING).build();
        Map<String, String> starting = new TreeMap<>();
        for (TaskView view : invocation.client().poll(request, ListTasksResponse.getDefaultInstance()).getTasksList()) {
            Task task = view.getTask();
            if (isRunning(view)) {
                replaced.add(slot(view));
            } else if (isStarting(view)
                    && (wereRunning.contains(slot(view)) || predecessors.containsKey(task.getPredecessorId()))) {
                starting.put(slot(view), slot(view) + ": its replacement task is "
                        + (view.getTrouble().isEmpty() ? "starting" : "not running: " + view.getTrouble()));
            }
        }
        starting.keySet().removeAll(replaced);
        return List.copyOf(starting.values());
    }

    private static String slot(TaskView view) {
        return view.getServiceName() + '.' + view.getTask().getSlot();
    }

    private static boolean isRunning(TaskView view) {
        return view.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING && !view.getLost();
    }

    private static boolean isStarting(TaskView view) {
        TaskStatus status = view.getTask().getStatus();
        boolean unschedulable = view.getTask().getNodeId().isEmpty() && !status.getError().isEmpty();
        return status.getStateValue() < TaskState.TASK_STATE_RUNNING_VALUE && !view.getLost() && !unschedulable;
    }
}
