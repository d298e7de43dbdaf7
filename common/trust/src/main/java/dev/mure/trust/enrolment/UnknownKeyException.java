package dev.mure.trust.enrolment;

import java.io.IOException;

/** Thrown when the cluster has not recorded the key for which a node requests a certificate. Not retryable. */
public final class UnknownKeyException extends IOException {

    private static final long serialVersionUID = 1L;

    /**
     * @param message the cluster's error message
     */
    public UnknownKeyException(String message) {
        super(message);
    }
}
