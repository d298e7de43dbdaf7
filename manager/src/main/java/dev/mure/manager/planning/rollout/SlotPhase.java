package dev.mure.manager.planning.rollout;

/** The phases of a slot in a rollout, in order. They are derived by {@link SlotTimeline}, and never stored. */
public enum SlotPhase {
    /** Has no lane. Its new task may be prepared ahead. */
    QUEUED,
    /** Waits for its new task to be created and assigned to a node. */
    SCHEDULING,
    /** Waits for the image and the container. */
    PREPARING,
    /** Waits until the new task may start: for the disruption budget, its data or a restart delay. */
    PREPARED,
    /** Waits for an old task that is within its shutdown delay, drain period, hooks or grace period. */
    STOPPING,
    /** Waits for the new task to start, and to pass its health check. */
    STARTING,
    /** Waits for a new task that has passed an early health check, and now fails its checks. */
    FAILING_CHECK,
    /** Keeps its old task, because the new task of another slot fails its checks. */
    FROZEN,
    /** Waits until the new task has run for the min-healthy time. */
    MIN_HEALTHY,
    /** Keeps its old task beyond the min-healthy time, because it is in the first batch. */
    FIRST_BATCH,
    /** Keeps its old task beyond the min-healthy time, because the update was resumed after a failure. */
    PROBATION,
    /** Waits for nothing: the planner's next step settles it. */
    HEALTHY,
    /** Has settled, and keeps its lane for the update delay. */
    DELAY,
    /** Has settled, and keeps its lane beyond the update delay, because it is in the first batch. */
    PROVING,
    /** Has settled, as healthy or as failed, and has freed its lane. */
    SETTLED
}
