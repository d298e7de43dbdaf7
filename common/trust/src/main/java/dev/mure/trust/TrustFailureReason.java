package dev.mure.trust;

import java.security.cert.CertificateException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the reason why a peer was not trusted. TLS engines wrap the reason in their own exceptions, and some omit it
 * from the message entirely.
 */
public final class TrustFailureReason {

    private TrustFailureReason() {}

    /**
     * Returns the trust failure in the cause chain of a connection failure; empty if the connection failed for another
     * reason.
     */
    public static Optional<String> find(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return Optional.ofNullable(cause.getMessage());
            }
        }
        return Optional.empty();
    }
}
