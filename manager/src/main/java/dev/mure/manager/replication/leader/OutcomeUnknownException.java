package dev.mure.manager.replication.leader;

/**
 * Thrown when the term ended or the timeout expired while a decision was in flight: it may have been committed, or may
 * still be.
 */
public final class OutcomeUnknownException extends Exception {

    private static final long serialVersionUID = 1L;

    public OutcomeUnknownException(String message) {
        super(message);
    }
}
