package dev.mure.cli.command.lab.fault;

import java.time.Duration;
import java.util.Set;

/**
 * What was done to a node and is still so.
 *
 * @param clock how far it is ahead
 */
public record NodeCondition(String name, boolean manager, Life life, Set<String> cutFrom, Duration clock,
        boolean diskFull) {
    /** Of its process. */
    public enum Life {
        RUNNING, PAUSED, KILLED,
        /** By itself, for a reason that it was given. */
        ENDED,
        /** By itself, and nobody asked for that. */
        CRASHED
    }

    /** Whether it ought to do its work. */
    boolean works() {
        return life == Life.RUNNING && !diskFull;
    }

    boolean reaches(NodeCondition other) {
        return works() && other.works() && !cutFrom.contains(other.name);
    }
}
