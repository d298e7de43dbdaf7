package dev.mure.manager.replication.leader;

/**
 * Thrown when a decision was not evaluated, because this manager is not the leader or its queue is full. Nothing has
 * changed.
 */
public final class NotLeadingException extends Exception {

    private static final long serialVersionUID = 1L;

    public NotLeadingException(String message) {
        super(message);
    }
}
