package dev.mure.manager.replication.encryption;

import java.io.IOException;

/** Thrown when encrypted data fails authentication: it is corrupt or was tampered with. */
public final class IntegrityException extends IOException {

    private static final long serialVersionUID = 1L;

    public IntegrityException(String message) {
        super(message);
    }
}
