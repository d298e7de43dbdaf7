package dev.mure.manager.replication.raft.disk;

import java.io.IOException;

/** Thrown when a snapshot file is corrupt or missing. */
public final class SnapshotDamagedException extends IOException {

    private static final long serialVersionUID = 1L;

    SnapshotDamagedException(String message) {
        super(message);
    }
}
