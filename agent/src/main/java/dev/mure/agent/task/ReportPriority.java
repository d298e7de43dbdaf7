package dev.mure.agent.task;

import dev.mure.v1.TaskState;

/** The urgency of a status report. Each report costs the cluster a commit. */
public enum ReportPriority {
    /** The cluster cannot proceed without this status. */
    IMMEDIATE,
    /** A progress status that is soon outdated. It is sent with the next report, or after the linger time. */
    DEFERRED;

    /**
     * Returns the priority for a task that has reached a state.
     *
     * @param hasSuccessor true if this node starts a replacement task by itself, so that the replacement's status is
     *     the one that matters
     * @param hasVolume true if the task writes to a volume that outlives it; the location of the data must be recorded
     *     in case the node is lost
     */
    static ReportPriority of(TaskState state, boolean hasSuccessor, boolean hasVolume) {
        return switch (state) {
            case TASK_STATE_NEW, TASK_STATE_PENDING, TASK_STATE_ASSIGNED, TASK_STATE_ACCEPTED, TASK_STATE_PREPARING ->
                    DEFERRED;
            case TASK_STATE_STARTING -> hasVolume ? IMMEDIATE : DEFERRED;
            case TASK_STATE_SHUTDOWN -> hasSuccessor ? DEFERRED : IMMEDIATE;
            case TASK_STATE_READY, TASK_STATE_RUNNING, TASK_STATE_COMPLETE, TASK_STATE_FAILED, TASK_STATE_REJECTED,
                    TASK_STATE_REMOVE, TASK_STATE_ORPHANED, UNRECOGNIZED -> IMMEDIATE;
        };
    }
}
