package dev.mure.agent.task;

import dev.mure.v1.TaskState;

/** Compares task states, which only advance along one scale. */
final class TaskStateOrder {

    private TaskStateOrder() {}

    /** Returns true for states above RUNNING. Such a task is never started again. */
    static boolean isTerminal(TaskState state) {
        return isAtLeast(state, TaskState.TASK_STATE_COMPLETE);
    }

    /** Returns true if the desired state requires the task to stop. */
    static boolean requiresStop(TaskState desired) {
        return isAtLeast(desired, TaskState.TASK_STATE_SHUTDOWN);
    }

    static boolean isAtLeast(TaskState state, TaskState other) {
        return rank(state) >= rank(other);
    }

    static boolean isBefore(TaskState state, TaskState other) {
        return rank(state) < rank(other);
    }

    static TaskState max(TaskState state, TaskState other) {
        return isBefore(state, other) ? other : state;
    }

    /** A state from a newer version ranks as unset: no desired state, and nothing observed. */
    private static int rank(TaskState state) {
        return state == TaskState.UNRECOGNIZED ? 0 : state.getNumber();
    }
}
