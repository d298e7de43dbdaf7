package dev.mure.manager.planning.quota;

import dev.mure.v1.Node;

/** Relates the heap of a manager to the size of the state. */
public final class ManagerHeaps {

    private static final long STEP_MEBIBYTES = 256;

    private ManagerHeaps() {}

    /**
     * True if the node's manager is known to have too little heap for a state of this size. A manager that installs a
     * snapshot holds two states, and needs the last fifth for Raft's log, responses and garbage.
     */
    public static boolean isTooSmall(Node node, long size) {
        long heap = node.getManager().getMaxHeapBytes();
        return heap > 0 && size > heap / 5 * 2;
    }

    /** Returns the step that gives a manager the heap for which this size would be the default quota. */
    public static String advice(long size) {
        long mebibytes = Math.ceilDiv(size * 4, STEP_MEBIBYTES << 20) * STEP_MEBIBYTES;
        return "set MURE_JAVA_OPTS=-Xmx" + mebibytes + "m in /etc/mure/manager.env if the machine has that much"
                + " memory to spare, and restart the manager";
    }
}
