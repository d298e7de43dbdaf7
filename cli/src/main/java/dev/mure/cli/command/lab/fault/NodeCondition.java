package dev.mure.cli.command.lab.fault;

import java.time.Duration;
import java.util.Set;

/**
 * The faults currently in effect on a node.
 *
 * @param clockOffset the offset of the node's clock; positive if it is ahead
 * @param lossyRestore true for a manager that was restored while the others had no quorum, so that writes may be lost
 */
public record NodeCondition(String name, boolean manager, RunState runState, Set<String> cutFrom, Duration clockOffset,
        boolean diskFull, boolean lossyRestore, CloneState cloneState) {
    /** The state of the node's process. */
    public enum RunState {
        RUNNING, PAUSED, KILLED,
        /** Exited by itself, as an expected result of an injected fault. */
        ENDED,
        /** Exited by itself unexpectedly. */
        CRASHED
    }

    /** The state of the node's clone. */
    public enum CloneState {
        NONE, RUNNING, EXITED
    }

    /** True if the node is expected to function. */
    boolean isOperational() {
        return runState == RunState.RUNNING && !diskFull;
    }

    boolean canReach(NodeCondition other) {
        return isOperational() && other.isOperational() && !cutFrom.contains(other.name);
    }
}
