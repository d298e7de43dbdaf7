package dev.mure.agent.task;

import dev.mure.v1.TaskState;

/** Compares task states, which only advance along one scale. */
final class TaskStateOrder {

    private TaskStateOrder() {}

    /** Returns true for states above RUNNING. Such a task is never started again. */
    static boolean ended(TaskState state) {
        return atLeast(state, TaskState.TASK_STATE_COMPLETE);
    }

    /** Returns true if the desired state requires the task to stop. */
    static boolean stops(TaskState desired) {
        return atLeast(desired, TaskState.TASK_STATE_SHUTDOWN);
    }

    static boolean atLeast(TaskState state, TaskState other) {
        return rank(state) >= rank(other);
    }

    static boolean before(TaskState state, TaskState other) {
        return rank(state) < rank(other);
    }

    static TaskState further(TaskState one, TaskState other) {
        return before(one, other) ? other : one;
    }

    /** A state from a newer version ranks as unset: no desired state, and nothing observed. */
    private static int rank(TaskState state) {
        return state == TaskState.UNRECOGNIZED ? 0 : state.getNumber();
    }
}
