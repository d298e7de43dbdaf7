package dev.mure.agent.runtime;

/**
 * The default log retention for a task on its node: the size of a file, and the number of files including the current
 * one.
 */
public final class LogRetention {

    public static final long MAX_FILE_BYTES = 16L << 20;
    public static final int MAX_FILES = 2;

    private LogRetention() {}
}
