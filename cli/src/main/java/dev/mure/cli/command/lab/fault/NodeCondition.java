package dev.mure.cli.command.lab.fault;

import java.time.Duration;
import java.util.Set;

/**
 * The faults currently in effect on a node.
 *
 * @param clockOffset the offset of the node's clock; positive if it is ahead
 */
public record NodeCondition(String name, boolean manager, Life life, Set<String> cutFrom, Duration clock,
        boolean diskFull) {
    /** The state of the node's process. */
    public enum Life {
        RUNNING, PAUSED, KILLED,
        /** Exited by itself, as an expected result of an injected fault. */
        ENDED,
        /** Exited by itself unexpectedly. */
        CRASHED
    }

    /** True if the node is expected to function. */
    boolean works() {
        return life == Life.RUNNING && !diskFull;
    }

    boolean reaches(NodeCondition other) {
        return works() && other.works() && !cutFrom.contains(other.name);
    }
}
