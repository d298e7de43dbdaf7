package dev.mure.trust.grpc;

/**
 * Thrown when no manager of the cluster will ever issue the requested certificate. The message is one human-readable
 * line.
 */
public final class EnrolmentRejectedException extends Exception {

    private static final long serialVersionUID = 1L;

    /** Creates the exception with the reason for the rejection. */
    public EnrolmentRejectedException(String message) {
        super(message);
    }
}
