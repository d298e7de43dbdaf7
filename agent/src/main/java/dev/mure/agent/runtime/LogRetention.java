package dev.mure.agent.runtime;

/** How much of a task's output is kept on its node where nobody says otherwise: so many files, the newest and older ones. */
public final class LogRetention {

    public static final long FILE_BYTES = 16L << 20;
    public static final int FILES = 2;

    private LogRetention() {}
}
