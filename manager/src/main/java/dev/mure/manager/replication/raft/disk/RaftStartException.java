package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.raft.FatalReason;

import org.jspecify.annotations.Nullable;

/** Thrown when a member cannot start. The message is one line with the problem, its location and the remedy. */
public final class RaftStartException extends Exception {

    private static final long serialVersionUID = 1L;

    private final int exitCode;

    public RaftStartException(String message) {
        this(message, null, 1);
    }

    public RaftStartException(String message, Throwable cause) {
        this(message, cause, 1);
    }

    public RaftStartException(String message, @Nullable Throwable cause, int exitCode) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    /** Returns the process exit code: that of the {@link FatalReason} that caused the failure, otherwise 1. */
    public int exitCode() {
        return exitCode;
    }
}
