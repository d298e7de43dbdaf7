package dev.mure.manager.planning.stop;

import dev.mure.v1.StopCause;

/**
 * The rules that the {@link StopGate} applies to a stop, for each cause. A test compares them with the manual's table.
 *
 * @param awaitsSuccessor true if the slot's next task must be able to start. A global slot that leaves its node has none
 */
public record StopRules(boolean awaitsSuccessor, Limit limit) {

    /** The limits on how many slots are out of service. */
    public enum Limit {
        /** The disruption budget. For a global slot that leaves its node, only an explicit one. */
        BUDGET,
        /** The same, but without the slots of a global service whose nodes are absent. */
        BUDGET_OF_PRESENT_NODES,
        /** An explicit budget, which the slots of one stop may exceed while no other slot is down. */
        EXPLICIT_BUDGET_TOGETHER,
        /** The turns in which {@link Members} leave. */
        TURNS_OF_MEMBERS,
        NONE
    }

    public static StopRules of(StopCause cause) {
        return switch (cause) {
            case STOP_CAUSE_UPDATE, STOP_CAUSE_RESTART, STOP_CAUSE_DRAIN, STOP_CAUSE_PLACEMENT ->
                    new StopRules(true, Limit.BUDGET);
            case STOP_CAUSE_ROLLBACK -> new StopRules(true, Limit.BUDGET_OF_PRESENT_NODES);
            // A move prepares the successors itself, but not of a slot that a rollout is about to replace.
            case STOP_CAUSE_MOVE -> new StopRules(false, Limit.EXPLICIT_BUDGET_TOGETHER);
            case STOP_CAUSE_SCALE_DOWN -> new StopRules(false, Limit.TURNS_OF_MEMBERS);
            case STOP_CAUSE_REDUNDANT, STOP_CAUSE_RESTORE, STOP_CAUSE_REMOVAL, STOP_CAUSE_JOB_END,
                    STOP_CAUSE_NODE_GONE -> new StopRules(false, Limit.NONE);
            case STOP_CAUSE_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalArgumentException("a stop needs a cause");
        };
    }
}
