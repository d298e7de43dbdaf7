package dev.mure.manager.replication.raft;

/** Thrown when this member is not the leader, or lost leadership during the call. Retry, or call the leader. */
public final class NotLeaderException extends Exception {

    private static final long serialVersionUID = 1L;

    public NotLeaderException(String message) {
        super(message);
    }
}
