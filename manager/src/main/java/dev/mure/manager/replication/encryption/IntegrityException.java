package dev.mure.manager.replication.encryption;

import java.io.IOException;

/** What was read is not what was encrypted with that key: it is damaged, or somebody changed it. */
public final class IntegrityException extends IOException {

    private static final long serialVersionUID = 1L;

    public IntegrityException(String message) {
        super(message);
    }
}
