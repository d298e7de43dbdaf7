package dev.mure.client.outcome;

import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;

/** Counts the slots of a service by the state of their up-to-date tasks. */
public final class SlotCounts {
    private SlotCounts() {}

    /** True if the task is up to date, is not lost, and has a desired state of at most RUNNING. */
    public static boolean isActive(TaskView view) {
        return view.getUpToDate() && !view.getLost()
                && view.getTask().getDesired().getState().getNumber() <= TaskState.TASK_STATE_RUNNING_VALUE;
    }

    /**
     * Returns the number of slots to wait for. Excludes slots bound to a node that is down, because they make no
     * progress until the node returns, which may take indefinitely.
     */
    public static int slotCount(ServiceProgress progress) {
        if (progress.getSingleSlot()) {
            return 1;
        }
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
    public static int convergedCount(ServiceProgress progress) {
        if (isJob(progress)) {
            return completedCount(progress);
        }
        int running = 0;
        for (TaskView view : progress.getTasksList()) {
            if (isRunning(view) && !(progress.getSingleSlot() && view.getTask().getRestartRequested())) {
                running++;
            }
        }
        return running + completedCount(progress);
    }

    /** A task that fails its health check does not count, after an early pass or because it is kept. */
    static boolean isRunning(TaskView view) {
        return isActive(view) && view.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING
                && view.getTask().getStatus().getContainer().getProvisionalHealth() != ProvisionalHealth.FAILING
                && !view.getTask().getStatus().getContainer().getUnhealthy();
    }

    /** True if the task is on its way to RUNNING, and has reported no obstacle. */
    static boolean isStarting(TaskView view) {
        return isActive(view) && view.getTask().getStatus().getError().isEmpty()
                && view.getTask().getStatus().getState().getNumber() < TaskState.TASK_STATE_RUNNING_VALUE;
    }

    /** True if all tasks have completed, so that nothing is left to monitor. */
    public static boolean allCompleted(ServiceProgress progress) {
        return slotCount(progress) > 0 && completedCount(progress) == slotCount(progress);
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
    public static boolean isCompleted(ServiceProgress progress, TaskView view) {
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

    public static boolean isGlobal(ServiceProgress progress) {
        return switch (progress.getService().getSpec().getModeCase()) {
            case GLOBAL, GLOBAL_JOB -> true;
            case REPLICATED, REPLICATED_JOB, MODE_NOT_SET -> false;
        };
    }

    public static boolean isJob(ServiceProgress progress) {
        ServiceSpec spec = progress.getService().getSpec();
        return spec.hasReplicatedJob() || spec.hasGlobalJob();
    }
}
