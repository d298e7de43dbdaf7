package dev.mure.manager.replication.raft.disk;

import java.io.IOException;

/** Thrown when the log is corrupt or incomplete. */
public final class LogDamagedException extends IOException {

    private static final long serialVersionUID = 1L;

    LogDamagedException(String message) {
        super(message);
    }
}
