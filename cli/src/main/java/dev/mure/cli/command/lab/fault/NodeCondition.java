package dev.mure.cli.command.lab.fault;

import java.time.Duration;
import java.util.Set;

/**
 * The faults currently in effect on a node.
 *
 * @param clockOffset the offset of the node's clock; positive if it is ahead
 */
public record NodeCondition(String name, boolean manager, RunState runState, Set<String> cutFrom, Duration clockOffset,
        boolean diskFull) {
    /** The state of the node's process. */
    public enum RunState {
        RUNNING, PAUSED, KILLED,
        /** Exited by itself, as an expected result of an injected fault. */
        ENDED,
        /** Exited by itself unexpectedly. */
        CRASHED
    }

    /** True if the node is expected to function. */
    boolean isOperational() {
        return runState == RunState.RUNNING && !diskFull;
    }

    boolean canReach(NodeCondition other) {
        return isOperational() && other.isOperational() && !cutFrom.contains(other.name);
    }
}
