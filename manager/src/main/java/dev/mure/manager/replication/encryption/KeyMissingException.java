package dev.mure.manager.replication.encryption;

import java.io.IOException;

/** Thrown when data is encrypted with a data key that this manager does not have. */
public final class KeyMissingException extends IOException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception that names the missing key.
     *
     * @param description describes the encrypted data
     */
    KeyMissingException(String description, int keyId, KeyRing ring) {
        super(description + " is encrypted with data key " + keyId + ", and this manager has "
                + (ring.keys().isEmpty() ? "none" : "only " + ring));
    }
}
